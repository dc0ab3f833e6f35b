/**
 * Whether the built-in workloads have written anything. Their checkers find no anomaly in a cluster that refuses every
 * write. Faults may prevent all writes of one trial, so only a whole campaign is unknown for this reason.
 */
import type { Json, Operation } from '../../history/operation.ts'

/** The mark of a trial of a built-in workload without an acknowledged write. */
export const NO_WRITE = 'no-write-acknowledged'

/** With acks=0 no broker responds, so a record that was read counts instead. */
export function hasAcknowledgedWrite(history: Iterable<Operation>): boolean {
  let usesAcks0 = false
  let isRead = false
  for (const operation of history) {
    usesAcks0 ||= operation.error === 'acks=0'
    isRead ||= hasRead(operation)
    if (isAcknowledgedWrite(operation) || (usesAcks0 && isRead)) return true
  }
  return false
}

function isAcknowledgedWrite(operation: Operation): boolean {
  const { type, f, value } = operation
  // The workload `offsets` writes `[key, offset]`. The commit of a group member only says what that member has read.
  const isOffset = f === 'commit-transaction' || (f === 'commit' && Array.isArray(value))
  return type === 'ok' && (isOffset || microOperations(operation, 'send').length > 0)
}

function hasRead(operation: Operation): boolean {
  return microOperations(operation, 'poll').some(([, records]) => Object.values(records ?? {}).flat().length > 0)
}

function microOperations({ value }: Operation, name: string): readonly (readonly Json[])[] {
  return Array.isArray(value) ? value.filter(micro => Array.isArray(micro) && micro[0] === name) : []
}
