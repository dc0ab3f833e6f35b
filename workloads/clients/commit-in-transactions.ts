/**
 * An application of the `offsets` workload. It commits offsets in transactions, without being a member of the group,
 * and fetches them as consumers do: the coordinator refuses the fetch while a transaction has an offset pending.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { Task } from '../../src/base/task.ts'
import { Consumer } from '../../src/kafka/client/consumer.ts'
import { noMember } from '../../src/kafka/client/group/offset-commits.ts'
import { DEFAULT_CONSUMER_CONFIG } from '../../src/config/client.ts'
import type { PlanOperation } from '../../src/config/workload.ts'
import { ApiError } from '../../src/kafka/protocol/api-error.ts'
import type { ClientContext } from '../contract.ts'
import { waitUntil } from './client-script.ts'
import { TransactionalInstance } from './transact.ts'

type Commit = Extract<PlanOperation, { readonly f: 'commit-offset' }>
type Fetch = Extract<PlanOperation, { readonly f: 'fetch-offset' }>

/** The name of a committed offset in the history. */
export function offsetKey({ group, topic, partition }: Pick<Fetch, 'group' | 'topic' | 'partition'>): string {
  return `${group}/${partitionName(topic, partition)}`
}

export function* commitInTransactions(context: ClientContext): Task<void> {
  const { env, spec, operations, stop } = context
  if (spec.kind !== 'app') return
  const instance = new TransactionalInstance(context)
  const consumer = new Consumer(env, {
    ...DEFAULT_CONSUMER_CONFIG,
    clientId: spec.host,
    ...spec.config,
    ...spec.consumer,
  })
  const begin = env.now()
  for (const operation of operations) {
    if (operation.f === 'commit-offset' && !(yield* instance.ready(() => stop.isSettled))) break
    yield* waitUntil(env, begin, operation.at)
    if (stop.isSettled) break
    if (operation.f === 'fetch-offset') yield* fetchStable(context, consumer, operation)
    else if (operation.f === 'commit-offset' && !(yield* transact(context, instance, operation)))
      yield* instance.discard()
  }
  consumer.close()
  yield* instance.close()
}

/** Returns false if the producer must be replaced. Its successor aborts a transaction that is still open. */
function* transact(
  { env, recorder }: ClientContext,
  { producer }: TransactionalInstance,
  commit: Commit,
): Task<boolean> {
  const { id, group, topic, partition, offset, openUs = 0 } = commit
  const value = [offsetKey(commit), offset]
  if (!producer.beginTransaction().ok) return false
  const sending = recorder.invoke('send-offset', value, { transaction: id })
  const sent = yield* producer.sendOffsetsToTransaction([{ topic, partition, offset }], noMember(group))
  if (!sent.ok) {
    sending.info(sent.error)
    return false
  }
  sending.ok(value)
  if (openUs > 0) yield* env.sleep(openUs).wait()
  if (commit.end === 'abort') return (yield* producer.abortTransaction()).ok
  const committing = recorder.invoke('commit-transaction', value, { transaction: id })
  const outcome = yield* producer.commitTransaction()
  if (outcome.ok) committing.ok(value)
  else if (outcome.definite) committing.fail(outcome.error)
  else committing.info(outcome.error)
  return outcome.ok
}

function* fetchStable({ recorder }: ClientContext, consumer: Consumer, fetch: Fetch): Task<void> {
  const { topic, partition } = fetch
  const invoked = recorder.invoke('fetch', [offsetKey(fetch), null], { stable: true })
  try {
    const committed = yield* consumer.committed([{ topic, partition }])
    invoked.ok([offsetKey(fetch), committed.get(partitionName(topic, partition))?.offset ?? null])
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    invoked.fail(error.message)
  }
}
