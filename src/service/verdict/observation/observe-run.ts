/**
 * Builds the `RunObservation` that the checks read. It gathers what was recorded during a run of services: the history
 * of inputs, the traffic to the brokers, the writes to databases, and the final state.
 */
import { withEntityKeys } from './entity-keys.ts'
import type { RunToCheck } from '../../../../workloads/contract.ts'
import { CLOCK_RANGES, type ReadonlyOutside } from '../../../../workloads/outside.ts'
import { isSameSink, sinkName } from '../../../base/names/sink-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { isOwnTopic } from '../../definition/sinks.ts'
import { OPERATIONS } from '../../hosting/operation-log.ts'
import { ROW_WRITES } from '../../hosting/row-writes.ts'
import { SERVICE_ACTIVITY } from '../../hosting/service-activity.ts'
import { isStored, SIDE_EFFECTS } from '../../side-effects.ts'
import { type ServiceTraffic, TRAFFIC } from '../../hosting/traffic/service-traffic.ts'
import { baselineNotes } from './notes.ts'
import { FINAL_STATE, REAL_TIME_END, ROW_HISTORY, type RunObservation, STEP_INTERVALS } from './observation.ts'
import { observeSteps, type ReadPositions } from './observe-steps.ts'
import { EXPIRED_SEGMENTS } from '../../../../workloads/user/expired-records.ts'
import { callsIn } from '../../../../checkers/consistency/calls.ts'
import { isListed } from '../../definition/failure-responses.ts'
import { DEPENDENCIES } from '../../hosting/dependencies/dependencies.ts'
import { OBTAINED_CREDENTIALS } from '../../hosting/dependencies/obtained-credentials.ts'

export function observeRun(definition: ResolvedService, run: RunToCheck & { isDrained: boolean }): RunObservation {
  const { history, facts, outside, isDrained } = run
  const traffic = TRAFFIC.in(outside)
  const activity = SERVICE_ACTIVITY.in(outside)
  const { neverRead = [], wasRebalancing = false, readTopics = new Set<string>(), reads = 0 } = traffic ?? {}
  const { outsideOrigins, responses } = DEPENDENCIES.in(outside)
  const groups = [...OPERATIONS.in(outside).groups]
  const isStuck = !isDrained || neverRead.length > 0 || activity.failedPrograms.length > 0 || wasRebalancing
  const { left = [], followed } = traffic?.loadedTopics?.outcome ?? {}
  const intervals = STEP_INTERVALS.in(outside)
  const intermediate = intermediateTopics(definition, readTopics)
  return withEntityKeys({
    steps: traffic && isDrained ? observeSteps(definition, run, positionsOf(traffic, isStuck)) : [],
    ...(definition.api && { calls: callsIn(history) }),
    effects: SIDE_EFFECTS.in(outside),
    ...FINAL_STATE.in(outside),
    ...operationsIn(definition, outside),
    intermediate: new Set(intermediate.map(topic => sinkName('topic', topic))),
    unreadPartitions: intermediate.flatMap(topic =>
      isOwnTopic(topic, groups) ? [] : OPERATIONS.in(outside).unreadIn(topic),
    ),
    outsideOrigins: [...outsideOrigins],
    tokenIssuers: [...OBTAINED_CREDENTIALS.in(outside).issuers],
    tokenLifetimesMs: [...OBTAINED_CREDENTIALS.in(outside).lifetimesMs],
    hasUnlistedResponse: [...responses].some(([response, origin]) => !isListed(definition, origin, response)),
    backwardCommits: OPERATIONS.in(outside).backwardCommits,
    groups,
    groupOffsets: OPERATIONS.in(outside).groupOffsets,
    subscribedTopics: OPERATIONS.in(outside).subscribedTopics,
    followedTopics: followed,
    leftTopics: left.flatMap(({ topic }) => (followed?.some(one => one.topic === topic) ? [] : topic)),
    expiredSegments: EXPIRED_SEGMENTS.in(outside),
    gotInput: reads > 0,
    hasCommits: traffic !== undefined && traffic.groupIds.length > 0,
    fetchBytes: traffic?.settings.fetchBytes,
    hasConditions: Object.keys(facts.conditions).length > 0,
    mayOvertake: 'overtakingSteps' in facts.conditions,
    isStuck,
    wasShort: traffic?.lateWork?.wasShort ?? true,
    endedAt: activity.crashes.concludedAt ?? 0,
    clocks: CLOCK_RANGES.in(outside),
    lastOutput: activity.lastOutput,
    loggedErrors: activity.loggedErrors,
    notes: intervals.length > 0 ? baselineNotes(run) : [],
    intervals,
    rowHistory: ROW_HISTORY.in(outside),
    realTime: REAL_TIME_END.in(outside),
  })
}

function positionsOf(traffic: ServiceTraffic, isStuck: boolean): ReadPositions {
  // A partition that is created during the trial has no records from before the service started, so none may be
  // skipped.
  const inOldTopics = (offsets: ReadonlyMap<string, number>) =>
    new Map([...offsets].filter(([name]) => !traffic.groups?.isNew(name)))
  return {
    beginnings: inOldTopics(traffic.beginnings()),
    latestBeginnings: inOldTopics(traffic.beginnings(Math.max)),
    // Without a `deployment` all groups are new, and may begin where they like.
    resets: traffic.groups === undefined ? new Map() : traffic.account.resets,
    // A livelock stops the services in the middle of their work, so all records may still wait.
    stuckAt: traffic.livelock ? new Map() : isStuck ? traffic.committedOffsets : undefined,
  }
}

function operationsIn({ sinks }: ResolvedService, outside: ReadonlyOutside): Pick<RunObservation, 'writes' | 'errors'> {
  const { writes, errors } = OPERATIONS.in(outside)
  const { committed, failed } = ROW_WRITES.in(outside)
  // A statement names its table without schema or database file, so the full name is looked up among these sinks.
  const known = [...new Set(FINAL_STATE.in(outside).state.map(({ sink }) => sink)), ...Object.keys(sinks)]
  const names = new Map<string, string>()
  const sinkOf = (table: string): string => {
    const plain = isStored(table) ? table : sinkName('table', table)
    if (!names.has(plain)) names.set(plain, known.find(sink => isSameSink(sink, plain)) ?? plain)
    return names.get(plain)!
  }
  // A lock or deduplication key in Redis is no result. A counter there is kept, because it may decide an order.
  const rows = committed
    .filter(({ isUndeclared, ids }) => !isUndeclared || ids.size === 0)
    .map(write => ({ ...write, sink: sinkOf(write.table) }))
  const refused = failed.map(error => ({ ...error, sink: error.table === undefined ? undefined : sinkOf(error.table) }))
  return {
    writes: [...rows, ...writes].sort((a, b) => a.time - b.time),
    errors: [...refused, ...errors].sort((a, b) => a.time - b.time),
  }
}

/** Lists the topics whose records are not final results, because a service reads them and `sinks` does not list them. */
export const intermediateTopics = ({ sinks }: ResolvedService, readTopics: ReadonlySet<string>): readonly string[] =>
  [...readTopics].filter(topic => !(sinkName('topic', topic) in sinks))
