/** This part of the catalogue says which conditions share a run. `hides` of a condition says which must not. */
import type { ConditionName, Conditions } from '../../config/conditions.ts'
import { MINUTE } from './units.ts'

type Names = readonly ConditionName[]

/** They put a fault into the middle of a batch, and let the work on two records overlap. */
export const CROWDING: Names = ['fullBatches', 'keyBursts', 'jitter']
/** They cost so little that the experiments of a sweep can have them. */
export const CHEAP: Names = [...CROWDING, 'idlePartitions', 'transactionMarkers', 'offsetGaps', 'logStartOffset']
/** A batch outlasts a session only with both, so they share a run although each multiplies the cost of the other. */
export const SLOW: Names = ['backlog', 'latency']
export const OUTAGES: Names = ['kafkaOutage', 'startWithoutKafka']
/** A large backlog makes each run of its group expensive, and few services pass with broken records. */
export const PROBED_ALONE: Names = ['backlog', 'brokenRecords']

/** Each run of real processes starts them again, so these share runs. All other conditions follow in further runs. */
export const SHARED_RUNS: readonly Names[] = [
  // An empty partition could leave an instance without records, and so prevent its races.
  CHEAP.filter(name => name !== 'idlePartitions'),
  ['brokenRecords'],
  [...OUTAGES, 'idlePartitions'],
  SLOW,
  ['ordered', 'repeatedEvents', 'abortedRecords'],
]
/** These share runs too, but their probes only get the time that the others leave. */
export const LATER_RUNS: readonly Names[] = [
  ['repeatedRequests', 'rewind'],
  ['startWithoutDatabase', 'recordSize', 'recordAge'],
]
/** A client notices these only when it refreshes its metadata, which takes too long for a probe in real time. */
export const NEED_METADATA: Names = ['lateTopics', 'addedPartitions']
/** In real time, records overtake each other only if they wait together, and their calls differ in length. */
export const FOR_ORDER: Conditions = { keyBursts: 6, jitter: 20 }

/** In real time, one slow call for each record of the backlog would take too long. */
export const isTooSlow = ({ backlog = 0, latency = 0 }: Conditions): boolean => backlog * latency > 2 * MINUTE
