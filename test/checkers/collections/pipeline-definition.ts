/**
 * The definition of the delivery semantics, as a search: a history is valid if some set of commits explains it. It
 * tries every set, so it only suits tiny histories. It shares no code with the checker.
 */
import type { Operation } from '../../../src/history/operation.ts'

export type Semantics = 'exactly-once' | 'at-least-once' | 'at-most-once'

interface Call {
  readonly f: string
  readonly id: string
  readonly outcome: string
  readonly start: number
  readonly end: number
  readonly result: unknown
}

/** What has become of an attempt: whether it has committed, and how many of its outputs the final read returns. */
interface Outcome {
  readonly isCommitted: boolean
  readonly shown: number
}

function callsOf(history: readonly Operation[]): Call[] {
  return history.flatMap(({ type, process, f, value }, start) => {
    if (type !== 'invoke') return []
    const end = history.find(other => other.index > start && other.process === process)
    const id = JSON.stringify(value)
    const outcome = end?.type ?? 'info'
    return [{ f, id, outcome, start, end: outcome === 'info' ? Infinity : end!.index, result: end?.value }]
  })
}

/** @param drained the pipeline had caught up before the final read, and that read is complete */
export function isExplained(history: readonly Operation[], semantics: Semantics, drained: boolean): boolean {
  const calls = callsOf(history)
  const reads = calls.filter(({ f, outcome }) => f === 'read-outputs' && outcome === 'ok')
  const read = reads.reduce((one, other) => (other.end > one.end ? other : one))
  const seen = (read.result as unknown[]).map(id => JSON.stringify(id))
  const hasAttempts = calls.some(({ f }) => f === 'output')
  const precedesRead = ({ outcome, end }: Call): boolean => outcome === 'ok' && end < read.start

  return [...seen, ...calls.map(({ id }) => id)].every(id => {
    const copies = seen.filter(one => one === id).length
    const writes = calls.filter(one => one.f === 'input' && one.id === id)
    // If no attempt is recorded, the pipeline may have made any.
    const attempts = hasAttempts
      ? calls.filter(one => one.f === 'output' && one.id === id)
      : Array<Call>(copies).fill({ f: 'output', id, outcome: 'info', start: -1, end: Infinity, result: null })
    // An attempt may have read an input from before the history.
    const mayExist = writes.length === 0 ? hasAttempts : writes.some(({ outcome }) => outcome !== 'fail')
    const isOwed = drained && semantics !== 'at-most-once' && [...writes, ...attempts].some(precedesRead)

    function outcomesOf({ outcome, start }: Call): Outcome[] {
      // A producer that retries without idempotence writes several outputs in one attempt.
      const most = start > read.end ? 0 : semantics === 'at-least-once' ? copies : 1
      const committed = Array.from({ length: most + 1 }, (_, shown) => ({ isCommitted: true, shown }))
      return [...(outcome === 'ok' ? [] : [{ isCommitted: false, shown: 0 }]), ...(outcome === 'fail' ? [] : committed)]
    }

    function search(chosen: readonly Outcome[]): boolean {
      const next = attempts[chosen.length]
      if (next !== undefined) return outcomesOf(next).some(outcome => search([...chosen, outcome]))
      const commits = chosen.filter(({ isCommitted }) => isCommitted).length
      const shown = chosen.reduce((sum, one) => sum + one.shown, 0)
      return (
        shown === copies &&
        (commits === 0 || mayExist) &&
        (commits <= 1 || semantics === 'at-least-once') &&
        (shown >= 1 || !isOwed)
      )
    }
    return search([])
  })
}
