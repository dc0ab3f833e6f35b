/** The cycle of transactions that an isolation checker has found, for its picture. */
import type { Finding } from '../../checkers/contract.ts'
import type { Json } from '../../src/history/operation.ts'
import { valueText } from '../page/value-text.ts'

interface CycleEdge {
  readonly from: string
  readonly to: string
  /** ww, wr, rw, process or realtime. */
  readonly type: string
  readonly because: string
}

export interface ReportedCycle {
  readonly anomaly: string
  readonly transactions: readonly CycleTransaction[]
  readonly edges: readonly CycleEdge[]
  /** Number of transactions that are left out of the picture. */
  readonly omitted: number
}

interface CycleTransaction {
  readonly name: string
  readonly process: string
  /** Index of its invocation; null: not recorded. */
  readonly operation: number | null
  readonly text: string
}

const MAX_TRANSACTIONS = 12

interface CycleEvidence {
  readonly transactions: readonly {
    readonly name: string
    readonly process: Json
    readonly invoked: Json
    readonly value: Json
  }[]
  readonly steps: readonly CycleEdge[]
}

/** Null for a finding about anything else. */
export function cycleOf({ anomaly, evidence }: Finding): ReportedCycle | null {
  const cycle = evidence as unknown as Partial<CycleEvidence> | null
  if (!Array.isArray(cycle?.transactions) || !Array.isArray(cycle.steps) || cycle.transactions.length < 2) return null
  const { transactions, steps } = cycle as CycleEvidence
  const drawn = transactions.slice(0, MAX_TRANSACTIONS)
  const names = new Set(drawn.map(({ name }) => name))
  return {
    anomaly,
    omitted: transactions.length - drawn.length,
    transactions: drawn.map(({ name, process, invoked, value }) => ({
      name,
      process: String(process),
      operation: typeof invoked === 'number' ? invoked : null,
      text: valueText(value),
    })),
    edges: steps
      .filter(({ from, to }) => names.has(from) || names.has(to))
      .map(({ from, to, type, because }) => ({ from, to, type, because })),
  }
}
