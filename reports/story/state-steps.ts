/**
 * Builds story steps that show how a row reached its state: the deliveries of the inputs that wrote it, and their
 * writes.
 */
import { shownWithin } from '../trace/words/phrases.ts'
import { type Attempt, attemptText } from './attempts.ts'
import type { InputDelivery, ServiceInput } from './deliveries.ts'
import type { RowActivity } from './row-activity.ts'
import { isCommit } from './service-queries.ts'
import { mayBelongTo, type ServiceOperation, operationLog } from './operation-log.ts'
import { commitAfter, commitFact, commitText, type ServiceCommit } from './service-commits.ts'
import { howEnded, isEndOfTrial, type ServiceRun } from './service-run.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type TracedEvent, observedEvents, isSameProcess } from './observed-events.ts'
import { sinksWritten } from './row-match.ts'

const MAX_ACCESSES = 4
const LONGEST = 200

/** Returns steps for the first and last delivery of an input, and for their accesses to the row. */
export function inputAccessSteps(writer: ServiceInput, row: RowActivity, run: ServiceRun): StoryStep[] {
  const all = row.deliveries.filter(one => one.input === writer)
  const accesses = row.accesses.filter(one => mayBelongTo(one, writer))
  const first = accesses[0]?.deliveries.find(one => one.input === writer) ?? all[0]
  const shown = all.filter(one => one === first || one === all.at(-1))
  const own = accesses.filter(({ deliveries }) => deliveries.some(one => shown.includes(one)))
  const kept = own.length <= MAX_ACCESSES ? own : own.filter(({ isWrite }) => isWrite).slice(-MAX_ACCESSES)
  return [...shown.flatMap(one => deliverySteps(one, run)), ...kept.map(one => accessStep(one, run))]
}

export function accessStep(access: ServiceOperation, { nameOf }: ServiceRun): StoryStep {
  const { index, event, isWrite, kind, outcome, contents, transaction, deliveries } = access
  // A process may have read one record from two topics, such as its input and a repartition topic.
  const names = [...new Map(deliveries.map(one => [one.input, one])).values()].map(
    ({ input, previous }) => `${input.name}${previous ? ' (redelivered)' : ''}`,
  )
  const isForAll = deliveries.every(({ input }) => access.ids.includes(input.id))
  const named =
    names.length > 2 ? `${isForAll ? '' : 'one of '}${names.length} records` : names.join(isForAll ? ' and ' : ' or ')
  const whose = named && ` for ${named}`
  const result = access.result === undefined || kind === 'send' ? '' : ` → ${shownWithin(access.result, LONGEST)}`
  const text =
    `${nameOf(event.host)} ${isWrite ? `writes to ${sinksWritten(access).join(' and ')}` : 'reads'}${whose}` +
    (transaction ? ` in transaction ${transaction.number}` : '') +
    `${outcome === undefined ? '' : `, but ${outcome}`}: ` +
    `${shownWithin(contents.join(', '), LONGEST)}${result}.`
  return stepAt({ code: isWrite ? 'written' : 'row-read' }, text, index, event)
}

/** Returns the step for the COMMIT that makes the write visible to others. */
export function transactionEndSteps({ transaction }: ServiceOperation, { nameOf }: ServiceRun): StoryStep[] {
  const last = transaction?.queries.at(-1)
  if (last?.end?.data.error !== null || !isCommit(last)) return []
  const text = `${nameOf(last.event.host)} commits transaction ${transaction!.number}.`
  return [stepAt({ code: 'transaction-ended' }, text, last.end.index, last.end.event)]
}

export function failedStep(attempt: Attempt, { nameOf }: ServiceRun): StoryStep {
  const { index, event, error = 'no response' } = attempt
  const text = `${nameOf(event.host)} gets ${error} from its ${attemptText(attempt)}.`
  return stepAt({ code: 'query-failed' }, text, index, event)
}

/** Returns undefined for an HTTP request, and if the process sent no commit before it received the record again. */
export function commitOf(delivery: InputDelivery, run: ServiceRun): ServiceCommit | undefined {
  const { input, route, record, start } = delivery
  const again = operationLog(run).deliveries.find(
    one =>
      one.input === input && one.route === route && one.start.index > start.index && isSameProcess(one.start, start),
  )
  return (
    record && commitAfter(start as TracedEvent<'client-polled'>, record, run.timeline, run.trace, again?.start.index)
  )
}

/** How a delivery began, and how it ended: with a commit, or with the end of its process. */
export function deliverySteps(delivery: InputDelivery, run: ServiceRun): StoryStep[] {
  const { record, start, previous } = delivery
  const { name } = delivery.input
  const who = run.nameOf(start.event.host)
  if (record === undefined) return [stepAt({ code: 'request' }, `${who} gets ${name}.`, start.index, start.event)]
  const again = previous === undefined ? '' : ' again'
  const read = `${who} reads ${name}${again}, at offset ${record.offset} of ${record.partition}.`
  const steps = [stepAt({ code: 'polled' }, read, start.index, start.event)]
  const commit = commitOf(delivery, run)
  if (commit !== undefined) {
    const text = `${who} ${commitText(commit, `offset ${commit.offset} of ${record.partition}`, name)}.`
    steps.push(stepAt(commitFact(commit, record), text, commit.index, commit.event))
  }
  const next = operationLog(run).deliveries.find(one => one.previous === delivery)?.start.index ?? 0
  const end = observedEvents('process-stopped', 'stopped', run.timeline, run.trace).find(
    ({ index, event }) => index > start.index && index < next && event.host === start.event.host,
  )
  if (end === undefined || commit?.isConfirmed === true || isEndOfTrial(end.index, run)) return steps
  const text = `${who} ${howEnded(end.event, run.trace)} before it has committed an offset after ${name}.`
  return [...steps, stepAt({ code: 'process-ended' }, text, end.index, end.event)]
}
