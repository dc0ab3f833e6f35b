/**
 * The service starts with a backlog of records. Most are in one partition, because batch limits apply per partition.
 */
import { draw32 } from '../../../base/random.ts'
import { msToUs } from '../../../base/time.ts'
import type { Conditions, ServiceFacts } from '../../../config/conditions.ts'
import { inputGroups, type InputOperation, isEntityStep } from '../../../config/input.ts'
import type { Plan } from '../../plan.ts'
import { BACKLOG_RECORD_US } from '../../service/feeding.ts'
import { AddedRecords, allAt, isEarly, withChanged } from '../added-records.ts'
import type { Condition, ConditionBaseline } from '../condition.ts'
import { freshId } from '../fresh-ids.ts'

/** Every tenth added record may go to any partition of any input topic. */
const SPREAD = 10
/** The number of records that are sent after the backlog, to show whether the service has caught up. */
const LATE_RECORDS = 3
/**
 * Only this many records get the full extra recovery time. A trial already keeps waiting while the service makes
 * progress, and a stalled service would use up any time that it is given.
 */
const SLOW_RECORDS = 30
const RECORD_US = msToUs(100)
/** Limits the CPU time of a run, which grows with the number of records and the requests that each one causes. */
const MAX_MESSAGES = 1_000
/** The fault-free reference run adds one fetch and one offset commit for each record. */
const OWN_MESSAGES = 2
/** Allows for the plan's original records, which begin the backlog and are spread over all partitions. */
const SPREAD_RECORDS = 40
export const BEYOND_LIMIT = 1.3
/** More than 1,000 of these records lie in one partition. Many APIs limit a batch to 500 or 1,000 items. */
export const BEYOND_BATCH_LIMITS = 1_200
/** A client library needs several fetches and polls of each partition for its backlog. */
const inRealTime = { command: 200, client: 3_000 }

export const backlog: Condition = {
  name: 'backlog',
  kind: 'bounded',
  runtimes: ['entry', 'command', 'client'],
  scale: { unit: 'records', least: 2, most: 600, mostFor, limit: 10_000, defaultBound: 100, inRealTime },
  describe: amount => `${amount} wait`,
  whyNot: ({ input }) => (input.samples().some(areRecords) ? undefined : 'it gets no records without HTTP requests'),
  apply(plan, count, service) {
    const records = new AddedRecords(plan, service)
    const filled = records.given.length > 0 ? withRecords(records, count) : withEntities(plan, count, service)
    const longerUs = Math.min(count, SLOW_RECORDS) * BACKLOG_RECORD_US + count * RECORD_US
    return { ...filled, timing: { ...plan.timing, settleUs: plan.timing.settleUs + longerUs } }
  },
}

/** Returns a backlog with which one batch exceeds the session timeout or fills a fetch, within `MAX_MESSAGES`. */
function mostFor({ points, load }: ConditionBaseline, { latency = 0 }: Conditions = {}): number {
  if (load === undefined) return backlog.scale!.defaultBound!
  const requests = points.filter(({ name, kind }) => name.startsWith('before') && (kind === 'read' || kind === 'write'))
  const perStep = (all: typeof points): number => all.reduce((sum, { count = 1 }) => sum + count, 0) / load.steps
  const calls = requests.filter(({ protocol }) => protocol !== 'kafka' && protocol !== 'sqlite')
  const sessionMs = points.find(({ name }) => name === 'before JoinGroup')?.timeoutMs ?? Infinity
  const atLimit = Math.min(sessionMs / (load.stepMs + perStep(calls) * latency), load.recordsPerFetch)
  const count = Math.min(BEYOND_LIMIT * atLimit + SPREAD_RECORDS, MAX_MESSAGES / (OWN_MESSAGES + perStep(requests)))
  return 10 * Math.ceil(count / 10)
}

function withRecords(records: AddedRecords, count: number): Plan {
  const { given } = records
  const hot = records.partitionOf(given[0]!) ?? 0
  const all = given.map((send, nth) =>
    nth < count && send.topic === given[0]!.topic ? records.withPartition(send, hot) : send,
  )
  for (let nth = all.length; nth < count + Math.min(LATE_RECORDS, given.length - 1); nth++)
    all.push(
      nth % SPREAD === 0 || nth >= count
        ? records.withAnyKey(given[Math.floor(nth / SPREAD) % given.length]!)
        : records.inPartition(given[0]!, hot),
    )
  return records.planWith(all.map((send, nth) => ({ ...send, at: nth < count ? 0 : given.at(nth - all.length)!.at })))
}

/** Only Kafka records can form a backlog; HTTP requests cannot. */
const areRecords = (steps: readonly InputOperation[]): boolean =>
  steps.length > 0 && steps.every(({ f }) => f === 'send')

function withEntities(plan: Plan, count: number, { input }: ServiceFacts): Plan {
  const canWait = (steps: readonly InputOperation[]): boolean =>
    areRecords(steps) && steps.every(step => isEarly(plan, step))
  const given = inputGroups(plan.operations.filter(isEntityStep))
  if (given.length === 0) return plan
  const keys = new Set(given.map(([first]) => first!.input!.entity!.key))
  const waiting = given.slice(0, -1).filter(canWait).flat().slice(0, count)
  let firstId = freshId(plan.operations)
  for (let number = 1; waiting.length < count && number <= given.length + SPREAD * count; number++) {
    const steps = input.entity(number, firstId, draw32(plan.rootKey, 'backlog', number))
    if (!canWait(steps) || keys.has(steps[0]!.input!.entity!.key)) continue
    waiting.push(...steps)
    firstId = freshId(steps)
  }
  return withChanged(plan, allAt(waiting, 0))
}
