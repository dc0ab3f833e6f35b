/**
 * A preload that gives the client in the working directory the simulation's add-on, with Node's own clocks and sockets.
 * A program can thus run against the same cluster with either add-on.
 */
import { AsyncResource } from 'node:async_hooks'
import { randomInt } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { connect } from 'node:net'
import { join } from 'node:path'
import { addOnOf } from '../../../src/service/hosting/node/librdkafka/add-on/add-on.ts'
import type { Host } from '../../../src/service/hosting/node/librdkafka/machine/host.ts'
import { programOf } from '../../../src/service/hosting/node/librdkafka/machine/machine.ts'
import { clientsSeenFrom, CONFLUENT } from '../../../src/service/hosting/node/librdkafka/module/installed.ts'

const fail = (reason: string): never => {
  throw new Error(reason)
}

const host: Host = {
  poolSize: Number(process.env['UV_THREADPOOL_SIZE'] ?? 4),
  now: () => Math.floor(performance.now() * 1_000),
  wallClock: Date.now,
  draw: () => randomInt(2 ** 32),
  timer(delay, code) {
    if (delay <= 0) return { cancel: clearImmediate.bind(undefined, setImmediate(code)) }
    return { cancel: clearTimeout.bind(undefined, setTimeout(code, Math.ceil(delay / 1_000)).unref()) }
  },
  hold: () =>
    clearInterval.bind(
      undefined,
      setInterval(() => {}, 2 ** 30),
    ),
  context: () => AsyncResource.bind((code: () => void) => code()),
  connect: (name, port) => connect({ host: name, port, noDelay: true, allowHalfOpen: true }),
  write: text => void process.stderr.write(text),
  refuse: fail,
  abort: fail,
}

const client = clientsSeenFrom(process.cwd())[0]!
const source = {
  isConfluent: client.name === CONFLUENT,
  librdkafkaVersion: client.librdkafkaVersion,
  methods: client.methods(),
  program: () => programOf(readFileSync(client.moduleFile)),
}
const require = createRequire(join(client.folder, 'package.json'))
require.cache[require.resolve('bindings')] = { loaded: true, exports: () => addOnOf(source, host) } as NodeJS.Module
