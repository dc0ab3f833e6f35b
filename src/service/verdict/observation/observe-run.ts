/** Turns the record of a run into the `RunObservation` that most checks read, in the terms of a definition. */
import { withEntityKeys } from './entity-keys.ts'
import { isSameSink, sinkName } from '../../../base/names/sink-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { isOwnTopic } from '../../definition/sinks.ts'
import { isStored } from '../../side-effects.ts'
import { baselineNotes } from './notes.ts'
import type { RunObservation } from './observation.ts'
import { observeSteps, type ReadPositions } from './observe-steps.ts'
import { unreachedWrites } from './unreached-writes.ts'
import { callsIn } from '../../../../checkers/consistency/calls.ts'
import { isListed } from '../../definition/failure-responses.ts'
import type { ServiceRecord } from '../../record/service-record.ts'
import type { TrafficRecord } from '../../record/traffic-record.ts'
import { fetchedTopics, unreadIn } from '../../record/offsets.ts'

export function observeRun(definition: ResolvedService, run: ServiceRecord): RunObservation {
  const { history, facts, isDrained, traffic, activity, offsets, calls } = run
  const { neverRead = [], wasRebalancing = false, readTopics = new Set<string>() } = traffic ?? {}
  const { leftTopics = [], followedTopics } = traffic ?? {}
  const { intervals } = run.input
  const groups = [...offsets.groups]
  const isStuck = !isDrained || neverRead.length > 0 || activity.failedPrograms.length > 0 || wasRebalancing
  const intermediate = intermediateTopics(definition, readTopics)
  return withEntityKeys({
    steps: traffic && isDrained ? observeSteps(definition, run, positionsOf(traffic, isStuck)) : [],
    ...(definition.api && { calls: callsIn(history) }),
    effects: run.effects,
    ...run.finalState,
    ...operationsIn(definition, run),
    intermediate: new Set(intermediate.map(topic => sinkName('topic', topic))),
    unreadPartitions: intermediate.flatMap(topic =>
      isOwnTopic(topic, groups) ? [] : unreadIn(topic, offsets, run.writes),
    ),
    outsideOrigins: calls.origins,
    unlistedReads: calls.unlistedReads,
    unreachedWrites: intervals.length > 0 ? unreachedWrites(run.coverage) : undefined,
    laterTimers: traffic?.laterTimers,
    tokenIssuers: calls.tokenIssuers,
    tokenLifetimesMs: calls.tokenLifetimesMs,
    hasUnlistedResponse: [...calls.injectedResponses].some(
      ([response, origin]) => !isListed(definition, origin, response),
    ),
    backwardCommits: offsets.backwardCommits,
    groups,
    groupOffsets: offsets.groupOffsets,
    subscribedTopics: fetchedTopics(offsets),
    followedTopics,
    leftTopics: leftTopics.flatMap(({ topic }) => (followedTopics?.some(one => one.topic === topic) ? [] : topic)),
    expiredSegments: run.expiredSegments,
    gotInput: traffic?.gotRecords ?? false,
    hasCommits: traffic?.hasCommits ?? false,
    fetchBytes: traffic?.fetchBytes,
    hasConditions: Object.keys(facts.conditions).length > 0,
    mayOvertake: 'overtakingSteps' in facts.conditions,
    isStuck,
    wasShort: traffic?.wasShort ?? true,
    endedAt: activity.concludedAt ?? 0,
    clocks: run.clocks,
    lastOutput: activity.lastOutput,
    ...(activity.refused.length > 0 && { refusedAddresses: activity.refused }),
    loggedErrors: activity.loggedErrors,
    notes: intervals.length > 0 ? baselineNotes(run) : [],
    intervals,
    rowHistory: run.rowHistory,
    realTime: run.realTime,
  })
}

function positionsOf(traffic: TrafficRecord, isStuck: boolean): ReadPositions {
  return {
    beginnings: traffic.beginnings,
    latestBeginnings: traffic.latestBeginnings,
    // Without a `deployment` all groups are new, and may begin where they like.
    resets: traffic.hasDeployment ? traffic.account.resets : new Map(),
    // A livelock stops the services in the middle of their work, so all records may still wait.
    stuckAt: traffic.livelock ? new Map() : isStuck ? traffic.committedOffsets : undefined,
  }
}

function operationsIn({ sinks }: ResolvedService, run: ServiceRecord): Pick<RunObservation, 'writes' | 'errors'> {
  const { writes, errors, rowWrites, failedStatements } = run
  // A statement names its table without schema or database file, so the full name is looked up among these sinks.
  const known = [...new Set(run.finalState.state.map(({ sink }) => sink)), ...Object.keys(sinks)]
  const names = new Map<string, string>()
  const sinkOf = (table: string): string => {
    const plain = isStored(table) ? table : sinkName('table', table)
    if (!names.has(plain)) names.set(plain, known.find(sink => isSameSink(sink, plain)) ?? plain)
    return names.get(plain)!
  }
  // A lock or deduplication key in Redis is no result. A counter there is kept, because it may decide an order.
  const rows = rowWrites
    .filter(({ isUndeclared, ids }) => !isUndeclared || ids.size === 0)
    .map(write => ({ ...write, sink: sinkOf(write.table) }))
  const refused = failedStatements.map(error => ({
    ...error,
    sink: error.table === undefined ? undefined : sinkOf(error.table),
  }))
  return {
    writes: [...rows, ...writes].sort((a, b) => a.time - b.time),
    errors: [...refused, ...errors].sort((a, b) => a.time - b.time),
  }
}

/** Lists the topics whose records are not final results, because a service reads them and `sinks` does not list them. */
export const intermediateTopics = ({ sinks }: ResolvedService, readTopics: ReadonlySet<string>): readonly string[] =>
  [...readTopics].filter(topic => !(sinkName('topic', topic) in sinks))
