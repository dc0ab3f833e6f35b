/**
 * Keeps writing to every partition of one topic, each write after the last has ended. An internal topic is written
 * through its coordinators, so that their timeouts and their loading count.
 */
import { partitionForId } from '../../src/base/java-hash.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { Future, type Task } from '../../src/base/task.ts'
import { type Micros, US_PER_MS } from '../../src/base/time.ts'
import { DEFAULT_ADMIN_CONFIG } from '../../src/config/client.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../src/config/described-cluster.ts'
import type { PlanOperation, TopicSpec } from '../../src/config/workload.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { AdminResult } from '../../src/kafka/client/admin/admin-call.ts'
import { RecordedProducer } from '../clients/recorded-producer.ts'
import { plainPayload } from '../clients/records.ts'
import type { ClientRecorder } from '../contract.ts'
import type { BuiltInContext } from '../built-in-state.ts'

type ProbeOperation = Extract<PlanOperation, { f: 'probe' }>

/** Returns whether the write has succeeded. */
type Write = () => Task<boolean>

const BURST_US = 100 * US_PER_MS
const RETRY_US = 1_000 * US_PER_MS
/** The ids of the records of a probe begin at this multiple of its own id. */
const IDS_OF_PROBE = 1_000_000

export function* runProbe(context: BuiltInContext): Task<void> {
  const { env, operations, topics, stop } = context
  const [probe] = operations
  const topic = topics.find(({ name }) => probe?.f === 'probe' && name === probe.topic)
  if (probe?.f !== 'probe' || topic === undefined) return
  const { writeTo, close } =
    context.spec.kind === 'producer' ? sender(context, probe) : coordinatorClient(context, topic)
  for (let partition = 0; partition < topic.partitions; partition++)
    env.spawn(`probe-${partition}`, repeat(context, probe, writeTo(partition)))
  yield* stop.wait()
  yield* close()
}

function* repeat({ env, stop }: BuiltInContext, { everyUs, bursts }: ProbeOperation, write: Write): Task<void> {
  const begin = env.now()
  const pauseAfter = (isSuccess: boolean): Micros => {
    const now = env.now() - begin
    const burst = bursts.find(({ at, forUs }) => now < at + forUs)
    const usual = isSuccess ? everyUs : RETRY_US
    return burst === undefined ? usual : Math.min(usual, Math.max(BURST_US, burst.at - now))
  }
  while (!stop.isSettled) yield* env.sleep(pauseAfter(yield* write())).wait()
}

interface Writer {
  writeTo(partition: number): Write
  close(): Task<void>
}

function sender(context: BuiltInContext, { id, topic, client }: ProbeOperation): Writer {
  let probe = ''
  const recorder: ClientRecorder = {
    invoke: (f, value, extra) => context.recorder.invoke(f, value, { ...extra, probe }),
  }
  const producer = new RecordedProducer({ ...context, recorder }, plainPayload)
  let next = id * IDS_OF_PROBE
  return {
    writeTo: partition => () => {
      probe = partitionName(topic, partition)
      return producer.send({ f: 'send', id: next++, at: 0, client, topic, partition, key: null, size: 0 }).wait()
    },
    close: () => producer.close(),
  }
}

function coordinatorClient(context: BuiltInContext, topic: TopicSpec): Writer {
  const { env, spec, stop } = context
  // The final read may overtake a call that is still under way, so a response that comes so late counts as none.
  const recorder: ClientRecorder = {
    invoke(f, value, extra) {
      const open = context.recorder.invoke(f, value, extra)
      return {
        ok: result => (stop.isSettled ? open.info('the probe has ended') : open.ok(result)),
        fail: error => open.fail(error),
        info: error => open.info(error),
      }
    },
  }
  // Without retries, a commit cannot reach a new coordinator before a fetch has shown what that coordinator has.
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, clientId: spec.host, ...spec.config, retries: 0 })
  return {
    writeTo: partition =>
      topic.name === TRANSACTIONS_TOPIC
        ? () => fence(admin, recorder, topic, partition)
        : committer({ ...context, recorder }, admin, topic, partition),
    close: () => Future.completed<void>(admin.close()).wait(),
  }
}

/** A group or transactional id that belongs to this partition. */
function idIn({ partitions }: TopicSpec, partition: number, taken?: ReadonlyMap<string, unknown>): string {
  for (let number = 0; ; number++) {
    const id = `probe-${number}`
    if (partitionForId(id, partitions) === partition && taken?.has(id) !== true) return id
  }
}

export function* fence(admin: Admin, recorder: ClientRecorder, topic: TopicSpec, partition: number): Task<boolean> {
  const id = idIn(topic, partition)
  const invoked = recorder.invoke('fence', id, { probe: partitionName(topic.name, partition) })
  const result = (yield* admin.transactions.fenceProducers([id]))[0]!
  if (result.ok) invoked.ok([result.value.producerId, result.value.producerEpoch])
  else invoked.info(result.error)
  return result.ok
}

/** A group can commit offsets of any topic that exists, so a plan needs no other topic for this. */
const CONSUMED = { topic: OFFSETS_TOPIC, partition: 0 }

/** @returns null if the group has no offset */
export function* fetchOffset(admin: Admin, group: string): Task<AdminResult<number | null>> {
  const committed = yield* admin.groups.listOffsets(group)
  if (!committed.ok) return committed
  return { ok: true, value: committed.value.get(partitionName(CONSUMED.topic, CONSUMED.partition))?.offset ?? null }
}

/** A further commit would hide the loss of an earlier one, so a group that seems to have lost one commits no more. */
function committer({ recorder, runState }: BuiltInContext, admin: Admin, topic: TopicSpec, partition: number): Write {
  const probe = partitionName(topic.name, partition)
  const groups = runState.probedGroups
  let group = idIn(topic, partition)
  let offset = 0
  let acknowledged = 0
  function* commit(): Task<AdminResult> {
    const fetched = yield* fetchOffset(admin, group)
    if (!fetched.ok) return fetched
    if ((fetched.value ?? 0) >= acknowledged)
      return (yield* admin.groups.alterOffsets(group, [{ ...CONSUMED, offset }]))[0]!
    group = idIn(topic, partition, groups)
    acknowledged = 0
    return { ok: false, error: 'the group has an earlier offset', definite: true }
  }
  return function* () {
    groups.set(group, probe)
    const value = [group, ++offset]
    const invoked = recorder.invoke('commit', value, { probe })
    const result = yield* commit()
    if (!result.ok) invoked.info(result.error)
    else {
      acknowledged = offset
      invoked.ok(value)
    }
    return result.ok
  }
}
