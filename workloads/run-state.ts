/**
 * Declares what the clients of one run share while it runs, and what outlives their processes. Each kind of workload
 * extends it. When the run has ended, its workload turns it into a record (run-record.ts), which the verdict reads.
 */
import type { PointSurvey } from './injection/point-survey.ts'
import type { UnknownReason } from '../checkers/verdict.ts'
import type { ConditionName } from '../src/config/conditions.ts'
import { Future } from '../src/base/task.ts'
import type { TopicChange } from './clients/requested-changes.ts'
import { RepeatedEvents } from './clients/repeated-events.ts'
import type { PlanOperation } from '../src/config/workload.ts'
import type { ConfirmedDeletion } from './clients/partition-operations.ts'

/** What the caller of a run asks of it beyond its plan. */
export interface RunSettings {
  /** The run adds the injection points that it passes. */
  readonly pointSurvey?: PointSurvey
  /** The run stays in its first phase until a client sets `isInputSent`, for at most `chaosUs`. */
  readonly waitsForInput?: boolean
  /** The clients must recover as after a fault, although the run has none. */
  readonly testsRecovery?: boolean
  /** The user's check runs at the end, although the run has no checkers. */
  readonly runsUserCheck?: boolean
  /** The run is checked as it would be if its findings had entries in `expectedFailures`. */
  readonly seeksEntries?: true
}

export class RunState<Settings extends RunSettings = RunSettings> {
  readonly given: Settings
  isInputSent = false
  /** As in the record. */
  exceededLimit: UnknownReason | undefined
  /** The conditions that have fallen short of the plan, with the value that they really had. 0 stands for no effect. */
  readonly reducedConditions: { [Name in ConditionName]?: number } = {}
  /** By `topic-partition`, the first offset of each log that does not begin at 0 when the clients start. */
  logStarts: ReadonlyMap<string, number> = new Map()
  /** Beside real processes, the late topics of a plan are created when this is complete. */
  readonly lateTopicsDue = new Future<void>()
  requestedChanges: readonly TopicChange[] = []

  /** By the id of a send, how many fillers precede its record. */
  fillers: ReadonlyMap<number, number> | undefined
  /** A fault may have aborted a transaction of the input, and a service has fetched with `read_uncommitted`. */
  readonly unplannedAbort = { isPossible: false, isVisible: false }
  readonly repeatedEvents = new RepeatedEvents()
  /** The ids of the sends that have begun, if the plan deletes records. */
  readonly begunSends = new Set<number>()
  /** The `DeleteRecords` requests that may still take effect. */
  readonly unconfirmedDeletions = new Set<Extract<PlanOperation, { f: 'delete-records' }>>()
  /** The `DeleteRecords` requests that have succeeded, except in topics that have been created again since. */
  readonly confirmedDeletions = new Set<ConfirmedDeletion>()

  constructor(given: Settings) {
    this.given = given
  }
}
