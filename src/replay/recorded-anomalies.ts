/** What the run of a plan file showed when it was written, by the expectation in the file or the verdict beside it. */
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isListOf, isText } from '../base/value-checks.ts'
import type { PlanFile } from '../trial/input/plan-file.ts'
import { PLAN_FILE } from './failure-report.ts'

export interface RecordedAnomaly {
  readonly anomaly: string
  /** False for a known issue, and for what the configuration allows. */
  readonly isViolation: boolean
}

/** @returns undefined when nothing tells */
export function recordedAnomalies(path: string, expect: PlanFile['expect']): readonly RecordedAnomaly[] | undefined {
  if (expect !== undefined) return [...listed(expect?.anomalies, true), ...listed(expect?.known, false)]
  if (basename(path) !== PLAN_FILE) return undefined
  try {
    const { findings } = JSON.parse(readFileSync(join(dirname(path), 'verdict.json'), 'utf8')) as {
      readonly findings: readonly { readonly anomaly: string; readonly status: string }[]
    }
    return findings.map(({ anomaly, status }) => ({ anomaly, isViolation: status === 'bad' }))
  } catch {
    // The plan file was copied out of its run folder, and runs without it.
    return undefined
  }
}

const listed = (names: unknown, isViolation: boolean): RecordedAnomaly[] =>
  isListOf(isText)(names) ? (names as readonly string[]).map(anomaly => ({ anomaly, isViolation })) : []
