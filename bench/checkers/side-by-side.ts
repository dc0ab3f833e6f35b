/**
 * Measures the linearizability checker and Porcupine on the same histories, and prints a table of their times.
 * Each checks a history several times in a new process: first cold, and at last warm. No time includes parsing.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { programFile } from '../../src/base/package-folder.ts'
import type { Case } from './case.ts'
import { LINEARIZABILITY_CASES } from './linearizability-cases.ts'
import { writeCase } from './measure-case.ts'
import { askPorcupine, type TimedVerdict } from './porcupine.ts'

const ROWS: readonly (readonly [name: string, text: string, independent?: true])[] = [
  ['unique-register/1000-operations', 'distinct writes, 10 clients'],
  ['unique-register/10000-operations', 'distinct writes, 10 clients'],
  ['unique-register/20-indeterminate-stale', 'distinct writes, 50 clients, 20 timeouts, a stale read'],
  ['small-register/5-clients', 'five repeated values, 5 clients'],
  ['small-register/20-clients', 'five repeated values, 20 clients'],
  ['cas-register/100-operations', 'compare-and-set, 10 clients'],
  ['cas-register/10000-operations', 'compare-and-set, 10 clients'],
  ['cas-register/20-timeouts', 'compare-and-set, 5 clients, 20 timeouts'],
  ['cas-register/140-timeouts', 'compare-and-set, 5 clients, 140 timeouts'],
  ['cas-register/500-timeouts', 'compare-and-set, 5 clients, 500 timeouts'],
  ['cas-register/50-values', 'compare-and-set, 50 values, 5 clients, 200 timeouts'],
  ['cas-register/100-logs-many-timeouts', 'compare-and-set, 100 keys, 24 timeouts each, wrong reads', true],
]

const PROCESSES = 3
const CHECKS = 10
/** The last checks of a process count as warm. */
const WARM_CHECKS = 5

interface Times {
  readonly cold: TimedVerdict
  readonly warm: TimedVerdict
}

const median = (all: readonly TimedVerdict[]): TimedVerdict =>
  all.toSorted((a, b) => a.cpuMs - b.cpuMs)[all.length >> 1]!

/** `inNewProcess` returns the result of each check. The measurement ends at the first check that reaches the limit. */
function timesOf({ name, expect }: Case, checker: string, inNewProcess: () => readonly TimedVerdict[]): Times {
  const cold: TimedVerdict[] = []
  const warm: TimedVerdict[] = []
  while (cold.length < PROCESSES) {
    const checks = inNewProcess()
    const other = checks.find(({ verdict }) => verdict !== expect)
    if (other?.verdict === 'unknown') return { cold: checks[0]!, warm: other }
    if (other !== undefined) throw new Error(`${name} is ${expect}, and ${checker} said ${other.verdict}`)
    cold.push(checks[0]!)
    warm.push(...checks.slice(-WARM_CHECKS))
  }
  return { cold: median(cold), warm: median(warm) }
}

/** Writes a number as the manual does, with two significant digits unless more are asked for. */
export const figure = (value: number, digits = 2): string =>
  value.toLocaleString('en', { maximumSignificantDigits: digits }).replaceAll(',', ' ')

const timeOf = ({ verdict, cpuMs }: TimedVerdict): string =>
  verdict === 'unknown' ? `no verdict after ${figure(cpuMs / 1000)} s` : `${figure(cpuMs)} ms`

function ratioOf(ours: TimedVerdict, theirs: TimedVerdict): string {
  const ratio = figure(theirs.cpuMs / ours.cpuMs)
  if (ours.verdict === 'unknown') return theirs.verdict === 'unknown' ? 'none' : `less than ${ratio}`
  return theirs.verdict === 'unknown' ? `more than ${ratio}` : ratio
}

export function printSideBySide(limitSeconds: number): void {
  const folder = mkdtempSync(join(tmpdir(), 'bench-porcupine-'))
  const path = join(folder, 'history.jsonl')
  const program = fileURLToPath(programFile('bench/checkers/main.js'))
  const columns = ['cold', 'warm'].flatMap(state => [`Kafka Trial, ${state}`, `Porcupine, ${state}`, 'ratio'])
  console.log(`| history | operations | verdict | ${columns.join(' | ')} |\n${'|---'.repeat(3 + columns.length)}|`)
  try {
    for (const [name, text, independent = false] of ROWS) {
      const one = LINEARIZABILITY_CASES.find(each => each.name === name)!
      writeCase(one, path)
      const words = [program, '--measure', name, '--checks', String(CHECKS), '--limit', String(limitSeconds), path]
      const ours = timesOf(one, 'Kafka Trial', () =>
        execFileSync(process.execPath, words, { encoding: 'utf8' })
          .trim()
          .split('\n')
          .map(line => JSON.parse(line) as TimedVerdict),
      )
      const histories = Array.from({ length: CHECKS }, () => [...one.history()])
      const theirs = timesOf(one, 'Porcupine', () => askPorcupine(histories, independent, limitSeconds))
      const times = (['cold', 'warm'] as const).flatMap(state => [
        timeOf(ours[state]),
        timeOf(theirs[state]),
        ratioOf(ours[state], theirs[state]),
      ])
      const cells = [text, figure(one.operations, 7), one.expect, ...times]
      console.log(`| ${cells.join(' | ')} |`)
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}
