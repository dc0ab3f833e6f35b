/**
 * Measures the linearizability checker and Porcupine on the same histories, and prints a table of docs/benchmarks.md.
 * Both start in a new process for each run, and neither time includes parsing.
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
  ['cas-register/100-logs-many-timeouts', 'compare-and-set, 100 keys, 24 timeouts each, wrong reads', true],
]

/** The median of three runs. A run that reaches the limit is not repeated. */
function medianRun({ name, expect }: Case, checker: string, run: () => TimedVerdict): TimedVerdict {
  const runs: TimedVerdict[] = []
  while (runs.length < 3) {
    const answer = run()
    if (answer.verdict === 'unknown') return answer
    if (answer.verdict !== expect) throw new Error(`${name} is ${expect}, and ${checker} said ${answer.verdict}`)
    runs.push(answer)
  }
  return runs.toSorted((a, b) => a.cpuMs - b.cpuMs)[1]!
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
  console.log('| history | operations | verdict | Kafka Trial | Porcupine | ratio |\n|---|---|---|---|---|---|')
  try {
    for (const [name, text, independent = false] of ROWS) {
      const one = LINEARIZABILITY_CASES.find(each => each.name === name)!
      writeCase(one, path)
      const words = [program, '--measure', name, '--limit', String(limitSeconds), path]
      const ours = medianRun(
        one,
        'Kafka Trial',
        () => JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' })) as TimedVerdict,
      )
      const theirs = medianRun(
        one,
        'Porcupine',
        () => askPorcupine([[...one.history()]], independent, limitSeconds)[0]!,
      )
      const cells = [text, figure(one.operations, 7), one.expect, timeOf(ours), timeOf(theirs), ratioOf(ours, theirs)]
      console.log(`| ${cells.join(' | ')} |`)
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}
