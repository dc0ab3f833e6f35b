/**
 * `total-queue`: every message that goes in must come out (Jepsen's `checker/total-queue`). Messages are counted, not
 * ordered. Operations: `enqueue v`; `dequeue`, which completes with v; `drain`, which completes with a list of
 * messages. If messages are missing and the queue was not drained at the end, the verdict is unknown.
 *
 *   lost        acknowledged more often than it came out
 *   unexpected  came out for the nth time before its nth enqueue had begun, or all its enqueues definitely failed
 *   duplicated  came out more often than it can have been enqueued; invalid unless `duplicates` are allowed
 *   recovered   came out although its enqueue was never acknowledged; correct
 *
 * Unlike in Jepsen's checker, a duplicate makes a history invalid, and a message must not come out if its enqueue
 * failed. No message is lost if the dequeues of unknown outcome can have taken all that are missing. A drain of
 * unknown outcome would explain the loss of every message, so with it the verdict is unknown.
 */
import type { Json } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, HistoryCheck } from '../contract.ts'
import type { EventTable } from '../event-table.ts'
import { FindingCollector } from '../finding-collector.ts'
import { oneByOne } from '../one-by-one.ts'
import { show } from '../show.ts'
import { type QueueMessage, QueueHistory } from './queue-history.ts'
import { coded } from '../verdict.ts'
import { QUEUE_RESULTS, STORED_VALUES } from '../result-types.ts'
import { canHaveTaken } from './missing-messages.ts'
import { count } from '../../src/base/text/words.ts'

export interface QueueOptions {
  /** At-least-once delivery: a message may come out more than once. */
  readonly duplicates?: 'allowed' | 'forbidden'
}

export function queueChecker({ duplicates = 'forbidden' }: QueueOptions = {}): Checker {
  return {
    name: 'total-queue',
    describes: 'every enqueued message is dequeued exactly once',
    results: { ...QUEUE_RESULTS, drain: STORED_VALUES },
    canCheck: ({ f, value }) => f === 'enqueue' || value !== null,
    ...oneByOne((context): HistoryCheck => {
      const queue = new QueueHistory()
      return { add: operation => queue.add(operation), finish: () => checkMessages(queue, context, duplicates) }
    }),
  }
}

function checkMessages(
  queue: QueueHistory,
  context: CheckContext,
  duplicates: QueueOptions['duplicates'],
): CheckResult {
  queue.close()
  const found = new FindingCollector('total-queue', context.guarantees)
  const report = new QueueReport(queue.events, found)
  const lost: number[] = []
  /** The acknowledgement of each missing copy of a message. */
  const missing: number[] = []
  for (let number = 0; number < queue.size; number++) {
    if (queue.isTakenOnce(number)) continue
    const message = queue.message(number)
    checkTaken(message, duplicates, report)
    if (message.acknowledged.length <= message.taken.length) continue
    for (const at of message.acknowledged.slice(message.taken.length)) missing.push(at)
    lost.push(number)
  }
  if (canHaveTaken(queue, missing, 'first')) return found.result()
  const unknownReason = whyLossIsUnknown(missing, queue, context)
  if (unknownReason !== undefined) return found.result(coded('incomplete-history', unknownReason))
  for (const number of lost) report.addLost(queue.message(number), whyNotTaken(missing, queue))
  return found.result()
}

/** Checks whether a message may have come out as often as it did, and not too early. */
function checkTaken(message: QueueMessage, duplicates: QueueOptions['duplicates'], report: QueueReport): void {
  const { attempts, acknowledged, taken } = message
  // The message came out for the nth time before its nth enqueue had begun.
  const early = taken.filter((at, nth) => attempts[nth] !== undefined && attempts[nth] > at)
  if (attempts.length === 0 ? taken.length > 0 : early.length > 0) report.addUnexpected(message, early[0] ?? taken[0]!)
  else if (taken.length > attempts.length) report.addDuplicate(message, duplicates === 'allowed')
  else if (taken.length > acknowledged.length) report.addRecovered(message)
}

/** Undefined if some of the missing messages are certainly lost. */
function whyLossIsUnknown(missing: readonly number[], queue: QueueHistory, { drained }: CheckContext) {
  const notDequeued = `${missing.length === 1 ? '1 message was' : `${missing.length} messages were`} not dequeued`
  if (!drained) return `${notDequeued}, and the queue was not drained.`
  if (canHaveTaken(queue, missing, 'last', queue.firstUnknownDrain) && !canHaveTaken(queue, missing, 'last'))
    return `${notDequeued}, but a drain with an unknown outcome may have removed any number of messages.`
  // A drain need not return everything, for example if each client drains only its own node.
  return canHaveTaken(queue, missing, 'last')
    ? `${notDequeued}. An operation with an unknown outcome explains that only if an earlier drain was incomplete.`
    : undefined
}

function whyNotTaken(missing: readonly number[], { unknownDequeues, firstUnknownDrain }: QueueHistory): string {
  if (unknownDequeues.length === 0 && firstUnknownDrain === Infinity) return ''
  const messages = count(missing.length, 'missing message')
  return ` The operations with an unknown outcome were too few or began too late to take the ${messages}.`
}

const times = (number: number): string => (number === 1 ? 'once' : `${number} times`)

/** Describes the anomalies of single messages. */
class QueueReport {
  private readonly events: EventTable
  private readonly found: FindingCollector

  constructor(events: EventTable, found: FindingCollector) {
    this.events = events
    this.found = found
  }

  /** `firstTaken`: the place where the message came out although it cannot have been in the queue. */
  addUnexpected({ value, failed, taken }: QueueMessage, firstTaken: number): void {
    this.found.add('unexpected-message', () => {
      const name = show(value)
      return {
        title:
          failed.length > 0
            ? `Message ${name} was dequeued although its enqueue failed.`
            : `Message ${name} was dequeued before any client had begun to enqueue it.`,
        evidence: { message: value, taken: this.indexes(taken) },
        steps: [
          ...failed.slice(0, 1).map(at => this.events.step(at, `The enqueue of ${name} failed.`)),
          this.events.step(firstTaken, `${name} is dequeued.`),
        ],
        contradiction: 'A queue returns only messages that were enqueued.',
      }
    })
  }

  addDuplicate({ value, attempts, taken }: QueueMessage, isAllowed: boolean): void {
    this.found.add(
      'duplicate-message',
      () => {
        const name = show(value)
        return {
          title: `Message ${name} was dequeued ${taken.length} times, but enqueued at most ${times(attempts.length)}.`,
          evidence: { message: value, enqueued: this.indexes(attempts), taken: this.indexes(taken) },
          steps: [
            ...attempts.slice(0, 2).map(at => this.events.step(at, `A client begins to enqueue ${name}.`)),
            ...taken.slice(0, 4).map(at => this.events.step(at, `${name} is dequeued.`)),
          ],
          contradiction: 'A dequeued message is no longer in the queue.',
        }
      },
      isAllowed ? 'never' : undefined,
    )
  }

  addRecovered({ value, attempts, taken }: QueueMessage): void {
    this.found.add('recovered-message', () => {
      const name = show(value)
      return {
        title: `Message ${name} was dequeued although its enqueue was never acknowledged.`,
        evidence: { message: value },
        steps: [
          this.events.step(attempts[0]!, `A client begins to enqueue ${name}; the outcome is unknown.`),
          this.events.step(taken[0]!, `${name} is dequeued.`),
        ],
        contradiction: 'None: the enqueue has succeeded.',
      }
    })
  }

  addLost({ value, acknowledged, taken }: QueueMessage, notTaken: string): void {
    this.found.add('lost-message', () => {
      const name = show(value)
      return {
        title: `Message ${name} was lost.`,
        evidence: { message: value, acknowledged: this.indexes(acknowledged), taken: this.indexes(taken) },
        steps: [this.events.step(acknowledged[0]!, `The enqueue of ${name} is acknowledged.`)],
        contradiction:
          taken.length === 0
            ? `${name} was acknowledged; however, it was never dequeued.${notTaken}`
            : `${name} was acknowledged ${times(acknowledged.length)}; however, it was dequeued only ` +
              `${times(taken.length)}.${notTaken}`,
      }
    })
  }

  private indexes(events: readonly number[]): Json {
    return events.map(event => this.events.indexOf(event))
  }
}
