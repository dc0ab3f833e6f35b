/**
 * `trial diff A B`: runs two plans, says whether they differ, and prints the first event and the first client operation
 * that do.
 */
import type { Command } from 'commander'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import type { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import { differenceOf, firstDifferentEvent } from '../../simulator/trace/compare-traces.ts'
import { namesOf } from '../../../reports/trace/words/known-names.ts'
import { eventLine, valueText } from '../../../reports/trace/words/event-line.ts'
import { formatOperation } from '../../history/json-lines.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { takesRuns } from '../takes-runs.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { wholeNumber } from '../suggest.ts'
import { type NamedTrace, traceRuns } from '../traced-run.ts'
import { count } from '../../base/text/words.ts'

interface DiffFlags extends CommonFlags {
  readonly context: string
  readonly out: string
}

export function defineDiff(command: Command): void {
  takesRuns(command, 2)
    .option('--context <N>', 'events shown before the difference', '5')
    .option('--out <DIR>', 'where `latest` is looked for', DEFAULT_OUT)
    .addHelpText('after', '\nExit code 0: the runs are the same. 3: they differ.\n')
    .action((a: string, b: string, flags: DiffFlags) => runAction(flags, output => diff(a, b, flags, output)))
}

async function diff(a: string, b: string, flags: DiffFlags, output: CliOutput): Promise<ExitCode> {
  const context = wholeNumber('--context', flags.context, 0, 1_000)
  const [left, right] = (await traceRuns([a, b], flags, output)) as [NamedTrace, NamedTrace]
  const row = firstDifferentEvent(left.trace, right.trace)
  const isSame = row === undefined && left.result.digests.events === right.result.digests.events
  const verdicts = `a is ${left.result.verdict}, b is ${right.result.verdict}`
  output.line(isSame ? 'the runs are the same' : `the runs differ: ${verdicts}`)
  if (output.verbose) output.line(`a: ${digestsOf(left)}\nb: ${digestsOf(right)}`)
  if (isSame) return ExitCode.Valid
  if (row === undefined) {
    output.line('the traces are the same, but the checksums differ in a detail that the trace does not contain')
    return ExitCode.Determinism
  }
  output.line(`first different event: ${row}`)
  for (const line of differentLines(left.trace, right.trace, { row, context })) output.row(line)
  const index = firstDifferentOperation(left.result, right.result)
  if (index === undefined) output.line('clients saw the same')
  else {
    output.line(`first different operation of the histories: ${index}`)
    for (const [name, { history }] of [
      ['a', left.result],
      ['b', right.result],
    ] as const)
      output.row(`  ${name} ${history[index] === undefined ? '(ended)' : formatOperation(history[index])}`)
  }
  return ExitCode.Determinism
}

const digestsOf = ({ result: { verdict, digests }, trace }: NamedTrace): string =>
  `${verdict}, event checksum ${digests.events}, history checksum ${digests.history}, ${count(trace.length, 'event')}`

/** The events before the first difference, and then the first different event of each run. */
function differentLines(
  left: ColumnarTrace,
  right: ColumnarTrace,
  { row, context }: { readonly row: number; readonly context: number },
): string[] {
  // Without the results of the runs, faults have their planned lengths: how long they lasted belongs to later events.
  const leftNames = namesOf(left)
  const rightNames = namesOf(right)
  const lines: string[] = []
  for (let at = Math.max(0, row - context); at < row; at++) lines.push(`    ${eventLine(left.at(at), leftNames)}`)
  const a = row < left.length ? eventLine(left.at(row), leftNames) : '(ended)'
  const b = row < right.length ? eventLine(right.at(row), rightNames) : '(ended)'
  if (a !== b) return [...lines, `  a ${a}`, `  b ${b}`]
  // The words are the same, so the line also shows the field that differs.
  const { field, left: x, right: y } = differenceOf(left.at(row), right.at(row))!
  return [...lines, `  a ${a} (${field}: ${valueText(x)})`, `  b ${b} (${field}: ${valueText(y)})`]
}

function firstDifferentOperation(a: TrialResult, b: TrialResult): number | undefined {
  const length = Math.max(a.history.length, b.history.length)
  for (let i = 0; i < length; i++) {
    const x = a.history[i]
    const y = b.history[i]
    if (x === undefined || y === undefined || formatOperation(x) !== formatOperation(y)) return i
  }
  return undefined
}
