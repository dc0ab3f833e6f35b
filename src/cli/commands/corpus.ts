/**
 * `trial corpus`: manages the regression plans in `test/corpus`, each a `.trial.json` file with a note and the expected
 * verdict. Every test run executes them. If another build recorded the digests of a plan (hashes of its run), only its
 * verdict is compared.
 */
import { existsSync, readdirSync, renameSync } from 'node:fs'
import { basename, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Command } from 'commander'
import * as z from 'zod/mini'
import { isHidden } from '../../base/files/file-names.ts'
import { findMismatch, pathBelow, text } from '../../base/schema.ts'
import { readWithin } from '../../base/files/read-file.ts'
import { isFailing, type OutcomeCase } from '../../base/outcome.ts'
import { count } from '../../base/text/words.ts'
import type { Likeness } from '../../replay/compare-run.ts'
import { findTarget } from '../../campaign/replay/find-target.ts'
import { replay } from '../../campaign/replay/replay.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { compactJson } from '../../stored/run-folders/compact-json.ts'
import { DEFAULT_OUT, planFileOf, prepareOut, seedInName } from '../../replay/run-store/write-artifacts.ts'
import { reasonOf, writeWhole } from '../../base/files/write-file.ts'
import { TrialError } from '../../base/trial-error.ts'
import { runAttributed } from '../../trial/attribution/attribute-findings.ts'
import { parsePlanFile, readPlanFile } from '../../stored/plans/plan-file.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { takesRuns } from '../takes-runs.ts'
import { type CommonFlags, runAction, withCommonFlags } from '../command-context.ts'
import { loadWorkloads } from '../load-workloads.ts'
import { openRun } from '../named-run.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { openReporters, type ReporterFlags, withReporters } from '../reporters/reporter-option.ts'
import { isPin, pinnedBy } from '../../replay/replay-pin.ts'
import { withStoredSends } from '../../stored/plans/stored-sends.ts'

const DEFAULT_CORPUS = 'test/corpus'
const SUFFIX = '.trial.json'

interface CorpusFlags extends CommonFlags, ReporterFlags {
  readonly dir: string
  readonly out?: string
  readonly note?: string
  readonly name?: string
}

export function defineCorpus(corpus: Command): void {
  takesRuns(withCommonFlags(corpus.command('add <token|file|run>').description('add a plan with its current verdict')))
    .option('--dir <DIR>', 'folder of the corpus', DEFAULT_CORPUS)
    .option('--note <TEXT>', 'purpose of the regression test')
    .option('--name <NAME>', 'file name; default: workload and seed')
    .option('--out <DIR>', 'where `latest` is looked for', DEFAULT_OUT)
    .action((input: string, flags: CorpusFlags) => runAction(flags, output => add(input, flags, output)))
  withReporters(withCommonFlags(corpus.command('run [names...]').description('run the plans and compare verdicts')))
    .option('--dir <DIR>', 'folder of the corpus', DEFAULT_CORPUS)
    .action((names: string[], flags: CorpusFlags) => runAction(flags, output => runAll(names, flags, output)))
  withCommonFlags(corpus.command('prune').description('rename plans that can no longer be read'))
    .option('--dir <DIR>', 'folder of the corpus', DEFAULT_CORPUS)
    .action((flags: CorpusFlags) => runAction(flags, output => prune(flags, output)))
}

async function add(input: string, flags: CorpusFlags, output: CliOutput): Promise<ExitCode> {
  const { reproduction } = await openRun(input, flags, output)
  const { plan, workload, outdated } = reproduction
  const name = flags.name ?? `${plan.workload}-${seedInName(plan)}`
  if (!/^[\w.-]+$/.test(name))
    throw new TrialError('usage', `'${name}' cannot be a file name`, 'use letters, digits, dots and dashes')
  prepareOut(flags.dir)
  const path = join(flags.dir, `${name}${SUFFIX}`)
  const old = existsSync(path) ? readPlanFile(path) : undefined
  if (old !== undefined && !isDeepStrictEqual(old.plan, JSON.parse(JSON.stringify(withStoredSends(plan))))) {
    throw new TrialError('usage', `'${path}' already contains another plan`, 'choose another --name')
  }
  const result = await runAttributed(plan, workload, {})
  if (outdated !== undefined && result.verdict === 'valid')
    throw new TrialError('input', outdated.reason, 'add the token of a new trial')
  const note = flags.note ?? old?.note
  writeWhole(
    path,
    compactJson({
      ...(note === undefined ? {} : { note }),
      expect: expectationOf(result),
      ...planFileOf({ plan, result, ...(isPin(reproduction) && { pinned: pinnedBy(reproduction, result) }) }),
      checkpoints: undefined,
    }),
  )
  output.line(`added ${path}: ${describe(expectationOf(result))}`)
  return ExitCode.Valid
}

async function runAll(names: readonly string[], flags: CorpusFlags, output: CliOutput): Promise<ExitCode> {
  const { workloads } = await loadWorkloads(flags)
  const paths =
    names.length > 0
      ? names.map(name =>
          existsSync(name) ? name : join(flags.dir, name.endsWith(SUFFIX) ? name : `${name}${SUFFIX}`),
        )
      : corpusFiles(flags.dir)
  const reporters = openReporters(flags, output, paths)
  if (paths.length === 0) output.line(`no plans in '${flags.dir}'`)
  const switches = readSwitches({ failOnClusterBug: true })
  const settings = { workloads, out: DEFAULT_OUT, detail: 'verdict', switches } as const
  const cases: OutcomeCase[] = []
  const json: object[] = []
  for (const path of paths) {
    output.progress(`replaying plan ${cases.length + 1} of ${paths.length}`)
    const expected = expectationIn(path)
    const target = await findTarget({ source: path, workloads }, text => output.warn(text))
    const { result, likeness = 'same', divergence, versionNote } = await replay(target, settings, output)
    const name = basename(path, SUFFIX)
    const seen = expectationOf(result!)
    const isExpected = expected === undefined || describe(expected) === describe(seen)
    const ok = isExpected && divergence === undefined
    const comparison = LIKENESS_NOTES[likeness] + (divergence ?? '')
    const message = isExpected
      ? describe(seen) + comparison
      : [`${describe(seen)}, expected ${describe(expected)}${comparison}`, versionNote].filter(Boolean).join('; ')
    const command = trialCommand('replay', path, ...(flags.config === undefined ? [] : ['--config', flags.config]))
    if (!reporters.hasData && (!ok || output.verbose)) output.line(`${ok ? 'ok  ' : 'FAIL'} ${name}: ${message}`)
    if (!reporters.hasData && !ok) output.row(`  replay  ${command}`)
    if (ok) cases.push({ name, status: 'valid', message })
    else if (isExpected) cases.push({ name, status: 'unknown', message, command, exitCode: ExitCode.Determinism })
    else cases.push({ name, status: 'invalid', message, command })
    json.push({ name, ok, ...seen, digests: result!.digests })
  }
  const summary = `${count(cases.length, 'plan')}, ${cases.filter(isFailing).length} failed`
  if (!reporters.hasData && paths.length > 0) output.line(summary)
  return reporters.deliver({ summary, cases, json: () => json })
}

const LIKENESS_NOTES: Readonly<Record<Likeness, string>> = {
  same: '',
  'other-build': ' (other build)',
  'other-platform': ' (other platform or version of Node)',
  'other-librdkafka': ' (other version of librdkafka)',
  'other-code': ' (your code has changed)',
  diverged: '; ',
  unsteady: '; two runs of it differ: ',
}

async function prune(flags: CorpusFlags, output: CliOutput): Promise<ExitCode> {
  const { workloads } = await loadWorkloads(flags)
  for (const path of corpusFiles(flags.dir)) {
    try {
      const { plan } = parsePlanFile(readWithin('data-size', path), path)
      if (!workloads.some(({ name }) => name === plan.workload))
        output.line(
          `${path}: left as it is: workload '${plan.workload}' is not known here; give --config the file that ` +
            'defines it',
        )
    } catch (error) {
      // An error of the disk does not mean that the plan is bad.
      if (!(error instanceof TrialError)) output.line(`${path}: left as it is: ${reasonOf(error)}`)
      else output.line(`${path}: renamed to ${basename(moveAway(path))}: ${error.message}`)
    }
  }
  return ExitCode.Valid
}

/** Renames a file to an unused name. */
function moveAway(path: string): string {
  for (let attempt = 1; ; attempt++) {
    const other = `${path}.unreadable${attempt === 1 ? '' : `-${attempt}`}`
    if (existsSync(other)) continue
    renameSync(path, other)
    return other
  }
}

export function corpusFiles(dir: string): string[] {
  return existsSync(dir)
    ? readdirSync(dir)
        .filter(name => name.endsWith(SUFFIX) && !isHidden(name))
        .sort()
        .map(name => join(dir, name))
    : []
}

export interface Expectation {
  readonly verdict: string
  readonly anomalies: readonly string[]
  /** Anomalies that come from known issues of Kafka. */
  readonly known: readonly string[]
}

const expectationSchema = z.object({
  verdict: z.enum(['valid', 'invalid', 'unknown']),
  anomalies: z.optional(z.array(text)),
  known: z.optional(z.array(text)),
})

/** What a plan file expects. A missing list is empty. @throws TrialError('input') */
function expectationIn(path: string): Expectation | undefined {
  const { expect } = readPlanFile(path)
  if (expect === undefined) return undefined
  const wrong = findMismatch(expectationSchema, expect)
  if (wrong !== undefined)
    throw new TrialError(
      'input',
      `${pathBelow('expect', wrong.path)} in '${path}' must be ${wrong.expected}`,
      'correct it, or let `trial corpus add` write the current verdict',
    )
  const { verdict, anomalies = [], known = [] } = expect
  return { verdict, anomalies: anomalies.toSorted(), known: known.toSorted() }
}

export function expectationOf(result: TrialResult): Expectation {
  const named = (status: string): string[] =>
    [...new Set(result.findings.filter(finding => finding.status === status).map(({ anomaly }) => anomaly))].sort()
  return { verdict: result.verdict, anomalies: named('bad'), known: named('known') }
}

const describe = ({ verdict, anomalies, known }: Expectation): string =>
  `${verdict}${anomalies.length === 0 ? '' : ` (${anomalies.join(', ')})`}${known.length === 0 ? '' : ` with known ${known.join(', ')}`}`
