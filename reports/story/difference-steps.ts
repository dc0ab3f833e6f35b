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

const LONGEST = 200
const MAX_STEPS = 10

const isRead = ({ isWrite, query }: ServiceOperation): boolean => !isWrite && !(query && isControl(query.data))

const stepsFor = (works: readonly (ServiceOperation | undefined)[], run: ServiceRun): StoryStep[] =>
  works.flatMap(one => (one ? accessStep(one, run) : []))

const decisiveSteps = (work: ServiceOperation | undefined, run: ServiceRun): StoryStep[] =>
  stepsFor([work], run).map(step => ({ ...step, isDecisive: true }))

/** Returns the most important steps first, because a story has limited room. */
export function differenceSteps(
  difference: FirstDifference,
  decisive: ServiceOperation | undefined,
  run: ServiceRun,
): StoryStep[] {
  const { kind, input, delivery, write, counterpart, reason, overwritten, comparison } = difference
  const { operations, deliveries } = operationLog(run)
  const other = reason?.racingWrite?.own
  const isConcurrent = other !== undefined && !reason!.racingWrite!.isVisible
  const sameRead = operations.findLast(
    one =>
      isConcurrent &&
      one.signature === reason!.operation.signature &&
      one.deliveries.some(it => other.deliveries.includes(it)),
  )
  const own = comparison.operationsFor(input.id).filter(one => kind !== 'missing' || surelyBelongsTo(one, input.id))
  // If the wrong value came from the process's memory, its previous write of this kind shows where it originated.
  const ownEarlier = operations.findLast(
    one =>
      kind === 'changed' &&
      !reason &&
      one.index < write.index &&
      one.signature === write.signature &&
      isSameProcess(one, write) &&
      mayHaveWritten(one),
  )
  const repeated = deliveries.find(({ start, previous }) => start === delivery?.start && previous)
  // A write that was never committed is explained by the statement at which its transaction broke off.
  const interruption =
    decisive?.transaction && operations.find(one => one.transaction === decisive.transaction && !hasSucceeded(one))
  const steps = [
    ...decisiveSteps(decisive, run),
    ...(kind === 'missing' ? [missingStep(difference)] : stepsFor([write], run)),
    ...stepsFor([other, sameRead, kind === 'surplus' ? counterpart : undefined, overwritten, ownEarlier], run),
    ...stepsFor([interruption], run),
    ...(isConcurrent ? transactionEndSteps(other, run) : []),
    ...[delivery, repeated?.previous, repeated]
      .flatMap(one => (one ? deliverySteps(one, run) : []))
      .filter(({ code }) => code !== 'committed' || kind === 'missing'),
    ...(kind === 'missing' && delivery && !decisive ? injectedErrorSteps(delivery, run) : []),
    ...stepsFor(own.filter(one => mayHaveWritten(one) && one.index <= difference.index).slice(-3), run),
    ...stepsFor([reason?.operation ?? own.findLast(one => isRead(one) && one.index <= difference.index)], run),
  ]
  return steps.filter(({ event }, at) => steps.findIndex(one => one.event === event) === at).slice(0, MAX_STEPS)
}

function missingStep({ input, write }: FirstDifference): StoryStep {
  const what = write.query ? shownWithin(write.contents[0]!, LONGEST) : `the ${attemptText(write)}`
  const step = untimedStep({ code: 'not-written' }, `Only the reference run has this write for ${input.name}: ${what}.`)
  return { ...step, source: write.event.source }
}

export function removalSteps({ stored, removal }: DeletedRecord, run: ServiceRun): StoryStep[] {
  const isTogether = ({ transaction }: ServiceOperation): boolean =>
    transaction !== undefined && transaction === removal.transaction
  const read = operationLog(run).operations.findLast(one => isRead(one) && isTogether(one) && one.index < removal.index)
  const failed = operationLog(run).operations.findLast(
    one => one.isWrite && one.isInterrupted && one.ids.includes(stored.ids[0]!),
  )
  return [...decisiveSteps(removal, run), ...stepsFor([stored, read, failed], run), ...transactionEndSteps(stored, run)]
}
