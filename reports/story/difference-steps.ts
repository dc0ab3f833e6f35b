/**
 * Builds story steps for a difference from the reference run, which has the same input and no faults. They show the
 * operations for one record, and the other operations that interfered with them.
 */
import { shownWithin } from '../trace/words/phrases.ts'
import { attemptText, hasSucceeded } from './attempts.ts'
import { surelyBelongsTo } from './compare-runs.ts'
import type { FirstDifference, DeletedRecord } from './first-difference.ts'
import { injectedErrorSteps } from './service-failures.ts'
import { isControl } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { accessStep, deliverySteps, transactionEndSteps } from './state-steps.ts'
import { type StoryStep, untimedStep } from './story.ts'
import { mayHaveWritten, type ServiceOperation, operationLog } from './operation-log.ts'
import { isSameProcess } from './observed-events.ts'

const MAX_TEXT_LENGTH = 200
const MAX_STEPS = 10
const MAX_EARLIER_WRITES = 3

const isRead = ({ isWrite, query }: ServiceOperation): boolean => !isWrite && !(query && isControl(query.data))

const stepsFor = (operations: readonly (ServiceOperation | undefined)[], run: ServiceRun): StoryStep[] =>
  operations.flatMap(operation => (operation ? accessStep(operation, run) : []))

const decisiveSteps = (operation: ServiceOperation | undefined, run: ServiceRun): StoryStep[] =>
  stepsFor([operation], run).map(step => ({ ...step, isDecisive: true }))

/**
 * Returns the steps that show a difference, with the most important first, because a story has limited room. `decisive`
 * is the operation that the cause blames, if there is one.
 */
export function differenceSteps(
  difference: FirstDifference,
  decisive: ServiceOperation | undefined,
  run: ServiceRun,
): StoryStep[] {
  const { kind, input, delivery, write, counterpart, reason, overwritten, comparison } = difference
  const { operations, deliveries } = operationLog(run)
  const racingWrite = reason?.racingWrite?.own
  // In a lost update, the read missed another record's write, and the handler of that record made the same read.
  const isWriteUnseen = racingWrite !== undefined && !reason!.racingWrite!.isVisible
  const racingRead = operations.findLast(
    operation =>
      isWriteUnseen &&
      operation.signature === reason!.operation.signature &&
      operation.deliveries.some(shared => racingWrite.deliveries.includes(shared)),
  )
  // If the wrong value came from the process's memory, its previous write of this kind shows where it originated.
  const previousWrite = operations.findLast(
    operation =>
      kind === 'changed' &&
      !reason &&
      operation.index < write.index &&
      operation.signature === write.signature &&
      isSameProcess(operation, write) &&
      mayHaveWritten(operation),
  )
  const repeatedWrite = kind === 'surplus' ? counterpart : undefined
  // A write that was never committed is explained by the statement at which its transaction broke off.
  const interruption =
    decisive?.transaction &&
    operations.find(operation => operation.transaction === decisive.transaction && !hasSucceeded(operation))
  const redelivery = deliveries.find(({ start, previous }) => start === delivery?.start && previous)
  const operationsSoFar = comparison
    .operationsFor(input.id)
    .filter(
      operation => (kind !== 'missing' || surelyBelongsTo(operation, input.id)) && operation.index <= difference.index,
    )

  const steps = decisiveSteps(decisive, run)
  steps.push(kind === 'missing' ? missingStep(difference) : accessStep(write, run))
  steps.push(...stepsFor([racingWrite, racingRead, repeatedWrite, overwritten, previousWrite, interruption], run))
  if (isWriteUnseen) steps.push(...transactionEndSteps(racingWrite, run))
  for (const shown of [delivery, redelivery?.previous, redelivery]) {
    if (shown === undefined) continue
    // An offset commit matters only for a missing write, because it prevents the redelivery.
    steps.push(...deliverySteps(shown, run).filter(({ code }) => code !== 'committed' || kind === 'missing'))
  }
  if (kind === 'missing' && delivery && !decisive) steps.push(...injectedErrorSteps(delivery, run))
  steps.push(...stepsFor(operationsSoFar.filter(mayHaveWritten).slice(-MAX_EARLIER_WRITES), run))
  steps.push(...stepsFor([reason?.operation ?? operationsSoFar.findLast(isRead)], run))
  const onePerEvent = steps.filter(({ event }, position) => steps.findIndex(step => step.event === event) === position)
  return onePerEvent.slice(0, MAX_STEPS)
}

function missingStep({ input, write }: FirstDifference): StoryStep {
  const what = write.query ? shownWithin(write.contents[0]!, MAX_TEXT_LENGTH) : `the ${attemptText(write)}`
  const step = untimedStep({ code: 'not-written' }, `Only the reference run has this write for ${input.name}: ${what}.`)
  return { ...step, source: write.event.source }
}

/**
 * Shows the DELETE that removed a record's row, the write of that row, the read before the DELETE in its transaction,
 * and the last failed write for the record.
 */
export function removalSteps({ stored, removal }: DeletedRecord, run: ServiceRun): StoryStep[] {
  const isInSameTransaction = ({ transaction }: ServiceOperation): boolean =>
    transaction !== undefined && transaction === removal.transaction
  const read = operationLog(run).operations.findLast(
    operation => isRead(operation) && isInSameTransaction(operation) && operation.index < removal.index,
  )
  const failed = operationLog(run).operations.findLast(
    operation => operation.isWrite && operation.isInterrupted && operation.ids.includes(stored.ids[0]!),
  )
  return [...decisiveSteps(removal, run), ...stepsFor([stored, read, failed], run), ...transactionEndSteps(stored, run)]
}
