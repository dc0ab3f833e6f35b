/**
 * Builds the data for the HTML report of `trial check`: the findings, with steps that refer to operations. The
 * operations themselves are selected in `history-operations.ts`.
 */
import { findAnomaly } from '../../checkers/anomalies.ts'
import type { CheckResult, Finding, Verdict } from '../../checkers/contract.ts'

export interface HistoryReport {
  /** Name of the file. */
  readonly file: string
  readonly verdict: Verdict
  /** A phrase such as "model register" or "checker bank". */
  readonly checkedWith: string
  /** Number of operations of clients. */
  readonly operations: number
  /** This is set when topic dumps are checked. `operations` then counts records. */
  readonly unit?: 'record'
  /** What is unusual about the file, and what could not be checked. */
  readonly notes: readonly string[]
  /** All findings, with the violations first. */
  readonly findings: readonly Finding[]
  readonly counts: readonly AnomalyCount[]
  /** Consistency models that do not hold, the weakest first. */
  readonly ruledOut: readonly string[]
}

interface AnomalyCount {
  readonly anomaly: string
  readonly title: string
  readonly count: number
  readonly isBad: boolean
}

type Known = Pick<HistoryReport, 'file' | 'verdict' | 'checkedWith' | 'operations' | 'unit' | 'notes'>

export function historyReport(known: Known, results: readonly CheckResult[]): HistoryReport {
  const findings = results.flatMap(result => result.findings)
  const isBad = ({ status }: Finding): boolean => status === 'bad'
  return {
    ...known,
    findings: [...findings.filter(isBad), ...findings.filter(finding => !isBad(finding))],
    counts: results.flatMap(({ counts, bad, findings: own }) =>
      Object.entries(counts)
        .filter(([, count]) => count > 0)
        .map(([anomaly, count]) => ({
          anomaly,
          title: findAnomaly(anomaly)?.title ?? '',
          count,
          isBad: bad === undefined ? own.some(one => one.anomaly === anomaly && isBad(one)) : (bad[anomaly] ?? 0) > 0,
        })),
    ),
    ruledOut: results.flatMap(({ ruledOut }) => (ruledOut === undefined ? [] : [...ruledOut.not, ...ruledOut.alsoNot])),
  }
}
