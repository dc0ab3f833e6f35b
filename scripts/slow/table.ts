/** Reads and writes the committed table with the cost and the last results of each slow check. */
import type { Cost } from '../../test/setup/processor-time.ts'

export const TABLE = '.ci/slow-checks.tsv'

/** A commit may be rebased, or missing in a shallow clone, so only the time says how long a check has waited. */
export interface Run {
  readonly commit: string
  /** When the command began, in UTC, such as `2025-01-31T03:00Z`. */
  readonly time: string
}

export interface Row {
  /** Of its last pass. */
  readonly cost?: Cost | undefined
  readonly passed?: Run | undefined
  /** Its last failure, unless it has passed since. */
  readonly failed?: Run | undefined
}

export type Table = ReadonlyMap<string, Row>

export type Result = { readonly hasPassed: true; readonly cost: Cost } | { readonly hasPassed: false }

const HEADER = 'check\tprocessor seconds\twall seconds\tpassed\tfailed'
const RUN = String.raw`(\w+) (\d{4}-\d\d-\d\dT\d\d:\d\dZ)`
const LINE = new RegExp(String.raw`^(\S+)\t(?:(\d+\.\d)\t(\d+\.\d)|-\t-)\t(?:${RUN}|never)\t(?:${RUN}|-)$`)

const runOf = (commit?: string, time?: string): Run | undefined =>
  commit === undefined || time === undefined ? undefined : { commit, time }

export function parseTable(text: string): Table {
  const lines = text.trimEnd().split(/\r?\n/).slice(1)
  const names = new Set<string>()
  return new Map(
    lines.map((line, index) => {
      const [, name, processor, wall, ...runs] = LINE.exec(line) ?? []
      if (name === undefined) throw new Error(`line ${index + 2} of ${TABLE} is not a row of the table`)
      if (names.has(name)) throw new Error(`line ${index + 2} of ${TABLE} repeats the row of ${name}`)
      names.add(name)
      const cost = wall === undefined ? undefined : { processorSeconds: Number(processor), wallSeconds: Number(wall) }
      return [name, { cost, passed: runOf(runs[0], runs[1]), failed: runOf(runs[2], runs[3]) }]
    }),
  )
}

export const formatRun = (run: Run | undefined): string | undefined => run && `${run.commit} ${run.time}`

/** Has a row for each of `names`, and for nothing else. */
export function formatTable(table: Table, names: readonly string[]): string {
  const lines = names.toSorted().map(name => {
    const { cost, passed, failed } = table.get(name) ?? {}
    const seconds = [cost?.processorSeconds, cost?.wallSeconds].map(each => each?.toFixed(1) ?? '-')
    return [name, ...seconds, formatRun(passed) ?? 'never', formatRun(failed) ?? '-'].join('\t')
  })
  return `${[HEADER, ...lines].join('\n')}\n`
}

/** @param run undefined if there are uncommitted changes; only the cost is then recorded */
export function withResult(row: Row, result: Result, run: Run | undefined): Row {
  // A check may fail at its first step, so a failure says nothing about the cost.
  if (!result.hasPassed) return { ...row, failed: run ?? row.failed }
  return run === undefined ? { ...row, cost: result.cost } : { cost: result.cost, passed: run }
}
