/**
 * The Kafka log checker: checks the acknowledgements of producers and the reads of consumers, partition by partition.
 * Offsets give the version order, so the checker need not search for one: one pass collects the data (`scan.ts`), and a
 * few linear passes find anomalies. Only cycles between transactions need a search (`find-cycles.ts`).
 *
 * Every sent value must be unique. A send of unknown outcome may be in the log once, or not at all: neither is an
 * error.
 */
import type { History, Json, Operation } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, HistoryCheck } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import { show } from '../show.ts'
import { EqualValuesCheck } from './equal-values.ts'
import { findTransactionCycles } from './anomalies/find-cycles.ts'
import { findFinalReads } from './anomalies/find-final-reads.ts'
import { findLoss } from './anomalies/find-loss.ts'
import { findLostMetadata } from './anomalies/find-lost-metadata.ts'
import { findMissedTruncation } from './anomalies/find-missed-truncation.ts'
import { findOffsetRegression } from './anomalies/find-offset-regression.ts'
import { findPollOrder, findSendOrder } from './anomalies/find-order.ts'
import { findRealtimeOrder } from './anomalies/find-realtime-order.ts'
import { findTorn } from './anomalies/find-torn.ts'
import { findValues, isOneSided } from './anomalies/find-values.ts'
import { OWED, OwedByTopic } from './owed-by-topic.ts'
import { Scan } from './scan.ts'
import { Story } from './story.ts'
import { coded, reworded } from '../verdict.ts'

/** Checks each topic by its own guarantees if the history names them, and otherwise by the shared guarantees. */
class KafkaHistoryCheck implements HistoryCheck {
  private readonly context: CheckContext
  private check: HistoryCheck

  constructor(context: CheckContext) {
    this.context = context
    this.check = new KafkaLogCheck(context)
  }

  add(operation: Operation): void {
    if (operation.f === OWED && operation.process === 'nemesis')
      this.check = new OwedByTopic(operation, this.context, context => new KafkaLogCheck(context))
    else this.check.add(operation)
  }

  finish(): CheckResult {
    return this.check.finish()
  }
}

/** Checks a history operation by operation, without keeping the operations. */
export class KafkaLogCheck implements HistoryCheck {
  private readonly scan = new Scan()
  private readonly context: CheckContext

  constructor(context: CheckContext) {
    this.context = context
  }

  /** Throws TrialError('input') at a malformed send or poll. Operations of unknown kinds are ignored. */
  add(operation: Operation): void {
    this.scan.add(operation)
  }

  finish(): CheckResult {
    const { scan } = this
    scan.finish()
    const context = withRecordedIsolation(this.context, scan)
    const found = new FindingCollector('kafka-log', context.guarantees)
    const { repeated } = scan.sends
    if (repeated !== undefined)
      return found.result(
        coded(
          'duplicate-values',
          `Value ${show(repeated)} was sent twice: values must be unique, otherwise the history cannot be checked. ` +
            'If clients sent equal values, use --equal-values.',
        ),
      )
    const story = new Story(scan)
    const unread = findLoss(scan, story, context, found)
    // Polls without a result may have read these records, and `--drained` would not help.
    const unchecked = coded('malformed-history', scan.missingResults.reason) ?? coded('incomplete-history', unread)
    findFinalReads(scan, story, context, found)
    findValues(scan, story, context, found)
    findSendOrder(scan, story, context, found)
    findPollOrder(scan, story, context, found)
    findMissedTruncation(scan, story, context, found)
    findOffsetRegression(scan, story, found)
    findLostMetadata(scan.timeline.others, story, found)
    const maybeTorn = findTorn(scan, story, context, found)
    const unfinished = findTransactionCycles(scan, context, found)
    findRealtimeOrder(scan, story, context, found)
    const noSends =
      'The history contains no sends, so the checker cannot tell whether the records that were read had been sent.'
    const reasons = [
      unchecked,
      coded('incomplete-history', maybeTorn),
      coded('incomplete-history', isOneSided(scan, context) ? noSends : undefined),
      coded('search-limit', unfinished && `The search for cycles was not completed: ${unfinished}.`),
    ].filter(why => why !== undefined)
    return found.result(reworded(reasons[0], () => reasons.map(({ reason }) => reason).join(' ')))
  }
}

/** The isolation level that the polls of a recorded history name overrules that of the options. */
function withRecordedIsolation(context: CheckContext, { finals }: Scan): CheckContext {
  if (context.isRecorded !== true || !finals.saysReadCommitted) return context
  const { guarantees } = context
  return { ...context, guarantees: { ...guarantees, config: { ...guarantees.config, isolation: 'read_committed' } } }
}

/** Operations about topics that are checked, besides sends and polls. */
const ABOUT_TOPICS: ReadonlySet<string> = new Set([
  'list-offsets',
  'describe-topics',
  'describe-configs',
  'leader-epochs',
])

/** True if the operation contains a send, a polled record or a fact about a topic. */
function saysSomething({ f, value }: Operation): boolean {
  if (ABOUT_TOPICS.has(f)) return true
  return (
    (f === 'send' || f === 'poll' || f === 'txn') &&
    Array.isArray(value) &&
    value.some((micro: Json) => {
      if (!Array.isArray(micro)) return false
      const [what, records] = micro as readonly Json[]
      return (
        what === 'send' ||
        (what === 'poll' &&
          typeof records === 'object' &&
          records !== null &&
          Object.values(records).some(some => Array.isArray(some) && some.length > 0))
      )
    })
  )
}

function beginCheck(context: CheckContext): HistoryCheck {
  const check = new KafkaHistoryCheck(context)
  return context.hasEqualValues === true ? new EqualValuesCheck(check) : check
}

export const kafkaLogChecker: Checker = {
  name: 'kafka-log',
  describes:
    'acknowledgements and reads agree with each partition: lost, duplicate, reordered or corrupt records, torn ' +
    'transactions, lost metadata',
  canCheck: saysSomething,
  check(history: History, context: CheckContext): CheckResult {
    const check = beginCheck(context)
    for (const operation of history) check.add(operation)
    return check.finish()
  },
  begin: beginCheck,
}
