/**
 * Turns a history with offsets that are committed in transactions into histories of plain registers. Its operations:
 *
 *   send-offset [key offset]          adds the offset to the transaction that the field `transaction` names
 *   commit-transaction [key offset]   commits that transaction; a transaction without this operation is aborted
 *   fetch with the field `stable`     a fetch that is refused while a transaction has an offset pending (KIP-447)
 *
 * Kafka orders commits by their records, and a transaction's offset becomes visible only with its marker, some time
 * after the transaction was acknowledged. That gives two guarantees, each a linearizable history:
 *
 * - For stable fetches, a committed transaction writes its offset during `send-offset`. So a plain commit that follows
 *   wins, even if the transaction ends later.
 * - For all fetches, a transaction writes its offset at most once, and not before `commit-transaction` is invoked.
 */
import type { History, Json, Operation, OperationType, Process } from '../../src/history/operation.ts'

export const TRANSACTION_FUNCTIONS: readonly string[] = ['send-offset', 'commit-transaction']

/** Replaces an invocation and its completion; undefined drops both. */
type Rewrite = (invocation: Operation, outcome: OperationType) => Partial<Operation> | undefined

/** The history itself if it has no transactions. */
export function registerHistories(history: History): readonly History[] {
  if (!history.some(({ f }) => f === 'send-offset')) return [history]
  const outcomes = outcomesOf(history)
  const sentAt = new Map<Json | undefined, number>()
  const committed = new Map<Json | undefined, OperationType>()
  for (const [{ f, time, transaction }, outcome] of outcomes)
    if (f === 'send-offset') sentAt.set(transaction, time)
    else if (f === 'commit-transaction' && outcome !== 'fail') committed.set(transaction, outcome)
  const written: Rewrite = ({ f, stable, transaction }, type) => {
    if (f !== 'send-offset') return f === 'commit' || stable === true ? { type } : undefined
    return committed.has(transaction) ? { f: 'commit', type: committed.get(transaction)! } : undefined
  }
  const visible: Rewrite = ({ f, transaction, time }, type) => {
    if (f !== 'commit-transaction') return f === 'send-offset' ? undefined : { type }
    // The retention of an offset counts from its record.
    return type === 'fail' ? undefined : { f: 'commit', type: 'info', time: sentAt.get(transaction) ?? time }
  }
  return [written, visible].map(rewrite => rewritten(history, outcomes, rewrite))
}

/** The type of each invocation's completion. */
function outcomesOf(history: History): ReadonlyMap<Operation, OperationType> {
  const outcomes = new Map<Operation, OperationType>()
  const open = new Map<Process, Operation>()
  for (const operation of history) {
    if (operation.process === 'nemesis') continue
    if (operation.type === 'invoke') open.set(operation.process, operation)
    outcomes.set(open.get(operation.process)!, operation.type === 'invoke' ? 'info' : operation.type)
  }
  return outcomes
}

function rewritten(history: History, outcomes: ReadonlyMap<Operation, OperationType>, rewrite: Rewrite): History {
  const open = new Map<Process, Partial<Operation> | undefined>()
  return history.flatMap((operation): Operation[] => {
    const { process, type, index } = operation
    if (process === 'nemesis') return [operation]
    if (type === 'invoke') {
      const change = rewrite(operation, outcomes.get(operation)!)
      // Every operation gets a process of its own, because a process ends with an unknown outcome.
      open.set(process, change === undefined ? undefined : { ...change, process: index })
    }
    const change = open.get(process)
    if (change === undefined) return []
    return [{ ...operation, ...change, ...(type === 'invoke' ? { type } : { time: operation.time }) } as Operation]
  })
}
