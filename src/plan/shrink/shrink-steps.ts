/**
 * The steps of shrinking a plan. `minimise` is plain delta debugging. The other steps lead out of a local minimum, and
 * return true when they have removed something.
 */
import type { Element } from './elements.ts'
import type { ShrinkingPlan } from './shrinking-plan.ts'

/** A plan with this few faults is short enough: further executions are not worth their time. */
const FEW_FAULTS = 3
/** With this many faults or fewer, all pairs can be tried. */
const SOME_FAULTS = 16
/** A plan with this few operations is short enough. */
const FEW_OPERATIONS = 10
/** The maximum number of executions for one call of `removeOperations`. */
const OPERATION_DRAWS = 60

/** Removes elements of these classes until every remaining element is needed. */
export async function minimise(
  shrinking: ShrinkingPlan,
  classes: readonly (readonly Element['kind'][])[],
): Promise<void> {
  let hasRemoved = true
  while (hasRemoved && !shrinking.isCutShort) {
    hasRemoved = false
    for (const kinds of classes) {
      let size = Math.ceil(shrinking.removable(kinds).length / 2)
      while (size >= 1 && !shrinking.isCutShort) {
        if (await removeChunks(shrinking, kinds, size)) hasRemoved = true
        if (size === 1) break
        size = Math.ceil(size / 2)
      }
    }
  }
}

/** Begins at the end: later operations and higher partitions are more often removable. */
async function removeChunks(
  shrinking: ShrinkingPlan,
  kinds: readonly Element['kind'][],
  size: number,
): Promise<boolean> {
  let hasRemoved = false
  let position = shrinking.removable(kinds).length
  while (position > 0 && !shrinking.isCutShort) {
    const removable = shrinking.removable(kinds)
    const end = Math.min(position, removable.length)
    position = Math.max(0, end - size)
    const chunk = removable.slice(position, end)
    const isNeeded = chunk.length === 1 && shrinking.isNeeded(chunk[0]!)
    if (!isNeeded && (await shrinking.remove(chunk))) hasRemoved = true
  }
  return hasRemoved
}

/** Removes the effect of a fault but keeps its trigger, relative to which other faults are timed. */
export async function keepOnlyMoment(shrinking: ShrinkingPlan): Promise<boolean> {
  for (const index of faultsLeft(shrinking)) {
    const moment = partOf(shrinking, index, ({ kind }) => kind === 'moment')
    if (moment !== undefined && (await shrinking.remove([index], { restored: [moment] }))) return true
  }
  return false
}

/** Halves the duration of one fault to remove another. */
export async function halveOneFault(shrinking: ShrinkingPlan): Promise<boolean> {
  const faults = faultsLeft(shrinking)
  if (executionLimit(shrinking, shrinking.options.budget) === 0) return false
  for (const index of faults) {
    const half = partOf(shrinking, index, element => element.kind === 'fault' && element.isHalf === true)
    // A fault that has already been halved is not halved again.
    if (half === undefined || half === index) continue
    for (const other of faults)
      if (other !== index && (await shrinking.remove([index, other], { restored: [half] }))) return true
  }
  return false
}

/**
 * Removes two faults or choices, alone or in exchange for a fault removed earlier. A choice is a random event that
 * occurred, such as a delayed message. Choices are never restored, because there are hundreds.
 */
export async function exchangeFaults(shrinking: ShrinkingPlan): Promise<boolean> {
  const faults = faultsLeft(shrinking)
  const removedFaults = shrinking.elements.flatMap((element, index) =>
    !shrinking.kept[index] && element.kind === 'fault' && element.isHalf !== true ? [[index]] : [],
  )
  const limit = executionLimit(shrinking, shrinking.options.budget)
  for (const restored of [[], ...removedFaults]) {
    for (const [place, first] of faults.entries()) {
      for (const second of faults.slice(place + 1)) {
        // Stops before `remove` would set `isCutShort`, because every single element left is known to be needed.
        if (shrinking.executions >= limit) return false
        if (await shrinking.remove([first, second], { restored })) return true
      }
    }
  }
  return false
}

/** Tries other random latencies, under which the same race may need fewer faults. */
export async function redrawForFewerFaults(shrinking: ShrinkingPlan): Promise<boolean> {
  // The other half of the budget is for operations.
  const limit = executionLimit(shrinking, shrinking.options.budget / 2)
  for (; shrinking.executions < limit && !shrinking.isInterrupted; shrinking.nextDraw++) {
    const draw = shrinking.nextDraw
    if (!(await shrinking.failsUnder(draw))) continue
    for (const piece of piecesOf(faultsLeft(shrinking)))
      if (shrinking.executions < limit && (await shrinking.remove(piece, { draw }))) return true
  }
  return false
}

/** Removes up to half of the operations. They often matter only for the timing, so other latencies are tried too. */
export async function removeOperations(shrinking: ShrinkingPlan): Promise<boolean> {
  const operations = shrinking.removable(['operation'])
  if (operations.length <= FEW_OPERATIONS) return false
  const limit = Math.min(shrinking.options.budget, shrinking.executions + OPERATION_DRAWS)
  const pieces = piecesOf(operations).filter(({ length }) => length >= operations.length / 4)
  for (const piece of pieces) if (shrinking.executions < limit && (await shrinking.remove(piece))) return true
  for (; shrinking.executions < limit && !shrinking.isInterrupted; shrinking.nextDraw++) {
    const draw = shrinking.nextDraw
    if (await shrinking.remove(pieces[draw % pieces.length]!, { draw })) return true
  }
  return false
}

const faultsLeft = (shrinking: ShrinkingPlan): number[] => shrinking.left('fault', 'choice')

/** Returns the index of a weaker form of a fault (see elements.ts), or undefined if the element has no such form. */
function partOf({ elements }: ShrinkingPlan, fault: number, isPart: (element: Element) => boolean): number | undefined {
  const whole = elements[fault]!
  if (whole.kind !== 'fault') return undefined
  const index = elements.findIndex(element => isPart(element) && 'id' in element && element.id === whole.id)
  return index < 0 ? undefined : index
}

/**
 * Returns the execution limit for removing one more fault or choice, which is normally `most`. It is 0 if few enough
 * are left, or if there are too many to try all pairs. If only one more need be removed, it is at most twice the
 * executions so far.
 */
function executionLimit(shrinking: ShrinkingPlan, most: number): number {
  const { length } = faultsLeft(shrinking)
  const { fewFaults = FEW_FAULTS } = shrinking.options
  if (length <= fewFaults || length > SOME_FAULTS) return 0
  return length > fewFaults + 1 ? most : Math.min(most, 2 * shrinking.executions)
}

/** The halves, the quarters, and so on down to single elements. */
function piecesOf(all: readonly number[]): number[][] {
  const pieces: number[][] = []
  for (let size = Math.ceil(all.length / 2); ; size = Math.ceil(size / 2)) {
    for (let from = 0; from < all.length; from += size) pieces.push(all.slice(from, from + size))
    if (size === 1) return pieces
  }
}
