/** Uses every export of the released commit 06176e3 that `../program.ts` does not. Compiling it is half of the test. */
import {
  type AsyncShareConsumer,
  defineService,
  defineWorkload,
  type FedTopicDefinition,
  type JudgedTrial,
  type LoggedRecord,
  type PostgresDefinition,
  type ProgramDefinition,
  type RecordHandler,
  type ServiceDefinition,
  type ShareConsumerConfig,
  type SharedRecord,
  type SqliteDatabase,
  type SqliteDefinition,
  type SqlRow,
  type SqlTransaction,
  type SqlValue,
  type UserFinding,
  type Workload,
} from 'kafka-trial'
import { type ReplayOptions, replayToken, runTrials, type RunTrialsOptions } from 'kafka-trial/vitest'

const shareConfig: Partial<ShareConsumerConfig> = { clientId: 'worker' }

function* check({ log, sql, sqlite }: JudgedTrial): Iterable<UserFinding> {
  const records: readonly LoggedRecord[] = Object.values(log).flat()
  const files: readonly SqliteDatabase[] = sqlite
  const rows: readonly SqlRow[] = sql('SELECT id FROM jobs')
  if (records.length > 0 && rows.length === 0)
    yield {
      anomaly: 'idle',
      title: 'No job was done.',
      because: 'Jobs were sent.',
      evidence: files.map(one => one.file),
    }
}

const queue: Workload = defineWorkload({
  name: 'queue',
  describes: 'workers of a share group',
  topics: [{ name: 'jobs', partitions: 1 }],
  writes: [],
  brokerConfig: {},
  producers: 1,
  producerConfig: { acks: -1 },
  records: [2, 3],
  value: (id, key) => JSON.stringify({ id, key }),
  schema: 'CREATE TABLE jobs (id TEXT)',
  requires: [],
  allowed: ['handled-twice'],
  clients: {
    async worker(context) {
      const consumer: AsyncShareConsumer = context.shareConsumer({ ...shareConfig, groupId: 'workers' })
      const handler: RecordHandler<SharedRecord> = {
        eachMessage: async ({ message }) => {
          const id: SqlValue = `${message.offset}/${message.deliveryCount}`
          await context.sql((tx: SqlTransaction) => tx.run('INSERT INTO jobs VALUES (?)', [id]))
        },
      }
      consumer.subscribe(['jobs'])
      await consumer.run(handler)
    },
  },
  check,
})

const program: ProgramDefinition = {
  entry: 'project/copier.cjs',
  args: [],
  preload: [],
  cwd: 'project',
  env: { KAFKA_BROKERS: '{kafka}' },
  instances: 1,
  restart: 'on-failure',
}
const orders: FedTopicDefinition = { name: 'orders', partitions: 1, value: id => String(id) }
export const postgres: PostgresDefinition = { migrations: [{ entry: 'migrate.js', args: [] }], extensions: [] }
export const sqlite: SqliteDefinition = { file: 'orders.db', migrations: 'CREATE TABLE orders (id TEXT)' }
const definition: ServiceDefinition = {
  ...program,
  name: 'copiers',
  describes: 'two programs',
  services: { second: program },
  feeds: [orders],
  writes: [{ name: 'invoices' }],
  records: [2, 3],
  standIns: {},
  requires: [],
  allowed: ['handled-twice'],
}
export const service: Workload = defineService(definition)

/** Runs one trial with every option. @returns the counts of the campaign */
export async function runQueue(out: string) {
  const options: RunTrialsOptions = {
    workload: queue,
    seeds: 1,
    seed: 'program',
    timeMs: 0,
    checkers: ['all'],
    shrinkBudget: 0,
    out,
    requireMarks: {},
    regressions: [],
    profile: 'safe',
    operations: 0,
    chaosMs: 500,
    families: [],
    faultRate: 'low',
    defects: [],
    mends: ['KAFKA-14359'],
    wire: 'objects',
    beyondBudget: false,
    brokers: 3,
  }
  const { trials, valid, invalid, unknown, known, crashes, nondeterminism, ...rest } = await runTrials(options)
  const { virtualUs, events, marks, anomalies } = rest
  return { trials, valid, invalid, unknown, known, crashes, nondeterminism, virtualUs, events, marks, anomalies }
}

/** Replays the token of a known issue. @returns what the result says of it */
export async function replayKnown(token: string, anomaly: string, out: string) {
  const options: ReplayOptions = { expect: anomaly, workloads: [queue], out }
  const { verdict, findings, owed, digests, history, faults, drained } = await replayToken(token, options)
  const { status, known } = findings.find(finding => finding.anomaly === anomaly)!
  const ran = { owed, events: digests.events, operations: history.length, faults: faults.length, drained }
  return { verdict, status, mend: known?.mend, link: known?.link, ...ran }
}
