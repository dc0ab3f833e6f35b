/** The values that a user's arbitraries have generated, as a plan stores them with its records and requests. */
import type { Shrinkable } from '../base/shrinkable.ts'
import type { PlanOperation } from './workload.ts'

export interface StoredInput {
  /** The generated parts of the record or request, as JSON. A replay sends these, whatever the arbitraries are now. */
  readonly data: string
  /** Generates the value again, together with the context that the shrinkers of fast-check need. */
  readonly seed: number
  /** The index of the candidate that each step of shrinking has chosen, like `path` in fast-check. */
  readonly path?: readonly number[]
  /** Present if the operation is a step of an entity. */
  readonly entity?: StoredEntity
}

export interface StoredEntity {
  /** The name of its definition. */
  readonly name: string
  /** The id of its first step before any shrinking. Later steps have the following ids. */
  readonly firstId: number
  readonly key: string
}

export type SendOperation = Extract<PlanOperation, { f: 'send' }>
export type InputOperation = Extract<PlanOperation, { f: 'send' | 'request' }>

/** The position of a send's feed in the `feeds` of its service. */
export const feedIndexOf = ({ feedIndex = 0 }: Pick<SendOperation, 'feedIndex'>): number => feedIndex

/** The fields of a send to this feed. They also replace those of another feed. */
export const toFeed = (feedIndex: number): Pick<SendOperation, 'size' | 'feedIndex'> => ({
  size: 0,
  feedIndex: feedIndex === 0 ? undefined : feedIndex,
})

/** The part of a user's workload that knows the contents of records and requests. */
export interface WorkloadInput {
  /** Stores generated values in the operations that need them. @throws TrialError('config') */
  generate(operations: readonly PlanOperation[], seed: number): readonly PlanOperation[]
  /** Generates one of the groups of `inputGroups` again, as it was before any shrinking. */
  regenerate(group: readonly InputOperation[]): Shrinkable<readonly InputOperation[]>
  /** One line of a counterexample. */
  describe(operation: InputOperation): string
  /** The key that the record is sent with, which a feed may compute. */
  keyOf?(operation: SendOperation): unknown
  /** The last lines of a counterexample: the final operations, which are not in the plan. */
  readonly finalLines?: readonly string[]
}

export const isInputOperation = (operation: PlanOperation): operation is InputOperation =>
  operation.f === 'send' || operation.f === 'request'

export const isModuleOperation = (
  operation: PlanOperation,
): operation is Extract<PlanOperation, { f: 'request' }> & { readonly isOfModule: true } =>
  operation.f === 'request' && operation.isOfModule === true

/** The input that the trial's own producers and callers send. A module performs its operations itself. */
export const isSentInput = (operation: PlanOperation): operation is InputOperation =>
  isInputOperation(operation) && !isModuleOperation(operation)

export const storedInputOf = (operation: PlanOperation): StoredInput | undefined =>
  isInputOperation(operation) ? operation.input : undefined

export const hasStoredInput = (operations: readonly PlanOperation[]): boolean => operations.some(storedInputOf)

export const isEntityStep = (operation: PlanOperation): boolean => storedInputOf(operation)?.entity !== undefined

export const isSingleSend = (operation: PlanOperation): operation is SendOperation =>
  operation.f === 'send' && !isEntityStep(operation)

/** The records and requests of a plan. The steps of an entity form one group, and every other operation is its own. */
export function inputGroups(operations: readonly PlanOperation[]): readonly (readonly InputOperation[])[] {
  const groups = new Map<number, InputOperation[]>()
  for (const operation of operations.filter(isInputOperation)) {
    const id = operation.input?.entity?.firstId ?? operation.id
    groups.set(id, [...(groups.get(id) ?? []), operation])
  }
  return [...groups.values()]
}
