/**
 * `npm run bench:checkers`: prints JSON with a row for each case. Each case is read and checked in several new
 * processes (three by default; the median counts), from a file that another process wrote.
 *
 *   --only TEXT      cases with TEXT in their name
 *   --repeats N      number of new processes for each case
 *   --list           names only
 *   --porcupine      cold and warm times beside Porcupine instead, for its own histories; needs Go
 *   --hard           verdicts beside Porcupine instead, for 54 generated histories
 *   --folder DIR     the same for the files in DIR, with names such as queue-wide-valid.jsonl
 *   --no-hints       with these three: the models that stand for a user's have no hints
 *
 * Exits with 1 if a verdict is not the expected one. A missed performance aim is shown, but is no failure, because
 * machines differ.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import type { Case } from './case.ts'
import { isHistoryKind, optionsOf } from './history-kinds.ts'
import { ISOLATION_CASES } from './isolation-cases.ts'
import { LINEARIZABILITY_CASES } from './linearizability-cases.ts'
import { type Measured, measureCase, writeCase } from './measure-case.ts'
import { hardHistories, historiesIn, printSideBySide, printVerdicts } from './side-by-side.ts'
import { timedChecks } from './timed-checks.ts'

const CASES: readonly Case[] = [...LINEARIZABILITY_CASES, ...ISOLATION_CASES]

interface Row {
  readonly name: string
  readonly operations: number
  readonly medianMs: number
  readonly cpuMs: number
  readonly parseMs: number
  readonly peakMemoryMB: number
  readonly verdict: string
  readonly detail?: Measured['detail']
  readonly aim?: Case['aim']
  readonly missed?: readonly string[]
}

const round = (value: number): number => Number(value.toFixed(value < 10 ? 2 : 1))
const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!

function inOwnProcess(...words: readonly string[]): string {
  return execFileSync(process.execPath, [fileURLToPath(import.meta.url), ...words], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: 1 << 26,
  })
}

function rowOf(one: Case, repeats: number): Row {
  const folder = mkdtempSync(join(tmpdir(), 'bench-checkers-'))
  try {
    const path = join(folder, 'history.jsonl')
    inOwnProcess('--write', one.name, path)
    const runs = Array.from(
      { length: repeats },
      () => JSON.parse(inOwnProcess('--measure', one.name, path)) as Measured,
    )
    const [first] = runs
    const medianMs = median(runs.map(run => run.checkMs))
    const parseMs = median(runs.map(run => run.parseMs))
    const peakMemoryMB = median(runs.map(run => run.peakMemoryMB))
    const { aim } = one
    const missed = [
      ...(aim?.medianMs !== undefined && medianMs > aim.medianMs ? ['medianMs'] : []),
      ...(aim?.endToEndMs !== undefined && medianMs + parseMs > aim.endToEndMs ? ['endToEndMs'] : []),
      ...(aim?.peakMemoryMB !== undefined && peakMemoryMB > aim.peakMemoryMB ? ['peakMemoryMB'] : []),
    ]
    return {
      name: one.name,
      operations: one.operations,
      medianMs: round(medianMs),
      cpuMs: round(median(runs.map(run => run.cpuMs))),
      parseMs: round(parseMs),
      peakMemoryMB,
      verdict: first!.verdict,
      ...(first!.detail === undefined ? {} : { detail: first!.detail }),
      ...(aim === undefined ? {} : { aim }),
      ...(missed.length === 0 ? {} : { missed }),
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** For each series: the time at each size, and the factor between adjacent sizes. */
function growthOf(cases: readonly Case[], rows: readonly Row[]): { [series: string]: unknown } {
  const growth: { [series: string]: unknown } = {}
  for (const name of new Set(cases.flatMap(({ series }) => series?.name ?? []))) {
    const points = cases.flatMap((one, i) =>
      one.series?.name === name ? [{ at: one.series.at, medianMs: rows[i]!.medianMs }] : [],
    )
    const by = cases.find(({ series }) => series?.name === name)!.series!.by
    growth[name] = {
      by,
      points,
      factors: points.slice(1).map(({ medianMs }, i) => round(medianMs / points[i]!.medianMs)),
    }
  }
  return growth
}

function caseNamed(name: string): Case {
  const found = CASES.find(one => one.name === name)
  if (found === undefined) throw new Error(`there is no case ${name}`)
  return found
}

interface Flags {
  readonly only?: string
  readonly repeats: string
  readonly list?: boolean
  readonly porcupine?: boolean
  readonly hard?: boolean
  readonly folder?: string
  readonly hints: boolean
  readonly explain?: boolean
  readonly write?: string
  readonly measure?: string
  readonly checks: number
  readonly limit?: number
}

const command = new Command('bench:checkers')
  .description('what it costs to check a history')
  .argument('[file]')
  .option('--only <TEXT>', 'cases whose names have this')
  .option('--repeats <N>', 'processes a case', '3')
  .option('--list', 'names of the cases')
  .option('--porcupine', 'cold and warm times beside Porcupine, for its own histories')
  .option('--hard', 'verdicts beside Porcupine, for generated histories')
  .option('--folder <DIR>', 'verdicts beside Porcupine, for files with names such as queue-wide-valid.jsonl')
  .option('--no-hints', "beside Porcupine: users' models have no hints")
  .option('--write <CASE>', 'write its history to the file')
  .option('--measure <CASE>', 'check the file as this case, or as a history of this kind')
  .option('--explain', 'with --measure and a kind: also build the witness or the counterexamples')
  .option('--checks <N>', 'with --measure and a kind: checks in this process, each with a line of output', Number, 1)
  .option(
    '--limit <SECONDS>',
    'with --measure, or beside Porcupine: processor time for a check of linearizability',
    Number,
  )
  .parse()
const flags = command.opts<Flags>()
const positionals = command.args

if (flags.write !== undefined) writeCase(caseNamed(flags.write), positionals[0]!)
else if (flags.measure !== undefined) {
  const { measure, hints, checks, limit = Infinity, explain = false } = flags
  const measured = isHistoryKind(measure)
    ? await timedChecks(positionals[0]!, optionsOf(measure, hints), { checks, limitSeconds: limit, explain })
    : [measureCase(caseNamed(measure), positionals[0]!, flags.limit)]
  for (const one of measured) console.log(JSON.stringify(one))
} else if (flags.porcupine === true)
  printSideBySide(Number(flags.repeats), { limitSeconds: flags.limit ?? 10, hints: flags.hints })
else if (flags.hard === true || flags.folder !== undefined) {
  const histories = flags.folder === undefined ? hardHistories() : historiesIn(flags.folder)
  if (!printVerdicts(histories, { limitSeconds: flags.limit ?? 1.5, hints: flags.hints })) process.exitCode = 1
} else if (flags.list === true) for (const { name } of CASES) console.log(name)
else {
  const cases = CASES.filter(({ name }) => name.includes(flags.only ?? ''))
  const rows: Row[] = []
  console.log('{"cases":[')
  for (const [i, one] of cases.entries()) {
    const row = rowOf(one, Number(flags.repeats))
    rows.push(row)
    console.log(`${JSON.stringify(row)}${i + 1 < cases.length ? ',' : ''}`)
    if (row.verdict !== one.expect) {
      console.error(`error: ${one.name} is ${one.expect}, and the checker said ${row.verdict}`)
      process.exitCode = 1
    }
  }
  console.log('],"growth":{')
  console.log(
    Object.entries(growthOf(cases, rows))
      .map(([name, growth]) => `${JSON.stringify(name)}:${JSON.stringify(growth)}`)
      .join(',\n'),
  )
  console.log('}}')
}
