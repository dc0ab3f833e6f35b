/**
 * The drain of a trial with services: reads all topics after the faults, and collects the final state for the verdict.
 * Records that services have written are side effects. They are left out of the history, which is about the records of
 * the reference producers.
 */
import type { Task } from '../../../base/task.ts'
import { openTransactions } from '../../../../workloads/clients/end-transactions.ts'
import { type PayloadOf, type ReadRecord } from '../../../../workloads/clients/records.ts'
import type { DrainContext, DrainResult } from '../../../../workloads/contract.ts'
import { drainForUser } from '../../../../workloads/user/fed-topics.ts'
import { sinkName } from '../../../base/names/sink-name.ts'
import type { TopicSpec } from '../../../config/workload.ts'
import { databaseRows, tableSinks, unlistedKeys } from '../../databases/database-state.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { isOwnTopic } from '../../definition/sinks.ts'
import type { TrialFeeds } from '../../definition/feeds/trial-feeds.ts'
import type { ServiceTraffic } from '../traffic/service-traffic.ts'
import { isStored, type SideEffect, sideEffectOf } from '../../side-effects.ts'
import { brokenIn } from '../../definition/feeds/broken-records.ts'
import { doubtUnplannedAborts } from '../traffic/unplanned-aborts.ts'
import { overwrittenEffects } from '../../verdict/order/key-order.ts'
import { recordSequences } from '../../verdict/order/ordered-steps.ts'
import type { FinalState } from '../../record/service-record.ts'
import type { ServiceState } from '../service-state.ts'

export function* drainServices(
  context: DrainContext<ServiceState>,
  definition: ResolvedService,
  surroundings: TrialFeeds,
): Task<DrainResult> {
  const { runState, clients } = context
  const { payload } = surroundings
  const { feeds, writes } = definition
  runState.brokenIds = new Set(brokenIn(context.operations).keys())
  const { traffic } = runState
  const fed = new Set(feeds.map(({ name }) => name))
  const outputs = traffic === undefined ? [] : outputTopics(traffic)
  const { readTopics = new Set<string>(), writtenTopics = [] } = traffic ?? {}
  const unlisted = outputs.filter(({ name }) => !readTopics.has(name))
  const written = new Set([...writes, ...unlisted].map(({ name }) => name))
  const topics = [...context.topics, ...unlisted.filter(one => !context.topics.some(({ name }) => name === one.name))]
  const intermediate = definition.defaultCheck ? outputs.filter(({ name }) => readTopics.has(name)) : []
  const compacted = topics.filter(({ configs }) => configs['cleanup.policy']?.includes('compact'))
  traffic?.concludes(fed)
  doubtUnplannedAborts(runState)
  runState.activity.concludes(context.env.now())
  const rows = databaseRows(runState)
  const unlistedState = unlistedStateOf(definition, runState)
  for (const effect of runState.files.effects('listed')) runState.sideEffects.push(effect)
  runState.rowHistory?.update(rows, undefined)
  const producerIds = traffic?.producerIds ?? new Set()
  const areFeedersIdempotent = clients.every(
    ({ kind, config }) => kind !== 'producer' || !('enableIdempotence' in config) || config.enableIdempotence !== false,
  )
  /** A service may copy an input record, with its headers, into a feed. Only the producer id tells the two apart. */
  const isOfService = ({ producerId = -1 }: ReadRecord): boolean =>
    producerIds.has(producerId) && (producerId >= 0 || areFeedersIdempotent)
  const traces = runState.sideEffects
  const forwarded: SideEffect[] = []
  const texts = (record: ReadRecord) => surroundings.logged(record)
  const isDrained = (topic: string): boolean => written.has(topic) || intermediate.some(({ name }) => name === topic)
  const decoding: PayloadOf = Object.assign(payload.bind(undefined), { texts })
  const result = yield* drainForUser({ ...context, topics }, decoding, yield* openTransactions(context), {
    isFed: record => fed.has(record.topic!) && !isOfService(record),
    isolationLevel: 'read_committed',
    furtherTopics: intermediate.filter(one => !topics.some(({ name }) => name === one.name)),
    onRecord: record => {
      if (!isDrained(record.topic) || (fed.has(record.topic) && !isOfService(record))) return
      const trace = sideEffectOf(record, surroundings.decoded(record))
      const isCompacted = compacted.some(({ name }) => name === record.topic)
      if (!written.has(record.topic)) forwarded.push(trace)
      else traces.push(isCompacted ? { ...trace, replaces: String(trace.fields!['key']) } : trace)
    },
  })
  const unread = [...writtenTopics].filter(topic => !written.has(topic) && !fed.has(topic))
  const isCheckable = (topic: string): boolean =>
    isDrained(topic) &&
    outputs.some(({ name }) => name === topic) &&
    (!fed.has(topic) || areFeedersIdempotent || !producerIds.has(-1))
  runState.finalState = {
    state: surroundings.withAllIds([...rows, ...traces.filter(({ sink }) => !isStored(sink))], runState),
    undeclared: unread.map(topic => sinkName('topic', topic)),
    ...unlistedState,
    // A record may have only a UUID, which the other side effects connect with a request.
    forwarded:
      forwarded.length === 0 ? [] : surroundings.withAllIds([...traces, ...forwarded], runState).slice(traces.length),
    uncheckable: [...writtenTopics].flatMap(topic => (isCheckable(topic) ? [] : sinkName('topic', topic))),
  }
  surroundings.conclude(runState)
  addOverwrittenEffects(definition, runState)
  return result
}

function unlistedStateOf(
  { command }: ResolvedService,
  runState: ServiceState,
): Pick<FinalState, 'unlisted' | 'fileDigests' | 'tables'> {
  const { files, rowWrites } = runState
  const toKeys = rowWrites.committed.flatMap(one => (one.isUndeclared ? { ...one, sink: one.table } : []))
  return {
    unlisted: {
      state: [...unlistedKeys(runState), ...files.effects('unlisted')],
      writes: [...toKeys, ...files.unlistedWrites],
    },
    fileDigests: files.digests(),
    ...(command !== undefined && { tables: tableSinks(runState) }),
  }
}

/** The topics that the services write, without internal ones. The drain only needs their names and partitions. */
function outputTopics(traffic: ServiceTraffic): readonly TopicSpec[] {
  const partitionsOf = (name: string): number =>
    1 + Math.max(...[...traffic.ends()].flatMap(({ topic, partition }) => (topic === name ? partition : [])))
  return [...traffic.writtenTopics]
    .filter(name => !isOwnTopic(name, traffic.operations.groups))
    .map(name => ({ name, partitions: partitionsOf(name), replicationFactor: 1, configs: {} }))
}

function addOverwrittenEffects(definition: ResolvedService, runState: ServiceState): void {
  const { drainedLog, brokenIds, sideEffects: effects, rowWrites } = runState
  const sequences = recordSequences(definition, drainedLog.records, brokenIds)
  for (const effect of overwrittenEffects(sequences, { effects, rowWrites: rowWrites.committed })) effects.push(effect)
}
