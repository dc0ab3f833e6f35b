/**
 * Builds story steps that show how a row in a service's sink reached its state: the deliveries of the inputs that wrote
 * it, their reads and writes, and their commits.
 */
import { shownWithin } from '../trace/words/phrases.ts'
import { type Attempt, attemptText } from './attempts.ts'
import type { InputDelivery, ServiceInput } from './deliveries.ts'
import type { RowActivity } from './row-activity.ts'
import { isCommit } from './service-queries.ts'
import { mayBelongTo, type ServiceAttempt, attemptLog } from './attempt-log.ts'
import { commitAfter, commitFact, commitText, type ServiceCommit } from './service-commits.ts'
import { howEnded, isEndOfTrial, type ServiceRun } from './service-run.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type TracedEvent, observedEvents, isSameProcess } from './observed-events.ts'
import { sinksWritten } from './row-match.ts'

const MAX_ACCESSES = 4
const MAX_TEXT_LENGTH = 200

/**
 * Returns steps for two deliveries of an input, and for their accesses to the row. They are the first delivery that
 * accessed the row, and the last delivery.
 */
export function inputAccessStorySteps(input: ServiceInput, row: RowActivity, run: ServiceRun): StoryStep[] {
  const all = row.deliveries.filter(delivery => delivery.input === input)
  const accesses = row.accesses.filter(access => mayBelongTo(access, input))
  const first = accesses[0]?.deliveries.find(delivery => delivery.input === input) ?? all[0]
  const shown = all.filter(delivery => delivery === first || delivery === all.at(-1))
  const shownAccesses = accesses.filter(({ deliveries }) => deliveries.some(delivery => shown.includes(delivery)))
  const kept =
    shownAccesses.length <= MAX_ACCESSES
      ? shownAccesses
      : shownAccesses.filter(({ isWrite }) => isWrite).slice(-MAX_ACCESSES)
  return [
    ...shown.flatMap(delivery => deliveryStorySteps(delivery, run)),
    ...kept.map(access => accessStoryStep(access, run)),
  ]
}

/** Creates a step such as `client-3 writes to table bills for record 17 in transaction 2: INSERT ...`. */
export function accessStoryStep(access: ServiceAttempt, { nameOf }: ServiceRun): StoryStep {
  const { index, event, isWrite, kind, outcome, contents, transaction, deliveries } = access
  // A process may have read one record from two topics, such as its input and a repartition topic.
  const names = [...new Map(deliveries.map(delivery => [delivery.input, delivery])).values()].map(
    ({ input, previousDelivery }) => `${input.name}${previousDelivery ? ' (redelivered)' : ''}`,
  )
  // Without their ids in the attempt, it is known only that it was made for one of these inputs.
  const isForAll = deliveries.every(({ input }) => access.ids.includes(input.id))
  const named =
    names.length > 2 ? `${isForAll ? '' : 'one of '}${names.length} records` : names.join(isForAll ? ' and ' : ' or ')
  const forInputs = named && ` for ${named}`
  const result =
    access.result === undefined || kind === 'send' ? '' : ` → ${shownWithin(access.result, MAX_TEXT_LENGTH)}`
  const text =
    `${nameOf(event.host)} ${isWrite ? `writes to ${sinksWritten(access).join(' and ')}` : 'reads'}${forInputs}` +
    (transaction ? ` in transaction ${transaction.number}` : '') +
    `${outcome === undefined ? '' : `, but ${outcome}`}: ` +
    `${shownWithin(contents.join(', '), MAX_TEXT_LENGTH)}${result}.`
  return stepAt({ code: isWrite ? 'written' : 'row-read' }, text, index, event)
}

/** Returns the step for the COMMIT that makes the write visible to others. */
export function transactionEndStorySteps({ transaction }: ServiceAttempt, { nameOf }: ServiceRun): StoryStep[] {
  const last = transaction?.queries.at(-1)
  if (last?.end?.data.error !== null || !isCommit(last)) return []
  const text = `${nameOf(last.event.host)} commits transaction ${transaction!.number}.`
  return [stepAt({ code: 'transaction-ended' }, text, last.end.index, last.end.event)]
}

export function failedStoryStep(attempt: Attempt, { nameOf }: ServiceRun): StoryStep {
  const { index, event, error = 'no response' } = attempt
  const text = `${nameOf(event.host)} gets ${error} from its ${attemptText(attempt)}.`
  return stepAt({ code: 'query-failed' }, text, index, event)
}

/**
 * Returns the offset commit that ends a delivery. It is undefined for an HTTP request, and if the process sent no
 * commit before it received the record again.
 */
export function commitOf(delivery: InputDelivery, run: ServiceRun): ServiceCommit | undefined {
  const { input, topicAndProgram, record, start } = delivery
  const redelivery = attemptLog(run).deliveries.find(
    other =>
      other.input === input &&
      other.topicAndProgram === topicAndProgram &&
      other.start.index > start.index &&
      isSameProcess(other.start, start),
  )
  return (
    record &&
    commitAfter(start as TracedEvent<'client-polled'>, record, run.timeline, run.trace, redelivery?.start.index)
  )
}

/** Returns steps for the start of a delivery, and for its end: an offset commit, or the end of its process. */
export function deliveryStorySteps(delivery: InputDelivery, run: ServiceRun): StoryStep[] {
  const { record, start, previousDelivery } = delivery
  const { name } = delivery.input
  const who = run.nameOf(start.event.host)
  if (record === undefined) return [stepAt({ code: 'request' }, `${who} gets ${name}.`, start.index, start.event)]
  const again = previousDelivery === undefined ? '' : ' again'
  const read = `${who} reads ${name}${again}, at offset ${record.offset} of ${record.partition}.`
  const steps = [stepAt({ code: 'polled' }, read, start.index, start.event)]
  const commit = commitOf(delivery, run)
  if (commit !== undefined) {
    const text = `${who} ${commitText(commit, `offset ${commit.offset} of ${record.partition}`, name)}.`
    steps.push(stepAt(commitFact(commit, record), text, commit.index, commit.event))
  }
  // The end of the process matters only if it comes before a redelivery, which it then explains.
  const next = attemptLog(run).deliveries.find(later => later.previousDelivery === delivery)?.start.index ?? 0
  const end = observedEvents('process-stopped', 'stopped', run.timeline, run.trace).find(
    ({ index, event }) => index > start.index && index < next && event.host === start.event.host,
  )
  if (end === undefined || commit?.isConfirmed === true || isEndOfTrial(end.index, run)) return steps
  const text = `${who} ${howEnded(end.event, run.trace)} before it has committed an offset after ${name}.`
  return [...steps, stepAt({ code: 'process-ended' }, text, end.index, end.event)]
}
