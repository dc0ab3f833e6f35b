/** Defines which conditions are tested in the same run. `Condition.hides` lists those that must be kept apart. */
import type { ConditionName, Conditions } from '../../config/conditions.ts'
import { MINUTE } from './units.ts'

type Names = readonly ConditionName[]

/** These conditions make faults occur in the middle of a batch, and make the processing of records overlap. */
export const CROWDING: Names = ['fullBatches', 'keyBursts', 'jitter']
/** These conditions add so little run time that the experiments of a sweep can include them. */
export const CHEAP: Names = [...CROWDING, 'idlePartitions', 'transactionMarkers', 'offsetGaps', 'logStartOffset']
/** A batch exceeds the session timeout only under both conditions, so they share a run despite the cost. */
export const SLOW: Names = ['backlog', 'latency']
export const OUTAGES: Names = ['kafkaOutage', 'startWithoutKafka']
/** These run alone, because a large backlog makes a run expensive and few services pass with broken records. */
export const PROBED_ALONE: Names = ['backlog', 'brokenRecords']
/**
 * A restart may repair what these do to a running service, such as a partition that it has not discovered, or a loop
 * that an error has ended. So their probes also run without a restart.
 */
export const REPAIRED_BY_RESTART: Names = [
  ...OUTAGES,
  ...PROBED_ALONE,
  'startWithoutDatabase',
  'idleTime',
  'lateTopics',
  'addedPartitions',
]

/**
 * Real processes must be restarted for every run, so each of these groups shares one run. The remaining conditions
 * follow in further runs.
 */
export const SHARED_RUNS: readonly Names[] = [
  // An empty partition could leave an instance without records, and so prevent its races.
  CHEAP.filter(name => name !== 'idlePartitions'),
  ['brokenRecords'],
  [...OUTAGES, 'idlePartitions'],
  SLOW,
  ['ordered', 'overtakingSteps', 'repeatedEvents', 'abortedRecords'],
]
/** These groups also share a run each. Beyond the stated bounds, they are tested last, if time remains. */
export const LATER_RUNS: readonly Names[] = [
  ['repeatedRequests', 'rewind'],
  ['startWithoutDatabase', 'recordSize', 'recordAge'],
]
/** A client notices these only when it refreshes its metadata, which takes too long for a probe in real time. */
export const NEED_METADATA: Names = ['lateTopics', 'addedPartitions']
/** Real processes reorder records only if the records arrive together and their calls vary in latency. */
export const FOR_ORDER: Conditions = { keyBursts: 6, jitter: 20 }

/** In real time, one slow call for each record of the backlog would take too long. */
export const isTooSlow = ({ backlog = 0, latency = 0 }: Conditions): boolean => backlog * latency > 2 * MINUTE
