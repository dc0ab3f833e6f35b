/** Small programs that show what an option has done to them. They note what they see in a real file. */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { REAL_FILES } from '../run-cli.ts'

export const RELEASED = resolve('test/released/ccbae3c2/project')
export const SERVICE = readFileSync(join(RELEASED, 'service.cjs'), 'utf8')
const PRODUCER = readFileSync(join(RELEASED, 'producer.cjs'), 'utf8')
const NOTE = `const note = text => require('node:fs').appendFileSync(
  ${JSON.stringify(REAL_FILES)} + '/' + require('node:path').basename(process.cwd()) + '.noted', text + ' ')
`

const servedClient = (body: string): string => `${NOTE}const { Kafka } = require('kafkajs')
const { KAFKA_BOOTSTRAP_SERVERS, KAFKA_TRIAL_CONTROL } = process.env
const sasl = { mechanism: 'plain', username: 'alice', password: 'right-password' }
const producer = new Kafka({ brokers: KAFKA_BOOTSTRAP_SERVERS.split(','), sasl, logLevel: 0 }).producer()
const send = partition => producer.send({ topic: 'orders', messages: [{ partition, value: 'a' + partition }] })
const inject = fault => fetch(KAFKA_TRIAL_CONTROL + '/faults/' + fault, { method: 'POST' })
producer.connect().then(async () => { ${body} }, error => note(error.name)).then(() => process.exit())`

export const PROGRAM_FILES: Readonly<Record<string, string>> = {
  'note.cjs': `${NOTE}note(process.argv[2])`,
  'idle.cjs': 'setInterval(() => {}, 1000)',
  'namespace.cjs': `${NOTE}note(require('node:fs').readlinkSync('/proc/self/ns/net'))`,
  'noting-service.cjs':
    `${NOTE}note('started-' + process.env.MODE)\n` +
    SERVICE.replace('value } }) {', "value, headers } }) {\nnote(value + ' ' + headers.origin)"),
  'surroundings.cjs': `${NOTE}note(process.env.DATABASE_URL)
    const { Kafka } = require('kafkajs')
    const admin = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') }).admin()
    admin.connect().then(() => admin.listTopics()).then(note).finally(() => process.exit(1))`,
  'commits-last.cjs': SERVICE.replace(/(.*commitOffsets.*\n)(.*\n)/, '$2$1'),
  'timing-producer.cjs':
    NOTE +
    PRODUCER.replace('const value', 'const began = Date.now()\n$&').replace(
      'await sleep',
      "if (Date.now() - began > 5500) note('waited')\n$&",
    ),
  'honest-producer.cjs': PRODUCER.replace('if (last)', 'if (sent)'),
  'power-failure.cjs': servedClient("await send(0); await inject('crash?target=broker-1&machine=true')"),
  'follower-crash.cjs': servedClient(
    "for (const at of [0, 1, 2]) await send(at); await inject('crash?target=broker-1')",
  ),
  'jdk/bin/java': '#!/bin/sh\necho "$@" "$CLASSPATH" >> "$NOTED"',
  // The command line does not wait for a browser, so this lets the browser end first.
  'attached.cjs': `const processes = require('node:child_process')
    const { spawn, spawnSync } = processes
    processes.spawn = (program, args) => (spawnSync(program, args), spawn('true'))`,
  'threads.cjs': "let threads = 0\nprocess.on('worker', () => console.error('thread ' + ++threads))",
  // No option switches on a defect in a cluster with real clients, so this adds one to the set that brokers ask.
  'defect.cjs': `const { has } = Set.prototype
    Set.prototype.has = function (id) { return (id === 'KAFKA-13790' && this.size === 0) || has.call(this, id) }`,
}
