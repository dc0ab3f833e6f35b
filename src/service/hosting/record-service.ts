/** Makes the record of a service's run from what the run has collected. Both runtimes end here. */
import type { ActivityRecord, InputRecord, ServiceRecord } from '../record/service-record.ts'
import { FIRST_ID } from '../side-effects.ts'
import { type HideSecrets, withoutSecrets } from '../../../workloads/injection/point-survey.ts'
import { sentRequests } from './requests/sent-requests.ts'
import type { RunRecord } from '../../../workloads/run-record.ts'
import type { ServiceActivity } from './service-activity.ts'
import type { ServiceTraffic } from './traffic/service-traffic.ts'
import type { TrafficRecord } from '../record/traffic-record.ts'
import { withoutObtained } from './secrets/run-credentials.ts'
import type { ServiceState } from './service-state.ts'
import { recordUser } from '../../../workloads/user/record-user.ts'

/** What is known of the user's project before any run. */
interface Project {
  /** Masks its secrets in the name of an injection point. */
  readonly hide: HideSecrets
  readonly installed: TrafficRecord['installed']
}

export function recordService(ended: RunRecord, runState: ServiceState, { hide, installed }: Project): ServiceRecord {
  const { writes, errors, groups, fetches, commits, backwardCommits, groupOffsets, rewoundAt } = runState.operationLog
  const { committed, failed, lost } = runState.rowWrites
  const { traffic } = runState
  const rows = runState.rowHistory
  const shown = (point: string): string => withoutSecrets(point, text => withoutObtained(hide(text), runState))
  return {
    ...recordUser(ended, runState),
    input: recordInput(runState),
    writes,
    errors,
    rowWrites: committed,
    failedStatements: failed,
    lostRowWrites: lost,
    writePoints: [...runState.sentWrites].map(([point, sink]) => ({ point, shownPoint: shown(point), sink })),
    effects: runState.sideEffects,
    finalState: runState.finalState,
    rowHistory: rows && { changes: rows.changes, versions: rows.versions, hasSharedRows: rows.hasSharedRows },
    offsets: { groups, fetches, commits, backwardCommits, groupOffsets, rewoundAt },
    traffic: traffic && recordTraffic(traffic, installed),
    activity: recordActivity(runState.activity),
    calls: {
      origins: [...runState.dependencies.outsideOrigins],
      unlistedReads: runState.unlistedReads,
      injectedResponses: runState.dependencies.responses,
      tokenIssuers: [...runState.obtainedCredentials.issuers],
      tokenLifetimesMs: [...runState.obtainedCredentials.lifetimesMs],
      longestWait: runState.delayedCalls.longest,
    },
    hasIsolatedWrites: runState.dependencies.used.has('isolated-write'),
    expiredSegments: runState.expiredSegments,
    reducedConditions: runState.reducedConditions,
    coverage: {
      files: runState.coverage.files.map(({ outline, counts }) => ({ outline, counts })),
      calls: runState.coverage.calls,
    },
    realTime: runState.realTimeEnd,
  }
}

function recordInput(runState: ServiceState): InputRecord {
  const { feeds } = runState
  const expired = [...runState.expiredInput]
  return {
    requests: sentRequests(runState),
    repeatedRequests: new Set([...runState.repeatedRequests.values()].map(({ id }) => id)),
    repeatedRecords: new Set(runState.repeatedEvents.copied.map(id => FIRST_ID + id)),
    outcomes: runState.stepOutcomes,
    ports: runState.loadBalancer.ports,
    misdirected: runState.loadBalancer.misdirected,
    skippedCalls: runState.skippedCalls,
    broken: runState.brokenIds,
    unchecked: feeds?.uncheckedSteps ?? new Set(),
    large: feeds?.largeSteps ?? new Set(),
    origins: feeds?.origins ?? new Map(),
    kinds: feeds?.stepKinds ?? new Map(),
    expiredUpTo: new Map(expired.map(([partition, records]) => [partition, records.at(-1)?.offset ?? -1])),
    intervals: runState.stepIntervals,
    wasSeededLate: [runState.postgresSeeds, ...runState.stores.values()].some(one => one?.wasLate),
  }
}

function recordActivity(activity: ServiceActivity): ActivityRecord {
  const { refusal, unsupported, denied, failedPrograms, loggedErrors, lastOutput } = activity
  const { all: crashes, concludedAt } = activity.crashes
  const { refused } = activity.connections
  const assumptions = [...activity.assumed].map(([code, subject]) => ({ code, subject }))
  return {
    refusal,
    unsupported,
    denied,
    assumptions,
    crashes,
    concludedAt,
    failedPrograms,
    loggedErrors,
    refused,
    lastOutput,
  }
}

function recordTraffic(traffic: ServiceTraffic, installed: Project['installed']): TrafficRecord {
  const { shapes, lateWork, settings, records, groups } = traffic
  const account = traffic.account.record
  const beginnings = traffic.beginnings()
  const inOldTopics = (offsets: ReadonlyMap<string, number>) =>
    new Map([...offsets].filter(([partition]) => !groups?.isNew(partition)))
  const { left = [], followed } = traffic.loadedTopics?.outcome ?? {}
  return {
    installed,
    sights: traffic.sights,
    blockages: traffic.blockages.all,
    abortedIds: traffic.abortedIds,
    gotRecords: traffic.reads > 0,
    readTopics: traffic.readTopics,
    writtenTopics: traffic.writtenTopics,
    leftTopics: left,
    followedTopics: followed,
    account,
    seenOffsets: { fetches: records.fetches, writes: records.writes },
    groupsOneShort: traffic.ownOffsets.groupsOneShort,
    hasCommits: traffic.groupIds.length > 0,
    committedOffsets: traffic.committedOffsets,
    firstRecords: new Map([...account.byPartition.keys()].map(name => [name, shapes.nextRecord(name, 0)])),
    beginnings: inOldTopics(beginnings),
    latestBeginnings: inOldTopics(traffic.beginnings(Math.max)),
    beganLate: [...beginnings].some(([partition, offset]) => offset > shapes.startOf(partition)),
    hasDeployment: traffic.deployment !== undefined,
    firstFetchAt: lateWork?.firstFetchAt,
    arrivals: lateWork?.arrivals ?? [],
    wasShort: lateWork?.wasShort ?? true,
    timerSites: traffic.timers?.sites,
    laterTimers: traffic.timers?.later,
    wasCutShort: traffic.wasCutShort,
    neverRead: traffic.neverRead ?? [],
    wasRebalancing: traffic.wasRebalancing,
    livelock: traffic.livelock,
    whyTooEarly: settings.whyTooEarly,
    fetchBytes: settings.fetchBytes,
  }
}
