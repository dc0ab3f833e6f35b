/** Lists all conditions: ordinary situations in production that must not change the result of a service. */
import type { ConditionName } from '../../config/conditions.ts'
import { abortedRecords } from './catalogue/aborted-records.ts'
import { addedPartitions } from './catalogue/added-partitions.ts'
import { awkwardTexts } from './catalogue/awkward-texts.ts'
import { backlog } from './catalogue/backlog.ts'
import { brokenRecords } from './catalogue/broken-records.ts'
import { clockSkew } from './catalogue/clock-skew.ts'
import { downtime } from './catalogue/downtime.ts'
import { fullBatches } from './catalogue/full-batches.ts'
import { idlePartitions } from './catalogue/idle-partitions.ts'
import { idleTime } from './catalogue/idle-time.ts'
import { jitter } from './catalogue/jitter.ts'
import { kafkaOutage } from './catalogue/kafka-outage.ts'
import { keyBursts } from './catalogue/key-bursts.ts'
import { lateTopics } from './catalogue/late-topics.ts'
import { latency } from './catalogue/latency.ts'
import { logStartOffset } from './catalogue/log-start-offset.ts'
import { offsetGaps } from './catalogue/offset-gaps.ts'
import { ordered } from './catalogue/ordered.ts'
import { recordAge } from './catalogue/record-age.ts'
import { recordSize } from './catalogue/record-size.ts'
import { repeatedEvents } from './catalogue/repeated-events.ts'
import { repeatedRequests } from './catalogue/repeated-requests.ts'
import { rewind } from './catalogue/rewind.ts'
import { startWithoutDatabase } from './catalogue/start-without-database.ts'
import { startWithoutKafka } from './catalogue/start-without-kafka.ts'
import { transactionMarkers } from './catalogue/transaction-markers.ts'
import type { Condition } from './condition.ts'
import { overtakingSteps } from './catalogue/overtaking-steps.ts'

/** They are applied in this order: conditions that add records come before the ones that change or delay them. */
export const CATALOGUE: readonly Condition[] = [
  fullBatches,
  keyBursts,
  backlog,
  brokenRecords,
  awkwardTexts,
  idlePartitions,
  recordSize,
  recordAge,
  transactionMarkers,
  offsetGaps,
  logStartOffset,
  abortedRecords,
  repeatedEvents,
  repeatedRequests,
  ordered,
  overtakingSteps,
  lateTopics,
  addedPartitions,
  rewind,
  startWithoutKafka,
  startWithoutDatabase,
  kafkaOutage,
  idleTime,
  downtime,
  clockSkew,
  jitter,
  latency,
]

export const conditionNamed = (name: ConditionName): Condition => CATALOGUE.find(one => one.name === name)!
