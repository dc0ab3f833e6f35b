/**
 * Shrinks a plan with generated input: first its faults, then the number of its records and entities, then their
 * values, and at last the cluster.
 *
 * A fault that waits for the third commit needs two records that have nothing to do with the failure. Whenever input is
 * removed, the faults are therefore also tried at earlier occurrences of their events.
 */
import { inputGroups, type WorkloadInput } from '../../config/input.ts'
import type { PlanOperation } from '../../config/workload.ts'
import type { Fault } from '../../nemesis/fault.ts'
import { withoutHolds } from '../../nemesis/holds.ts'
import type { Plan } from '../plan.ts'
import { singleFaults } from '../service/single-faults.ts'
import { DISTURBANCES, shrink, type Shrunk } from './shrink.ts'
import { type FailingInput, shrinkValues } from './shrink-values.ts'
import type { ShrinkOptions } from './shrinking-plan.ts'

/** The fractions of the budget at which the removal of faults and of records stops. The rest is for values. */
const SHARE_OF_FAULTS = 0.2
const SHARE_OF_REMOVAL = 0.6
const MAX_EARLIER = 3

/** @param isUnrelated selects input that the finding rules out, such as that of other keys. It is removed first. */
export async function shrinkWithInput(
  plan: Plan,
  input: WorkloadInput,
  options: ShrinkOptions,
  isUnrelated: (operation: PlanOperation) => boolean = () => false,
): Promise<Shrunk> {
  const { budget } = options
  const related = new FailingPlan({ plan, executions: 0 }, options)
  related.limit = SHARE_OF_FAULTS * budget
  if (plan.operations.some(isUnrelated)) await related.tryOperations(plan.operations.filter(one => !isUnrelated(one)))
  const first = await shrink(related.plan, {
    ...options,
    budget: Math.ceil(SHARE_OF_FAULTS * budget),
    // The search for a way out of a local minimum is cheaper at the end, with little input.
    fewFaults: Infinity,
    keeps: element => !DISTURBANCES.includes(element.kind) || options.keeps?.(element) === true,
  })
  const failing = new FailingPlan({ ...first, executions: related.executions + first.executions }, options)
  failing.limit = SHARE_OF_REMOVAL * budget
  await removeGroups(failing)
  if (await failing.trySingleFault()) await removeGroups(failing)
  failing.limit = budget
  await shrinkValues(failing, input)
  const last = await shrink(failing.plan, { ...options, budget: budget - failing.executions })
  return {
    ...last,
    executions: failing.executions + last.executions,
    cutShort: last.cutShort || failing.isOver,
    removed: [...first.removed, ...last.removed],
  }
}

/** Delta debugging over records and entities. It begins at the end, because input after the fault seldom matters. */
export async function removeGroups(failing: FailingInput): Promise<void> {
  const groups = () => inputGroups(failing.operations)
  for (let size = groups().length; size > 1;) {
    size = Math.ceil(Math.min(size, groups().length) / 2)
    for (let end = groups().length; end > 0 && !failing.isOver; end -= size) {
      const chunk = groups().slice(Math.max(0, end - size), end)
      const removed = new Set<PlanOperation>(chunk.flat())
      if (chunk.length < groups().length)
        await failing.tryOperations(failing.operations.filter(one => !removed.has(one)))
    }
  }
}

class FailingPlan implements FailingInput {
  plan: Plan
  executions: number
  limit = 0
  private readonly options: ShrinkOptions

  constructor({ plan, executions }: Pick<Shrunk, 'plan' | 'executions'>, options: ShrinkOptions) {
    this.plan = plan
    this.executions = executions
    this.options = options
  }

  get operations(): readonly PlanOperation[] {
    return this.plan.operations
  }

  get isOver(): boolean {
    return this.executions >= this.limit || this.options.isInterrupted?.() === true
  }

  async tryOperations(operations: readonly PlanOperation[]): Promise<boolean> {
    const { plan } = this
    const removed = plan.operations.length - operations.length
    for (const faults of [plan.faults, ...earlier(plan.faults, removed)])
      if (await this.tryPlan({ ...plan, operations, faults })) return true
    return false
  }

  /** Once little input is left, one well-placed fault can often replace several. */
  async trySingleFault(): Promise<boolean> {
    const { plan } = this
    if (withoutHolds(plan.faults).length < 2) return false
    for (const fault of singleFaults(plan)) if (await this.tryPlan({ ...plan, faults: [fault] })) return true
    return false
  }

  private async tryPlan(candidate: Plan): Promise<boolean> {
    if (this.isOver) return false
    const isFailing = await this.options.fails(candidate)
    this.executions += 1 + (this.options.extraExecutions?.() ?? 0)
    if (!isFailing) return false
    this.plan = candidate
    this.options.progress?.(candidate.operations.length + candidate.faults.length, this.executions)
    return true
  }
}

/** Returns variants of the faults that trigger at earlier occurrences, to make up for the removed operations. */
function earlier(faults: readonly Fault[], removed: number): readonly (readonly Fault[])[] {
  const most = Math.max(1, ...faults.map(({ when }) => ('nth' in when ? when.nth : 1))) - 1
  // An operation may cause one occurrence, several, or none.
  const shifts = new Set([removed, 2 * removed, 1, most].map(shift => Math.min(shift, most)))
  if (removed === 0 || most === 0) return []
  return [...shifts]
    .slice(0, MAX_EARLIER)
    .map(shift =>
      faults.map(fault =>
        'nth' in fault.when ? { ...fault, when: { ...fault.when, nth: Math.max(1, fault.when.nth - shift) } } : fault,
      ),
    )
}
