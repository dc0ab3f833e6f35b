/**
 * Measures the linearizability checker and Porcupine in turns, and prints a table of their processor times. Each checks
 * a history in a new process. No time includes parsing.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { programFile } from '../../src/base/package-folder.ts'
import { sumOf } from '../detect/processor-time.ts'
import { figure, printTable } from '../figures.ts'
import { HARD_SHAPES, hardHistory } from './hard-histories.ts'
import { HISTORY_KINDS, isHistoryKind, optionsOf } from './history-kinds.ts'
import { writeCase } from './measure-case.ts'
import { type NamedHistory, porcupineHistories, readHistory } from './porcupine-histories.ts'
import { askPorcupine, porcupineFolder, type TimedVerdict } from './porcupine.ts'

const CHECKS = 10
/** The last checks of a process count as warm. */
const WARM_CHECKS = 5

export interface Comparison {
  readonly limitSeconds: number
  /** Whether the models that stand for a user's have their hints. */
  readonly hints: boolean
}

/** The checks of one process each. */
type Processes = readonly (readonly TimedVerdict[])[]

function askOurs(one: NamedHistory, checks: number, { limitSeconds, hints }: Comparison, ...more: string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'bench-porcupine-'))
  const path = join(folder, 'history.jsonl')
  try {
    writeCase(one, path)
    const program = fileURLToPath(programFile('bench/checkers/main.js'))
    const words = ['--measure', one.kind, '--checks', String(checks), '--limit', String(limitSeconds), ...more]
    return execFileSync(process.execPath, [program, ...words, ...(hints ? [] : ['--no-hints']), path], {
      encoding: 'utf8',
    })
      .trim()
      .split('\n')
      .map(line => JSON.parse(line) as TimedVerdict)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

function askTheirs({ kind, history }: NamedHistory, checks: number, { limitSeconds }: Comparison) {
  return askPorcupine(kind, Array(checks).fill(history()), optionsOf(kind).independent === true, limitSeconds)
}

const median = (all: readonly TimedVerdict[]): number =>
  all.map(({ cpuMs }) => cpuMs).toSorted((a, b) => a - b)[all.length >> 1]!

function timesOf({ name, expect }: NamedHistory, checker: string, processes: Processes) {
  const other = processes.flat().find(({ verdict }) => verdict !== expect)
  if (other !== undefined) throw new Error(`${name} is ${expect}, and ${checker} said ${other.verdict}`)
  return {
    cold: median(processes.map(checks => checks[0]!)),
    warm: median(processes.flatMap(checks => checks.slice(-WARM_CHECKS))),
  }
}

function compare(one: NamedHistory, repeats: number, comparison: Comparison) {
  const turns = Array.from({ length: repeats }, () => ({
    ours: askOurs(one, CHECKS, comparison),
    theirs: askTheirs(one, CHECKS, comparison),
    explained: askOurs(one, CHECKS, comparison, '--explain'),
  }))
  const of = (side: keyof (typeof turns)[number]): Processes => turns.map(turn => turn[side])
  return {
    kind: one.kind,
    ours: timesOf(one, 'Kafka Trial', of('ours')),
    theirs: timesOf(one, 'Porcupine', of('theirs')),
    explained: timesOf(one, 'Kafka Trial', of('explained')),
  }
}

function rowsOf(title: string, all: readonly ReturnType<typeof compare>[]): string[][] {
  return (['cold', 'warm'] as const).map(state => {
    const [ours, explained, theirs] = (['ours', 'explained', 'theirs'] as const).map(side =>
      sumOf(all.map(one => one[side][state])),
    )
    return [
      `${all.length} ${title}`,
      state,
      ...[ours!, explained!, theirs!, ours! / theirs!].map(value => figure(value)),
      String(all.filter(one => one.theirs[state] < one.ours[state]).length),
    ]
  })
}

/** For Porcupine's own histories: the first check of a process, which is cold, and the sixth to tenth, which are warm. */
export function printSideBySide(repeats: number, comparison: Comparison): void {
  const all = porcupineHistories(porcupineFolder()).map(one => compare(one, repeats, comparison))
  const ofKind = (kind: NamedHistory['kind']) => all.filter(one => one.kind === kind)
  printTable([
    ['histories', 'process', 'verdict, ms', 'with explanation', 'Porcupine', 'ratio', 'Porcupine is faster on'],
    ...rowsOf('logs of etcd', ofKind('cas')),
    ...rowsOf('key-value', ofKind('text')),
  ])
}

function namedHistory(name: string, history: NamedHistory['history']): NamedHistory {
  const [, kind = '', expect] = /^([a-z]+)(?:-.*?)??(?:-(valid|invalid))?(?:\.[^-]*)?$/.exec(name) ?? []
  if (!isHistoryKind(kind))
    throw new Error(`the name ${name} must begin with a kind and a dash: ${Object.keys(HISTORY_KINDS).join(', ')}`)
  return { name, kind, expect: expect as NamedHistory['expect'], history }
}

export const hardHistories = (): NamedHistory[] =>
  [...HARD_SHAPES].map(([name, shape]) => namedHistory(name, () => hardHistory(shape)))

/** A file is named like `queue-wide-valid.jsonl`: its kind, any words, and its verdict if that is known. */
export const historiesIn = (folder: string): NamedHistory[] =>
  readdirSync(folder)
    .sort()
    .map(name => namedHistory(name, () => readHistory(join(folder, name))))

/** One cold check by each side. Returns false if two verdicts contradict each other, or one the expected verdict. */
export function printVerdicts(histories: readonly NamedHistory[], comparison: Comparison): boolean {
  // A verdict that comes between two looks at the clock may be too late.
  const inTime = (one: TimedVerdict): TimedVerdict =>
    one.cpuMs > 1000 * comparison.limitSeconds ? { ...one, verdict: 'unknown' } : one
  const rows = histories.map(one => {
    const answers = [askOurs(one, 1, comparison)[0]!, askTheirs(one, 1, comparison)[0]!]
    const verdicts = [one.expect, ...answers.map(({ verdict }) => verdict)]
    const isContradicted = verdicts.includes('valid') && verdicts.includes('invalid')
    return { name: one.name, answers: answers.map(inTime), isContradicted }
  })
  const undecided = (side: number): number => rows.filter(({ answers }) => answers[side]!.verdict === 'unknown').length
  printTable([
    ['history', 'Kafka Trial', 'ms', 'Porcupine', 'ms'],
    ...rows.map(({ name, answers }) => [name, ...answers.flatMap(({ verdict, cpuMs }) => [verdict, figure(cpuMs)])]),
    [`of ${rows.length}, no verdict after ${comparison.limitSeconds} s`, `${undecided(0)}`, '', `${undecided(1)}`, ''],
  ])
  const contradicted = rows.filter(({ isContradicted }) => isContradicted)
  for (const { name } of contradicted)
    console.error(`error: the verdicts for ${name} contradict each other or its name`)
  return contradicted.length === 0
}
