/**
 * Gives the module loader the add-on of `@confluentinc/kafka-javascript` and node-rdkafka for a simulated process. Their
 * JavaScript runs as installed, over their own librdkafka, which is compiled to WebAssembly.
 */
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { withSlashes } from '../../../../base/files/native-path.ts'
import { reasonOf } from '../../../../base/files/write-file.ts'
import type { StartOptions } from '../../../definition/programs.ts'
import type { Parts } from '../builtins/parts.ts'
import type { Incarnation } from '../incarnation.ts'
import { PROJECT } from '../mounts.ts'
import { callsOf } from '../stacks.ts'
import { lineOnStack } from '../user-lines.ts'
import { addOnOf } from './add-on/add-on.ts'
import { AS_COMMAND, type Host } from './machine/host.ts'
import { type Program, programOf } from './machine/machine.ts'
import { buildFailureOf } from './module/build-modules.ts'
import { clientAt, CONFLUENT, INSTALL_COMPILERS, type WrappingClient } from './module/installed.ts'

type ProcessParts = Pick<Parts, 'net' | 'process'> & Pick<StartOptions, 'environment'>

const POOL_SIZE = 4

const programs = new Map<string, Program>()
const methods = new WeakMap<WrappingClient, readonly string[]>()
const usedByTrial = new WeakMap<object, Set<string>>()

/** Names the modules that have run in a trial, such as `2.16.0-3f09c1d2e4ab`. */
export const modulesUsedBy = (trial: object): string | undefined =>
  usedByTrial.has(trial) ? [...usedByTrial.get(trial)!].sort().join(' and ') : undefined

/** Returns what the file `from` gets as the package `bindings`, if it is a client that loads its add-on. */
export function librdkafkaBindings(incarnation: Incarnation, parts: ProcessParts, id: string, from: string) {
  const client = id === 'bindings' && basename(from) === 'librdkafka.js' ? clientAt(dirname(from)) : undefined
  if (client === undefined) return undefined
  if (!methods.has(client)) methods.set(client, client.methods())
  const host = { ...hostOf(incarnation, parts), tracer: tracerOf(incarnation, client) }
  const source = {
    isConfluent: client.name === CONFLUENT,
    librdkafkaVersion: client.librdkafkaVersion,
    methods: methods.get(client)!,
    program(): Program {
      const program = programFor(client, incarnation)
      const { trial } = incarnation.surroundings
      usedByTrial.set(trial, (usedByTrial.get(trial) ?? new Set<string>()).add(client.moduleVersion))
      return program
    },
  }
  return () => () => addOnOf(source, host)
}

function programFor(client: WrappingClient, incarnation: Incarnation): Program {
  const { name } = client
  if (!client.hasSource) refuse(incarnation, `${name} lacks the source in its folder deps/librdkafka: install it again`)
  const file = client.moduleFile
  if (!programs.has(file) && !existsSync(file)) {
    const advice =
      client.compilers() === undefined
        ? `run \`${INSTALL_COMPILERS}\``
        : 'add it to the dependencies of the service itself'
    const notCompiled = `the librdkafka of ${name} is not yet compiled for the simulation: ${advice}`
    refuse(incarnation, buildFailureOf(client) ?? notCompiled)
  }
  try {
    if (!programs.has(file)) programs.set(file, programOf(readFileSync(file)))
  } catch (error) {
    const advice = 'delete it, and the next run builds it again'
    refuse(incarnation, `the module ${file} cannot be loaded (${reasonOf(error)}): ${advice}`)
  }
  return programs.get(file)!
}

/** The service may catch an error and go on, so the trial is told as well. */
function makeUnknown(incarnation: Incarnation, sentence: string): void {
  incarnation.requireAlive()
  incarnation.surroundings.wrote(sentence)
  incarnation.surroundings.refused?.(sentence)
}

function refuse(incarnation: Incarnation, sentence: string): never {
  makeUnknown(incarnation, sentence)
  throw Object.assign(new Error(sentence), { code: 'ERR_NOT_SIMULATED' })
}

function tracerOf({ surroundings: { clientTracer } }: Incarnation, client: WrappingClient): Host['tracer'] {
  if (clientTracer === undefined) return undefined
  const ofKafkaJs = join(client.folder, 'lib', 'kafkajs')
  let isNamed = false
  // On the wire, node-rdkafka is librdkafka, and both APIs of Confluent's client have one name.
  function createsClient(): void {
    if (isNamed || callsOf(createsClient).some(call => call.getFileName()?.startsWith(ofKafkaJs))) return
    isNamed = true
    clientTracer!.usesApi(client.name === CONFLUENT ? `${CONFLUENT} with callbacks` : client.name, client.version)
  }
  return {
    ...clientTracer,
    createsClient,
    // The KafkaJS-style API stores by itself when a handler has returned, so only a line on the stack counts.
    stores: store => clientTracer.stores(store, store.by === 'call' ? lineOnStack() : undefined),
  }
}

function hostOf(incarnation: Incarnation, { net, process, environment }: ProcessParts): Host {
  const { env, surroundings } = incarnation
  return {
    observer: {
      createsConsumer: groupId => surroundings.callsConsumer?.('create', groupId, lineOnStack()),
      commits: groupId => surroundings.callsConsumer?.('commit', groupId, lineOnStack()),
      controlsFetch: control => surroundings.controlsFetch?.(control),
    },
    poolSize: Number.parseInt(environment['UV_THREADPOOL_SIZE'] ?? String(POOL_SIZE)) || 1,
    // librdkafka reads its clock far more often than the simulator allows at one instant. threads.c ends its loops.
    now: () => env.peekNow(),
    wallClock: () => env.wallClock(),
    draw: () => incarnation.draw(),
    timer: (delay, code) => env.timer(delay, () => incarnation.enter(code)),
    hold: () => incarnation.handles.hold(),
    context: () => incarnation.inContext((code: () => void) => code()),
    connect: (host, port) => net().connect({ host, port, noDelay: true, allowHalfOpen: true }),
    write: text => void process.stderr.write(text),
    refuse(what, instead) {
      const line = lineOnStack()
      const path = line && withSlashes(relative(PROJECT, incarnation.mounts.seen(line.path)))
      const who = line === undefined ? 'The service' : `${path}:${line.line}`
      return refuse(incarnation, `${who} asked for ${what}, which the simulation does not offer: ${instead}`)
    },
    abort(reason) {
      const advice = `to see whether the native library does too, ${AS_COMMAND}`
      makeUnknown(incarnation, `librdkafka has crashed in the simulation (${reason}): ${advice}`)
      return incarnation.die('killed by SIGABRT')
    },
  }
}
