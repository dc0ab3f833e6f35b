/**
 * Runs one client against the cluster that `trial serve` started, while each of the brokers crashes once.
 *
 *   trial serve -- node scripts/clients/run-client.mjs NAME
 *
 * The program of a client prints `TOPIC VALUE` for each record, and ends with SIGTERM. It knows three steps:
 *
 *   produce             creates the topics `in` and `out`, and sends `record-0`, `record-1` and so on to `in`, with
 *                       acks=all and idempotent; prints each record once it is acknowledged
 *   read GROUP TOPIC... reads the topics in a group, with read_committed, and commits the offsets of what it printed
 *   transform           copies `in` to `out` in transactions that commit the offsets of `in`, too; prints each record
 *                       once its transaction is committed. Other transactions write `aborted`, and are aborted
 */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { CLIENTS } from './clients.mjs'

/** Records that pass before a crash, and after the broker is back. */
const PASSING = 30
/** A client that does nothing for so long is stuck. Some wait for a timeout of 30 s. */
const STUCK_MS = 90_000

const client = CLIENTS.find(({ name }) => name === process.argv[2])

const steps = []

function start(...words) {
  const step = new Step(...words)
  steps.push(step)
  return step
}

process.on('exit', () => steps.forEach(({ child }) => child.kill()))
process.on('SIGTERM', () => process.exit(1))

/** One step of the program, with the records that it printed. */
class Step {
  isOver = false
  isStopped = false

  constructor(...words) {
    const [program, ...args] = client.command
    this.name = words.join(' ')
    this.records = []
    this.child = spawn(program, [...args, ...words], { stdio: ['ignore', 'pipe', 'inherit'] })
    this.ended = new Promise(resolve => this.child.on('close', resolve))
    this.ended.then(() => (this.isOver = true))
    createInterface({ input: this.child.stdout }).on('line', line => this.records.push(line))
  }

  async until(isDone, what) {
    let count = 0
    for (let since = Date.now(); !isDone(); await sleep(20)) {
      if (this.records.length > count) since = Date.now()
      count = this.records.length
      const ended = steps.find(({ isStopped, isOver }) => isOver && !isStopped)
      if (ended !== undefined) throw new Error(`'${ended.name}' ended before ${what()}`)
      if (Date.now() - since > STUCK_MS) throw new Error(`'${this.name}' is stuck before ${what()}`)
    }
  }

  /** Lets some more records pass. */
  async progress() {
    const wanted = this.records.length + PASSING
    await this.until(
      () => this.records.length >= wanted,
      () => `record ${wanted}`,
    )
  }

  /** Waits until the step has printed all these records. */
  async have(records) {
    const missing = () => {
      const found = new Set(this.records)
      return records.filter(record => !found.has(record))
    }
    await this.until(
      () => missing().length === 0,
      () => `it had ${missing().length} records, such as ${missing()[0]}`,
    )
  }

  async stop() {
    this.isStopped = true
    this.child.kill()
    await this.ended
  }
}

/** @param where a request to the control port of `trial serve` */
async function control(method, where) {
  const response = await fetch(`${process.env.KAFKA_TRIAL_CONTROL}/${where}`, { method })
  if (!response.ok) throw new Error(`the cluster refuses ${method} /${where}: ${await response.text()}`)
  return response.json()
}

/** Some clients cannot subscribe to a topic that is yet to be created. */
async function topicBy(producer) {
  while (!producer.isOver && (await control('GET', '')).partitions.length === 0) await sleep(20)
}

/** Records pass before, and again when the broker is back. */
async function crashDuring(step, broker) {
  await step.progress()
  await control('POST', `faults/crash?target=${broker}&for=3s`)
  await control('GET', 'healthy')
  await step.progress()
}

try {
  const producer = start('produce')
  await topicBy(producer)
  const reader = start('read', 'readers', 'in')
  await crashDuring(reader, 'broker-1')
  await crashDuring(reader, 'broker-2')
  const transformer = start('transform')
  await crashDuring(transformer, 'broker-3')
  await producer.stop()
  const { records } = producer
  const copies = records.map(record => record.replace('in', 'out'))
  await reader.have(records)
  await reader.stop()
  await transformer.have(copies)
  await transformer.stop()

  const last = start('read', 'last', 'in', 'out')
  await last.have([...records, ...copies])
  // Records that are there twice may follow.
  await sleep(1_000)
  await last.stop()
  if (last.records.includes('out aborted')) throw new Error('a record of an aborted transaction was read')
  const doubled = last.records.filter((record, index) => last.records.indexOf(record) < index)
  if (doubled.some(record => client.isExactlyOnce || record.startsWith('in ')))
    throw new Error(`${doubled.length} records are there twice, such as ${doubled[0]}`)
  console.log(`${records.length} records through three crashes, then through transactions; ${doubled.length} twice`)
} catch (error) {
  console.log(`error: ${error.message}`)
  process.exit(1)
}
