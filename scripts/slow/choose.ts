/** Decides which slow checks run, and in which order. */
import { createHash } from 'node:crypto'
import type { Check } from './checks.ts'
import type { Table } from './table.ts'

/** The processor seconds of the sample that `.ci/run` takes. */
const SAMPLE_SECONDS = 300

/** Most scripts use one processor, or wait for real servers. More of them would need too much memory. */
const SCRIPTS_AT_ONCE = 3

export const isTest = ({ script }: Check): boolean => script === undefined

function sortedBy(checks: readonly Check[], keyOf: (check: Check) => string): Check[] {
  const keys = new Map(checks.map(check => [check, keyOf(check)]))
  return checks.toSorted((a, b) => Number(keys.get(a)! > keys.get(b)!) - Number(keys.get(a)! < keys.get(b)!))
}

/**
 * Those that nobody has tried come first. Then come those that have failed, so that the next run is not green without
 * them, and then the oldest passes. Among equals, test files stand together, so that they share a run of Vitest, and
 * the slowest starts first, so that it does not run alone at the end.
 */
export function inTurn(checks: readonly Check[], table: Table): Check[] {
  const secondsOf = ({ name }: Check): number => table.get(name)?.cost?.wallSeconds ?? 0
  const slowestFirst = checks.toSorted((a, b) => secondsOf(b) - secondsOf(a))
  return sortedBy(slowestFirst, check => {
    const { passed, failed } = table.get(check.name) ?? {}
    return [failed === undefined ? (passed?.time ?? '0') : '1', isTest(check) ? 0 : 1].join(' ')
  })
}

/** A name is that of a check, or a folder of tests. */
export const hasName = (check: Check, name: string): boolean =>
  check.name === name || check.name.startsWith(name.replace(/\/?$/, '/'))

/**
 * Takes the next step from the head of the queue: one script, or test files that share a run of Vitest. A check whose
 * recorded time does not fit is passed over. One without a recorded time fits as long as any time is left.
 */
export function nextStep(
  queue: readonly Check[],
  table: Table,
  { secondsLeft, workers }: { readonly secondsLeft: number; readonly workers: number },
): Check[] {
  const step: Check[] = []
  if (secondsLeft <= 0) return step
  let workerSeconds = secondsLeft * workers
  for (const check of queue) {
    const seconds = table.get(check.name)?.cost?.wallSeconds ?? 0
    if (seconds > Math.min(secondsLeft, workerSeconds)) continue
    if (!isTest(check)) return step.length === 0 ? [check] : step
    step.push(check)
    workerSeconds -= seconds
  }
  return step
}

/** Test files use all workers, so they wait for the scripts that are running, as the end of the command does. */
export function mustWait(step: readonly Check[], runningScripts: number, workers: number): boolean {
  return runningScripts >= (step.every(isTest) ? 1 : Math.min(workers, SCRIPTS_AT_ONCE))
}

/** Test files that need only Node. The choice depends on the seed and the recorded costs, and on no clock. */
export function sample(checks: readonly Check[], table: Table, seed: string): Check[] {
  const candidates = checks.filter(check => isTest(check) && check.needs.length === 0)
  let left = SAMPLE_SECONDS
  return sortedBy(candidates, ({ name }) => createHash('sha256').update(`${seed} ${name}`).digest('hex')).filter(
    ({ name }) => {
      const seconds = table.get(name)?.cost?.processorSeconds
      if (seconds === undefined || seconds > left) return false
      left -= seconds
      return true
    },
  )
}
