/** The cycle of transactions that an isolation checker has found, for its picture. */
import type { Finding } from '../../checkers/contract.ts'
import type { CycleEdge } from '../../checkers/evidence/of-histories.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import { valueText } from '../page/value-text.ts'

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
  /** The name of the client, if the history comes from a trial. */
  readonly client?: string | undefined
  /** The history index of its invocation, or null if that was not recorded. */
  readonly operation: number | null
  readonly text: string
}

const MAX_TRANSACTIONS = 12

/** Returns null if the finding is not about a cycle. */
export function cycleOf(finding: Finding): ReportedCycle | null {
  const { transactions: named, steps } = evidenceOf(finding)
  // Other anomalies name their transactions by index, and have no steps.
  const transactions = [named ?? []].flat().filter(one => typeof one === 'object')
  if (!Array.isArray(steps) || transactions.length < 2) return null
  const drawn = transactions.slice(0, MAX_TRANSACTIONS)
  const names = new Set(drawn.map(({ name }) => name))
  return {
    anomaly: finding.anomaly,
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
