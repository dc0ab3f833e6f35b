/**
 * Builds story steps for a difference from the reference run, which has the same input and no faults. They show the
 * attempts for one record, and the other attempts that interfered with them.
 */
import { shownWithin } from '../trace/words/phrases.ts'
import { attemptText, hasSucceeded } from './attempts.ts'
import { surelyBelongsTo } from './compare-runs.ts'
import type { FirstDifference, DeletedRecord } from './first-difference.ts'
import { injectedErrorStorySteps } from './service-failures.ts'
import { isControl } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { accessStoryStep, deliveryStorySteps, transactionEndStorySteps } from './state-steps.ts'
import { type StoryStep, untimedStep } from './story.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog } from './attempt-log.ts'
import { isSameProcess } from './observed-events.ts'

const MAX_TEXT_LENGTH = 200
const MAX_STEPS = 10
const MAX_EARLIER_WRITES = 3

const isRead = ({ isWrite, query }: ServiceAttempt): boolean => !isWrite && !(query && isControl(query.data))

const stepsFor = (attempts: readonly (ServiceAttempt | undefined)[], run: ServiceRun): StoryStep[] =>
  attempts.flatMap(attempt => (attempt ? accessStoryStep(attempt, run) : []))

const decisiveStorySteps = (attempt: ServiceAttempt | undefined, run: ServiceRun): StoryStep[] =>
  stepsFor([attempt], run).map(step => ({ ...step, isDecisive: true }))

/**
 * Returns the steps that show a difference, with the most important first, because a story has limited room. `decisive`
 * is the attempt that the cause blames, if there is one.
 */
export function differenceStorySteps(
  difference: FirstDifference,
  decisive: ServiceAttempt | undefined,
  run: ServiceRun,
): StoryStep[] {
  const { kind, input, delivery, write, counterpart, reason, overwritten, comparison } = difference
  const { attempts, deliveries } = attemptLog(run)
  const racingWrite = reason?.racingWrite?.own
  // In a lost update, the read missed another record's write, and the handler of that record made the same read.
  const isWriteUnseen = racingWrite !== undefined && !reason!.racingWrite!.isVisible
  const racingRead = attempts.findLast(
    attempt =>
      isWriteUnseen &&
      attempt.signature === reason!.attempt.signature &&
      attempt.deliveries.some(shared => racingWrite.deliveries.includes(shared)),
  )
  // If the wrong value came from the process's memory, its previous write of this kind shows where it originated.
  const previousWrite = attempts.findLast(
    attempt =>
      kind === 'changed' &&
      !reason &&
      attempt.index < write.index &&
      attempt.signature === write.signature &&
      isSameProcess(attempt, write) &&
      mayHaveWritten(attempt),
  )
  const repeatedWrite = kind === 'surplus' ? counterpart : undefined
  // A write that was never committed is explained by the statement at which its transaction broke off.
  const interruption =
    decisive?.transaction &&
    attempts.find(attempt => attempt.transaction === decisive.transaction && !hasSucceeded(attempt))
  const redelivery = deliveries.find(({ start, previousDelivery }) => start === delivery?.start && previousDelivery)
  const attemptsSoFar = comparison
    .attemptsFor(input.id)
    .filter(attempt => (kind !== 'missing' || surelyBelongsTo(attempt, input.id)) && attempt.index <= difference.index)

  const steps = decisiveStorySteps(decisive, run)
  steps.push(kind === 'missing' ? missingStoryStep(difference) : accessStoryStep(write, run))
  steps.push(...stepsFor([racingWrite, racingRead, repeatedWrite, overwritten, previousWrite, interruption], run))
  if (isWriteUnseen) steps.push(...transactionEndStorySteps(racingWrite, run))
  for (const shown of [delivery, redelivery?.previousDelivery, redelivery]) {
    if (shown === undefined) continue
    // An offset commit matters only for a missing write, because it prevents the redelivery.
    steps.push(...deliveryStorySteps(shown, run).filter(({ code }) => code !== 'committed' || kind === 'missing'))
  }
  if (kind === 'missing' && delivery && !decisive) steps.push(...injectedErrorStorySteps(delivery, run))
  steps.push(...stepsFor(attemptsSoFar.filter(mayHaveWritten).slice(-MAX_EARLIER_WRITES), run))
  steps.push(...stepsFor([reason?.attempt ?? attemptsSoFar.findLast(isRead)], run))
  const onePerEvent = steps.filter(({ event }, position) => steps.findIndex(step => step.event === event) === position)
  return onePerEvent.slice(0, MAX_STEPS)
}

function missingStoryStep({ input, write }: FirstDifference): StoryStep {
  const what = write.query ? shownWithin(write.contents[0]!, MAX_TEXT_LENGTH) : `the ${attemptText(write)}`
  const step = untimedStep({ code: 'not-written' }, `Only the reference run has this write for ${input.name}: ${what}.`)
  return { ...step, source: write.event.source }
}

/**
 * Shows the DELETE that removed a record's row, the write of that row, the read before the DELETE in its transaction,
 * and the last failed write for the record.
 */
export function removalStorySteps({ stored, removal }: DeletedRecord, run: ServiceRun): StoryStep[] {
  const isInSameTransaction = ({ transaction }: ServiceAttempt): boolean =>
    transaction !== undefined && transaction === removal.transaction
  const read = attemptLog(run).attempts.findLast(
    attempt => isRead(attempt) && isInSameTransaction(attempt) && attempt.index < removal.index,
  )
  const failed = attemptLog(run).attempts.findLast(
    attempt => attempt.isWrite && attempt.isInterrupted && attempt.ids.includes(stored.ids[0]!),
  )
  return [
    ...decisiveStorySteps(removal, run),
    ...stepsFor([stored, read, failed], run),
    ...transactionEndStorySteps(stored, run),
  ]
}
