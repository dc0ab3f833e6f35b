/** Small projects for the tests of `trial init`, in memory and on disk. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Draft, Observed } from '../../src/init/draft.ts'
import { projectOf } from '../../src/init/project/project.ts'
import { undecidedIn } from '../../src/init/proposed-lines.ts'
import { findServices, type FoundService } from '../../src/init/project/survey.ts'
import { noRequestedTopics } from '../../src/service/hosting/traffic/requested-topics.ts'
import { newWatch } from '../../src/service/hosting/watch.ts'
import { emptyFolder } from '../cli/run-cli.ts'
import { observedProcess } from '../../src/init/observe.ts'
import type { CommandSurvey } from '../../src/trial/process/survey-result.ts'
import type { ServiceWorkload } from '../../workloads/kinds.ts'
import { newServiceState } from '../service/records.ts'

export type Files = Readonly<Record<string, string>>

export const CONSUMER = `
  const { Kafka } = require('kafkajs')
  const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') })
  const consumer = kafka.consumer({ groupId: 'billing' })
  consumer.subscribe({ topic: 'orders' })
`

export const serviceOf = (files: Files): FoundService => findServices(projectOf(files))[0]!

/** A try in which only this has happened. */
export const observed = (parts: Partial<Observed>): Observed => ({
  ...newWatch(),
  refusal: undefined,
  topics: noRequestedTopics(),
  records: [],
  isStuck: true,
  sideEffects: [],
  state: [],
  updated: new Set(),
  written: [],
  tables: [],
  history: [],
  runState: newServiceState(),
  ...parts,
})

/** A try of real processes with this survey. */
export function surveyed(survey: CommandSurvey, { name, feeds, fields }: Draft): Observed {
  const requests = 'requests' in fields ? [{ path: '/' }] : []
  const serviceDefinition = { name, feeds: feeds.map(({ topic }) => ({ name: topic })), requests }
  return observedProcess(survey, { serviceDefinition, userCode: { folder: '.' } } as unknown as ServiceWorkload)
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** With this package, kafkajs and pg. */
export function installed(files: Files): string {
  const cwd = emptyFolder()
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(ROOT, join(cwd, 'node_modules/kafka-trial'))
  for (const name of ['kafkajs', 'pg']) symlinkSync(join(ROOT, 'node_modules', name), join(cwd, 'node_modules', name))
  const manifest = JSON.stringify({
    name: 'parcels',
    scripts: { start: 'node main.js' },
    dependencies: { kafkajs: '2' },
  })
  for (const [file, text] of Object.entries({ 'package.json': manifest, ...files })) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true })
    writeFileSync(join(cwd, file), text)
  }
  return cwd
}

export const configIn = (cwd: string): string => readFileSync(join(cwd, 'trial.config.ts'), 'utf8').replace(/\s+/g, ' ')

/** The lines that the config only proposes. */
export const proposedIn = (cwd: string): readonly string[] =>
  undecidedIn(readFileSync(join(cwd, 'trial.config.ts'), 'utf8')).map(({ code }) => code)

/** A whole service. Its handler has `topic` and `record`. */
export const program = ({
  handler = '',
  topics = "['parcels']",
  before = '',
  brokers = "['localhost:9092']",
}): string => `
  const { Kafka } = require('kafkajs')
  const kafka = new Kafka({ brokers: ${brokers}, logLevel: 1 })
  const consumer = kafka.consumer({ groupId: 'sorters', allowAutoTopicCreation: false })
  async function main() {
    ${before}
    await consumer.connect()
    await consumer.subscribe({ topics: ${topics}, fromBeginning: true })
    await consumer.run({ eachMessage: async ({ topic, message }) => {
      const record = JSON.parse(message.value.toString())
      ${handler}
    } })
  }
  main()`
