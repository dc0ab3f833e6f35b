/** Shrinks the generated values and the lists of steps of a plan, with the shrinkers of the user's arbitraries. */
import { type Shrinkable, unlessRejected } from '../../base/shrinkable.ts'
import { inputGroups, type InputOperation, type WorkloadInput } from '../../config/input.ts'
import type { PlanOperation } from '../../config/workload.ts'

type Group = readonly InputOperation[]

/** The smallest failing input so far. */
export interface FailingInput {
  readonly operations: readonly PlanOperation[]
  /** True when the budget is used up. */
  readonly isOver: boolean
  /** Runs these operations, and keeps them if they show the same failure. */
  tryOperations(operations: readonly PlanOperation[]): Promise<boolean>
}

const contentOf = (group: Group): string =>
  JSON.stringify(group.map(one => [one.id, one.f === 'send' ? one.topic : one.route, one.input?.data]))

export async function shrinkValues(failing: FailingInput, input: WorkloadInput): Promise<void> {
  for (const group of inputGroups(failing.operations)) {
    const current = regenerated(group, input)
    if (current !== undefined) await descend(failing, current, group[0]!.input!.path ?? [])
  }
}

/** True if the seeds of some stored values now give other values. */
export const hasChangedArbitraries = (operations: readonly PlanOperation[], input: WorkloadInput): boolean =>
  inputGroups(operations).some(group => isChanged(group, input))

export const isChanged = (group: Group, input: WorkloadInput): boolean =>
  group[0]!.input !== undefined && regenerated(group, input) === undefined

/** Regenerates the stored values for their shrinker. Returns undefined if the arbitrary now generates others. */
function regenerated(group: Group, input: WorkloadInput): Shrinkable<Group> | undefined {
  const stored = group[0]!.input
  if (stored === undefined) return undefined
  const [current] = unlessRejected(() => (stored.path ?? []).reduce(candidateAt, input.regenerate(group)))
  return current !== undefined && contentOf(current.value) === contentOf(group) ? current : undefined
}

function candidateAt(parent: Shrinkable<Group>, index: number): Shrinkable<Group> {
  let left = index
  for (const candidate of parent.shrink()) if (left-- === 0) return candidate
  throw new RangeError('the arbitrary has fewer candidates')
}

/** An arbitrary may map many of its candidates to the same data. */
const MAX_CANDIDATES = 10_000

async function descend(failing: FailingInput, start: Shrinkable<Group>, startPath: readonly number[]): Promise<void> {
  const ids = new Set(start.value.map(({ id }) => id))
  const tried = new Set([contentOf(start.value)])
  let path = startPath
  let index = 0
  let candidates = start.shrink()[Symbol.iterator]()
  for (let count = 0; count < MAX_CANDIDATES && !failing.isOver; count++) {
    // The user's `map` or `chain` may throw for a smaller value.
    const [next] = unlessRejected(() => candidates.next())
    if (next === undefined || next.done === true) return
    const candidate = next.value
    const content = contentOf(candidate.value)
    const nextPath = [...path, index++]
    if (tried.has(content)) continue
    tried.add(content)
    if (await failing.tryOperations(replaced(failing.operations, ids, candidate.value, nextPath)))
      [path, index, candidates] = [nextPath, 0, candidate.shrink()[Symbol.iterator]()]
  }
}

/** Replaces the operations with these ids by the smaller group. Each of its operations keeps its time. */
function replaced(
  operations: readonly PlanOperation[],
  ids: ReadonlySet<number>,
  group: Group,
  path: readonly number[],
) {
  return operations.flatMap((old): readonly PlanOperation[] => {
    if (!ids.has(old.id)) return [old]
    const smaller = group.find(({ id }) => id === old.id)
    return smaller === undefined
      ? []
      : [{ ...smaller, at: old.at, ...(smaller.input && { input: { ...smaller.input, path } }) }]
  })
}
