/**
 * A job that runs again and again beside the group of `rebalance`, on a topic that is deleted and created again. Each
 * run has a new classic consumer: it polls once from the committed offset, works, and commits. Every record of the
 * topic that exists at the end must be processed.
 */
import type { Task } from '../../src/base/task.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import { Consumer } from '../../src/kafka/client/consumer.ts'
import { DEFAULT_ADMIN_CONFIG, DEFAULT_CONSUMER_CONFIG } from '../../src/config/client.ts'
import { type ClientSpec, IMPORT, type PlanOperation } from '../../src/config/workload.ts'
import type { Json } from '../../src/history/operation.ts'
import { settledTopics } from '../clients/settled-topics.ts'
import { logName } from '../clients/topic-incarnations.ts'
import type { DrainContext } from '../contract.ts'
import type { BuiltInContext, BuiltInState } from '../built-in-state.ts'

type App = Extract<ClientSpec, { readonly kind: 'app' }>
type Run = Extract<PlanOperation, { readonly f: 'run' }>
type Place = Pick<BuiltInContext, 'env' | 'recorder' | 'runState'>

const POLL_MS = 300
const BY_ID: ReadonlySet<string> = new Set([IMPORT.topic])

const keyOf = (record: ConsumerRecord): Json => [logName(BY_ID, record), record.offset]

function consumerOf({ env }: Place, { host, config, consumer: own }: App): Consumer {
  const consumer = new Consumer(env, { ...DEFAULT_CONSUMER_CONFIG, clientId: host, ...config, ...own })
  consumer.assign([{ topic: IMPORT.topic, partition: 0 }])
  return consumer
}

/** Polls again when the position was only reset, because the first run has no committed offset. */
function* poll(consumer: Consumer): Task<readonly ConsumerRecord[]> {
  for (;;) {
    const { records, resets } = yield* consumer.poll(POLL_MS)
    if (records.length > 0 || resets.length === 0) return records
  }
}

function note({ recorder, runState }: Place, records: readonly ConsumerRecord[]): void {
  for (const record of records) {
    recorder.invoke('output', keyOf(record)).ok(null)
    runState.delivered.push(keyOf(record))
  }
}

/** The work on a poll and the pause between two runs both last `workUs`. */
export function* runImportJob(context: BuiltInContext, spec: App, { at, workUs = 0 }: Run): Task<void> {
  const { env, stop } = context
  yield* env.sleep(at).wait()
  while (!stop.isSettled) {
    const consumer = consumerOf(context, spec)
    const records = yield* poll(consumer)
    const last = records.at(-1)
    if (last !== undefined) {
      yield* env.sleep(workUs).wait()
      note(context, records)
      yield* consumer.commitSync([{ topic: last.topic, partition: last.partition, offset: last.offset + 1 }])
    }
    consumer.close()
    yield* env.sleep(workUs).wait()
  }
}

/**
 * The last run, which goes on to the end of the topic. `read`: the records that the drain has found there. Returns the
 * inputs that must have been processed.
 */
export function* finishImport(
  context: DrainContext<BuiltInState>,
  read: readonly ConsumerRecord[],
): Task<readonly Json[]> {
  const { env, clients, bootstrapServers, runState } = context
  const spec = clients.find(client => client.kind === 'app' && client.consumer.groupId === IMPORT.group)
  const last = read.at(-1)
  if (spec?.kind !== 'app' || last === undefined) return []
  const config = { ...spec.config, bootstrapServers }
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, ...config, clientId: 'drain-import' })
  const consumer = consumerOf(context, { ...spec, host: 'last-import', config })
  // A write that has timed out may add records even now, so a poll may go beyond `last`.
  const isAfterLast = ({ topicId, offset }: ConsumerRecord): boolean => topicId === last.topicId && offset > last.offset
  let records: readonly ConsumerRecord[]
  do {
    // A delayed request may delete the topic even now, with all its records.
    const topics = yield* settledTopics(context, admin)
    if (!topics.some(({ topicId }) => topicId === last.topicId)) return []
    records = yield* poll(consumer)
    note(context, records)
  } while (consumer.currentPosition(IMPORT.topic, 0) !== last.offset + 1 && !records.some(isAfterLast))
  consumer.close()
  const inputs = read.filter(({ topicId }) => topicId === last.topicId).map(keyOf)
  const processed = new Set(runState.delivered.map(key => JSON.stringify(key)))
  if (inputs.some(key => !processed.has(JSON.stringify(key))))
    env.observe({ kind: 'mark', name: 'recreated-topic-records-skipped' })
  return inputs
}
