/**
 * The client script that our workloads share: producers send without waiting for earlier acknowledgements, consumers
 * poll until the stop signal, admins change topics. The history records every operation as invocation and completion.
 */
import { all, type Future, type Task } from '../../src/base/task.ts'
import { US_PER_MS } from '../../src/base/time.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import { Consumer } from '../../src/kafka/client/consumer.ts'
import { DEFAULT_ADMIN_CONFIG, DEFAULT_CONSUMER_CONFIG } from '../../src/config/client.ts'
import type { PlanOperation } from '../../src/config/workload.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { Json } from '../../src/history/operation.ts'
import type { ClientContext } from '../contract.ts'
import { finish } from './finish-operation.ts'
import { runPartitionOperation } from './partition-operations.ts'
import { type PayloadOf, valueOf } from './records.ts'
import { RecordedPolls } from './recorded-polls.ts'
import { watchOffsets } from './watch-offsets.ts'
import { watchProducers } from './watch-producers.ts'
import { RecordedProducer } from './recorded-producer.ts'
import { ApiError } from '../../src/kafka/protocol/api-error.ts'
import { errorName } from '../../src/kafka/protocol/errors.ts'
import { inspect } from './inspect.ts'
import { recordInit } from './recorded-fencing.ts'

/** Waits until `at` microseconds after `begin` on this machine's monotonic clock. */
export function* waitUntil(env: Env, begin: number, at: number): Task<void> {
  const left = begin + at - env.now()
  if (left > 0) yield* env.sleep(left).wait()
}

/** Runs a producer, consumer or admin. Share consumers and applications have scripts in their own workloads. */
export function* runClient(context: ClientContext, payload: PayloadOf): Task<void> {
  switch (context.spec.kind) {
    case 'producer':
      return yield* runProducer(context, payload)
    case 'consumer':
      return yield* runConsumer(context, payload)
    case 'admin':
      return yield* runAdmin(context)
    case 'share':
    case 'app':
  }
}

function* runProducer(context: ClientContext, payload: PayloadOf): Task<void> {
  const { env } = context
  let producer = new RecordedProducer(context, payload)
  const begin = env.now()
  const open: Future<boolean>[] = []
  for (const operation of context.operations) {
    if (operation.f === 'close-producer') {
      yield* waitUntil(env, begin, operation.at)
      yield* producer.close(Math.ceil(operation.forUs / US_PER_MS))
      producer = new RecordedProducer(context, payload, `/${operation.id}`)
    }
    if (operation.f !== 'send') continue
    yield* waitUntil(env, begin, operation.at)
    if (context.isAsked === undefined || (yield* context.isAsked(operation.id))) open.push(producer.send(operation))
  }
  yield* all(open)
  yield* producer.close()
}

function* runConsumer(context: ClientContext, payload: PayloadOf): Task<void> {
  const { env, spec, recorder } = context
  if (spec.kind !== 'consumer') return
  const consumer = new Consumer(env, { ...DEFAULT_CONSUMER_CONFIG, clientId: spec.host, ...spec.config })
  const begin = env.now()
  const assigned: { topic: string; partition: number }[] = []
  const polls = new RecordedPolls(consumer, {
    env,
    recorder,
    recreated: context.recreated,
    nameOf: record => valueOf(record, payload),
    extra: isolationOf(context),
  })
  for (const operation of context.operations) {
    yield* pollUntil(context, polls, begin + operation.at, assigned.length > 0)
    if (operation.f === 'consume') {
      for (const partition of operation.partitions) assigned.push({ topic: operation.topic, partition })
      const invoked = recorder.invoke(
        'assign',
        Object.fromEntries(assigned.map(({ topic, partition }) => [`${topic}-${partition}`, operation.from])),
      )
      consumer.assign(assigned)
      for (const partition of operation.partitions) {
        if (operation.from === 'earliest') consumer.seekToBeginning(operation.topic, partition)
        else consumer.seekToEnd(operation.topic, partition)
      }
      invoked.ok(null)
    } else if (operation.f === 'rewind') {
      const again = assigned.filter(({ topic }) => topic === operation.topic)
      const invoked = recorder.invoke(
        'seek',
        Object.fromEntries(again.map(({ topic, partition }) => [`${topic}-${partition}`, 'earliest'])),
      )
      for (const { topic, partition } of again) consumer.seekToBeginning(topic, partition)
      invoked.ok(null)
    } else if (operation.f === 'pause') {
      const paused = assigned.filter(({ topic }) => topic === operation.topic)
      for (const { topic, partition } of paused) consumer.pause(topic, partition)
      yield* pollUntil(context, polls, env.now() + operation.forUs, assigned.length > 0)
      for (const { topic, partition } of paused) {
        if (!context.stop.isSettled) yield* recordPosition(context, consumer, topic, partition)
        consumer.resume(topic, partition)
      }
    }
  }
  yield* pollUntil(context, polls, Number.POSITIVE_INFINITY, assigned.length > 0)
  consumer.close()
}

function* recordPosition(
  { recorder }: ClientContext,
  consumer: Consumer,
  topic: string,
  partition: number,
): Task<void> {
  const invoked = recorder.invoke('position', { topic, partition })
  try {
    invoked.ok({ topic, partition, offset: yield* consumer.position(topic, partition) })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    invoked.fail(errorName(error.code))
  }
}

const POLL_MS = 100

function* pollUntil(
  { env, stop }: ClientContext,
  polls: RecordedPolls,
  until: number,
  hasAssignment: boolean,
): Task<void> {
  while (env.now() < until && !stop.isSettled) {
    if (hasAssignment) yield* polls.poll(Math.min(POLL_MS, Math.max(1, Math.ceil((until - env.now()) / US_PER_MS))))
    else yield* env.sleep(Math.min(POLL_MS * US_PER_MS, until - env.now())).wait()
  }
}

/** Marks polls that may return records of aborted transactions. */
function isolationOf({ spec }: ClientContext): { readonly [key: string]: Json } {
  return spec.kind === 'consumer' && spec.config.isolationLevel === 'read_uncommitted'
    ? { isolation: 'read_uncommitted' }
    : {}
}

export function* runAdmin(context: ClientContext): Task<void> {
  const { env, spec } = context
  if (spec.kind !== 'admin') return
  const config = { ...DEFAULT_ADMIN_CONFIG, clientId: spec.host, ...spec.config }
  const admin = new Admin(env, config)
  const begin = env.now()
  for (const [index, operation] of context.operations.entries()) {
    if (context.stop.isSettled) return
    yield* waitUntil(env, begin, operation.at)
    if (operation.f === 'watch-producers') return yield* watchProducers(context, admin, config, operation)
    if (operation.f === 'watch-offsets') return yield* watchOffsets(context, admin, operation)
    yield* runAdminOperation(context, admin, operation)
    if (operation.f !== 'list-offsets' || operation.everyUs === undefined) continue
    const until = begin + (context.operations[index + 1]?.at ?? Number.POSITIVE_INFINITY)
    while (env.now() + operation.everyUs < until && !context.stop.isSettled) {
      yield* env.sleep(operation.everyUs).wait()
      yield* runAdminOperation(context, admin, operation)
    }
  }
}

function* runAdminOperation(context: ClientContext, admin: Admin, operation: PlanOperation): Task<void> {
  const { recorder } = context
  switch (operation.f) {
    case 'list-offsets':
      return yield* listOffset(context, admin, operation)
    case 'create-topic': {
      const { spec } = operation
      const invoked = recorder.invoke('create-topic', { topic: spec.name, partitions: spec.partitions })
      const [result] = yield* admin.createTopics([
        {
          name: spec.name,
          numPartitions: spec.partitions,
          replicationFactor: spec.replicationFactor,
          configs: spec.configs,
        },
      ])
      finish(invoked, result)
      return
    }
    case 'delete-topic': {
      const invoked = recorder.invoke('delete-topic', { topic: operation.topic })
      const [result] = yield* admin.deleteTopics([operation.topic])
      finish(invoked, result)
      return
    }
    case 'alter-config': {
      const { topic, name, value, replacesAll } = operation
      const invoked = recorder.invoke('alter-config', { topic, name, value })
      const [result] = yield* replacesAll
        ? admin.alterConfigs([{ topic, configs: { [name]: value } }])
        : admin.incrementalAlterConfigs([{ topic, entries: [{ name, value }] }])
      finish(invoked, result)
      return
    }
    case 'fence-producer': {
      const { transactionalId } = operation
      // The coordinator sees a new producer with this id.
      const invoked = recordInit(recorder, `${context.spec.host}/${operation.id}`, { transactionalId })
      return finish(invoked, (yield* admin.transactions.fenceProducers([transactionalId]))[0])
    }
    case 'inspect':
      return yield* inspect(context, admin, operation.what)
    default:
      return yield* runPartitionOperation(context, admin, operation)
  }
}

function* listOffset(
  { recorder }: ClientContext,
  admin: Admin,
  { topic, partition, which, isolation }: Extract<PlanOperation, { readonly f: 'list-offsets' }>,
): Task<void> {
  const key = `${topic}-${partition}`
  const invoked = recorder.invoke('list-offsets', [key, which], isolation === undefined ? {} : { isolation })
  const [result] = yield* admin.listOffsets([{ topic, partition, which }], isolation)
  if (result?.ok !== true) return invoked.fail(result?.error ?? 'no answer')
  const { offset, leaderEpoch } = result.value
  invoked.ok(isolation === undefined ? [key, which, offset] : [key, which, offset, leaderEpoch])
}
