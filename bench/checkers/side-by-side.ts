/**
 * Measures the linearizability checker and Porcupine on Porcupine's own histories, and prints a table of their times.
 * Each checks a history several times in a new process: first cold, and at last warm. No time includes parsing.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { programFile } from '../../src/base/package-folder.ts'
import { sumOf } from '../detect/processor-time.ts'
import { figure, printTable } from '../figures.ts'
import { writeCase } from './measure-case.ts'
import { porcupineHistories, type PorcupineHistory } from './porcupine-histories.ts'
import { askPorcupine, porcupineFolder, type TimedVerdict } from './porcupine.ts'

const CHECKS = 10
/** The last checks of a process count as warm. */
const WARM_CHECKS = 5

/** Milliseconds of processor time. */
type Times = Readonly<Record<'cold' | 'warm', number>>

interface Compared extends PorcupineHistory {
  readonly ours: Times
  readonly theirs: Times
}

const median = (all: readonly TimedVerdict[]): number =>
  all.map(({ cpuMs }) => cpuMs).toSorted((a, b) => a - b)[all.length >> 1]!

function timesOf({ name, expect }: PorcupineHistory, checker: string, processes: (readonly TimedVerdict[])[]): Times {
  const other = processes.flat().find(({ verdict }) => verdict !== expect)
  if (other !== undefined) throw new Error(`${name} is ${expect}, and ${checker} said ${other.verdict}`)
  return {
    cold: median(processes.map(checks => checks[0]!)),
    warm: median(processes.flatMap(checks => checks.slice(-WARM_CHECKS))),
  }
}

function compare(one: PorcupineHistory, path: string, repeats: number, limitSeconds: number): Compared {
  const { name, options } = one.kind
  writeCase(one, path)
  const program = fileURLToPath(programFile('bench/checkers/main.js'))
  const words = [program, '--measure', name, '--checks', String(CHECKS), '--limit', String(limitSeconds), path]
  const histories = Array.from({ length: CHECKS }, one.history)
  const turns = Array.from({ length: repeats }, () => ({
    ours: execFileSync(process.execPath, words, { encoding: 'utf8' })
      .trim()
      .split('\n')
      .map(line => JSON.parse(line) as TimedVerdict),
    theirs: askPorcupine(histories, options.independent === true, limitSeconds),
  }))
  return {
    ...one,
    ours: timesOf(
      one,
      'Kafka Trial',
      turns.map(({ ours }) => ours),
    ),
    theirs: timesOf(
      one,
      'Porcupine',
      turns.map(({ theirs }) => theirs),
    ),
  }
}

function rowsOf(title: string, all: readonly Compared[]): string[][] {
  return (['cold', 'warm'] as const).map(state => {
    const ours = all.map(one => one.ours[state])
    const theirs = all.map(one => one.theirs[state])
    return [
      title,
      state,
      ...[ours, theirs].map(times => `${figure(sumOf(times))} (${figure(Math.max(...times))})`),
      figure(sumOf(theirs) / sumOf(ours)),
      `${theirs.filter((time, at) => time < ours[at]!).length} of ${all.length}`,
    ]
  })
}

export function printSideBySide(repeats: number, limitSeconds: number): void {
  const folder = mkdtempSync(join(tmpdir(), 'bench-porcupine-'))
  const path = join(folder, 'history.jsonl')
  try {
    const all = porcupineHistories(porcupineFolder()).map(one => compare(one, path, repeats, limitSeconds))
    const logs = all.filter(({ kind }) => kind.name === 'etcd')
    printTable([
      ['histories', 'process', 'Kafka Trial, ms (longest)', 'Porcupine, ms (longest)', 'ratio', 'Porcupine is faster'],
      ...rowsOf('etcd', logs),
      ...all.filter(one => !logs.includes(one)).flatMap(one => rowsOf(one.name, [one])),
    ])
  } finally {
    rmSync(folder, { recursive: true })
  }
}
