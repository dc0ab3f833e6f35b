/** `trial replay TOKEN|SEED|FILE|RUN`: runs a plan once more, with full trace and report, and verifies its digests. */
import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { summaryMarkdown } from '../../../reports/text/terminal-digest.ts'
import { type Likeness, whereToLook } from '../../replay/compare-run.ts'
import { correctedRule } from '../../replay/corrected-rule.ts'
import type { TracedRun } from '../../replay/failure-report.ts'
import { replayPin } from '../../replay/replay-pin.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { findOrigin } from '../../run-store/find-seed.ts'
import { LATEST } from '../../run-store/stored-runs.ts'
import type { Reproduction } from '../../replay/reproduction.ts'
import { serviceOutput } from '../../replay/service-output.ts'
import { runWhatIf, WHAT_IF_BUDGET, type WhatIfBudget } from '../../replay/what-if.ts'
import { DEFAULT_OUT, planFileOf, prepareOut, prepareReport, toJson } from '../../run-store/write-artifacts.ts'
import { checkWritable, writeWhole } from '../../run-store/write-file.ts'
import { TrialError } from '../../base/trial-error.ts'
import { firstDifference } from '../../campaign/simulated-trial.ts'
import { lostTargets } from '../../trial/input/plan-problems.ts'
import type { PinCheck } from '../../trial/pins/check-pin.ts'
import { notesOf, noteTexts, warningsOn } from '../../trial/users/notes.ts'
import { placeCountsOf, placeLines } from '../../trial/users/place-counts.ts'
import { type TrialResult, whyUnknown } from '../../trial/trial-result.ts'
import { CHECKPOINT_EVERY } from '../../sim/digest.ts'
import type { KnownIssueId } from '../../config/known-issues/known-issues.ts'
import { takesRuns } from '../arrange-words.ts'
import { type ClusterBugFlags, clusterBugOption, decidingVerdict } from '../cluster-bug-option.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { knownIssueIds } from '../../campaign/request/generate-settings.ts'
import { type InspectFlags, inspecting, inspectOption, refuseInspectOfCommand } from '../inspect.ts'
import type { CliOutput } from '../output.ts'
import { loadWorkloads } from '../load-workloads.ts'
import { findRun, foldersOfRuns, type NamedRun, noteSimulated, reproductionOf } from '../named-run.ts'
import { checkSeedFlags, originOfFlags, type SeedFlags, withSeedFlags } from '../seed-flags.ts'
import { isExperimentToken, isToken } from '../../base/token-form.ts'
import { type ServiceFlags, typedService, withServiceFlags, wordsBehindDashes } from '../service-flags.ts'
import { addShortHelp, type ShortHelp } from '../short-help.ts'
import { isSwitchedOn } from '../../campaign/request/switches.ts'
import { showUntil, stepThrough } from '../step/look-at-run.ts'
import { virtualTime, wholeNumber } from '../suggest.ts'
import { count, timeSpan } from '../../base/words.ts'
import { printVerdict } from '../print-failure.ts'

interface ReplayFlags extends CommonFlags, ClusterBugFlags, ServiceFlags, SeedFlags, InspectFlags {
  readonly out: string
  readonly report: boolean
  readonly trace: string
  readonly exact?: boolean
  readonly write?: string
  readonly markdown?: boolean
  readonly until?: string
  readonly step?: boolean
  readonly whatIf?: string
}

const SHORT_HELP: ShortHelp = {
  options: [
    '--until',
    '--step',
    '--inspect-brk',
    ['--fix', 'correct known issues of Kafka, such as KAFKA-14359'],
    '--exact',
    '--write',
    '--workload',
    '--out',
    '--config',
  ],
  examples: ['latest', 'latest --until 2.4s', 'latest --inspect-brk'],
}

const EXIT_CODES = `
Exit code 1: the anomaly of the token or file occurs again. 2: no verdict, or a pinned fault cannot fire.
3: the run differs from the recorded run.
With --until or --step the exit code is 0, or 3.
`

export function defineReplay(command: Command): void {
  addShortHelp(command, SHORT_HELP, EXIT_CODES)
  withSeedFlags(withServiceFlags(takesRuns(command)))
    .allowExcessArguments(wordsBehindDashes().length > 0)
    .option('--out <DIR>', 'where reports go', DEFAULT_OUT)
    .option('--no-report', 'write no report')
    .option('--trace <KIND>', 'full or off: keep the trace beside the report', 'full')
    .option('--exact', 'run the plan only as written: do not move its faults when your code has changed')
    .option(
      '--what-if <N>',
      'runs without one fault or operation that the report compares, at most; default: 8, and fewer of long runs',
    )
    .option('--write <FILE>', 'write the plan with its digests as a .trial.json file')
    .addOption(clusterBugOption())
    .option('--markdown', 'print the verdict as Markdown')
    .option('--until <TIME>', 'show the cluster at a virtual time, such as 2.4s or 2400ms; writes no report')
    .option('--step', 'go from event to event and look at the cluster; h lists the commands; writes no report')
    .addOption(inspectOption())
    .action((input: string, flags: ReplayFlags) =>
      runAction(flags, async output => {
        // `--` may also stand before the name of the run.
        const words = wordsBehindDashes().slice(command.args.length > wordsBehindDashes().length ? 0 : 1)
        const all = { ...flags, ownService: await typedService(flags, words) }
        checkSeedFlags(command, flags)
        const named = await (flags.workload === undefined ? findRun : findGenerated)(input, all, output)
        const { source } = named
        const token = typeof source === 'string' ? source : (source.token ?? '')
        if (!isExperimentToken(token) || existsSync(token)) return replay(named, all, output)
        refuseInspectOfCommand(flags)
        return (await import('../replay-experiment.ts')).replayExperimentToken(
          token,
          { ...all, ...flagsOfSeed(named) },
          output,
        )
      }),
    )
}

async function findGenerated(seed: string, flags: ReplayFlags, output: CliOutput): Promise<NamedRun> {
  if (isToken(seed) || isExperimentToken(seed) || !/^[\w-]+$/.test(seed) || seed === LATEST)
    throw new TrialError('usage', '--workload is only for a seed', 'tokens, plan files and runs name their workload')
  const loaded = await loadWorkloads(flags)
  const origin = originOfFlags(seed, flags, loaded.workloads)
  return { ...loaded, source: findOrigin(origin, foldersOfRuns(flags.out, loaded.config), text => output.warn(text)) }
}

/** The real processes of a seed start as they did in its campaign. No command is ever taken from a seed log. */
function flagsOfSeed({ source, file, workloads }: NamedRun): Partial<ReplayFlags> {
  if (typeof source === 'string') return {}
  if (!workloads.some(({ name }) => name === source.workload))
    throw new TrialError('config', `no config file here defines the service '${source.workload}'`, source.command)
  return { ...(file !== undefined && { config: file }), ...(source.isolate === true && { isolate: true }) }
}

async function replay(named: NamedRun, flags: ReplayFlags, output: CliOutput): Promise<ExitCode> {
  // With --workload the plan is generated with its fixes.
  const fixes: readonly KnownIssueId[] = flags.workload === undefined ? knownIssueIds(flags.mend ?? []) : []
  const { config } = named
  const file = flags.write
  const isLook = flags.until !== undefined || flags.step === true
  const until = flags.until === undefined ? undefined : virtualTime('--until', flags.until)
  if (isLook && file !== undefined)
    throw new TrialError('usage', '--until and --step write no files', 'write the plan in a replay of its own')
  const runs = flags.whatIf === undefined ? undefined : wholeNumber('--what-if', flags.whatIf, 0, 10_000)
  if (runs !== undefined && (isLook || !flags.report))
    throw new TrialError(
      'usage',
      '--what-if is for the HTML report, which this replay does not write',
      `leave out ${isLook ? '--until and --step' : '--no-report'}`,
    )
  const reproduction = await reproductionOf(named, output)
  if (file !== undefined) checkWritable(file)
  if (flags.report && !isLook) prepareOut(flags.out)
  printPlanNotes(reproduction, output)
  const { isWitness, workload } = reproduction
  const isExact = isLook || flags.exact === true || flags.inspectBrk !== undefined
  const { run, likeness, pin } = await inspecting(flags, workload, output, () =>
    replayPin(reproduction, { home: homeOf(workload, named.file), fixes, isExact }),
  )
  if (flags.quiet !== true && flags.step !== true) for (const line of serviceOutput(run, until)) output.warn(line)
  const { result } = run
  const diverged = fixes.length === 0 && (await hasDiverged(reproduction, result, likeness, output))
  if (pin !== undefined) printPin(pin, output)
  if (isLook) {
    const { timeline } = run
    if (until !== undefined) showUntil(timeline, until, output)
    if (flags.step === true) await stepThrough(timeline, until, output)
    return diverged ? ExitCode.Determinism : ExitCode.Valid
  }
  printResult(run, output)
  const prepared = flags.report
    ? prepareReport(run, flags.out, { trace: flags.trace !== 'off', isReplay: true, isRenewed: runs !== undefined })
    : undefined
  const [path, model] = prepared === undefined ? [null, run.model] : [prepared.report, prepared.model]
  if (run.finding !== undefined && flags.markdown === true) output.line(summaryMarkdown(model))
  else if (run.finding !== undefined) printVerdict(model, path, output)
  const corrected = fixes.length === 0 ? await correctedRule(reproduction, result) : undefined
  if (corrected !== undefined) output.line(corrected)
  if (run.finding === undefined && flags.report) output.note(`report ${path}`)
  const isWitnessed = run.finding !== undefined && isWitness?.(run.finding.anomaly) === true
  if (isWitnessed && run.finding?.status === 'allowed')
    output.note('  The configuration allows this anomaly: the token shows what it does not guarantee.')
  if (file !== undefined) output.attempt(() => writeWhole(file, toJson(planFileOf(run))))
  if (prepared !== undefined) {
    const whatIf = prepared.isKept ? undefined : await runWhatIf(run, reproduction.workload, budgetOf(runs))
    output.attempt(() => prepared.write(whatIf))
  }
  const deciding = decidingVerdict(result, isSwitchedOn('failOnClusterBug', flags.failOnClusterBug, config), output)
  const verdict =
    deciding === 'invalid' || isWitnessed
      ? ExitCode.Invalid
      : deciding === 'unknown'
        ? ExitCode.Unknown
        : ExitCode.Valid
  // When the run differs from the recorded run, that matters more than its verdict.
  return diverged ? ExitCode.Determinism : verdict
}

function printPlanNotes(reproduction: Reproduction, output: CliOutput): void {
  noteSimulated(reproduction, output)
  if (reproduction.isGenerated === true)
    output.note('the trial is generated from its seed and not shrunk; it is the same only with the same version')
  for (const { index, host } of lostTargets(reproduction.plan))
    output.note(`plan.faults[${index}] aims at ${host}, which this plan does not have, so it does nothing`)
}

function printPin({ warnings, runs, failed, unknownReason }: PinCheck, output: CliOutput): void {
  for (const sentence of warnings) output.warn(`pin: ${sentence}`)
  if (runs > 0 && failed === undefined && unknownReason === undefined)
    output.note(`pin: ${count(runs, 'run')} with its faults at other points did not show the failure either`)
}

function printResult(run: TracedRun, output: CliOutput): void {
  const { plan, result } = run
  output.note(
    `${plan.workload}, seed ${plan.seed}: ${result.verdict}; event digest ${result.digests.events}, history digest ` +
      `${result.digests.history}, ${count(result.digests.eventCount, 'event')}, ` +
      `${timeSpan(result.virtualUs / 1000)} of virtual time`,
  )
  const reason = result.verdict === 'unknown' ? whyUnknown(result) : undefined
  if (reason !== undefined) output.note(`  ${reason}`)
  const sideEffects = placeCountsOf(result.results)
  if (sideEffects !== undefined) for (const line of placeLines(sideEffects)) output.note(`  ${line}`)
  // A failure has them in its verdict.
  const notes = run.finding === undefined ? notesOf(result.results) : []
  for (const text of noteTexts(notes)) output.note(`  note: ${text}`)
  for (const line of warningsOn(plan.workload, notes)) output.line(output.style('yellow', line))
  for (const finding of result.findings.filter(({ status }) => status !== 'bad').slice(0, 8))
    output.note(
      `  ${finding.status}: ${finding.anomaly}: ${finding.title}` +
        (finding.known === undefined ? '' : ` (${finding.known.link})`),
    )
}

/** A number that the user gives is not cut short for long runs. */
const budgetOf = (runs: number | undefined): WhatIfBudget =>
  runs === undefined ? WHAT_IF_BUDGET : { runs, events: Number.POSITIVE_INFINITY }

/**
 * Prints how the run compares with the recorded run. Returns true if the plan is not deterministic: the same build gave
 * other digests than before, or two runs of the same code differ.
 */
async function hasDiverged(
  expected: Reproduction,
  result: TrialResult,
  likeness: Likeness,
  output: CliOutput,
): Promise<boolean> {
  const { digests, checkpoints } = result
  for (const difference of expected.workload.differences?.(expected.plan.operations) ?? []) output.line(difference)
  switch (likeness) {
    case 'same':
      return false
    case 'other-build':
      output.line(
        `other build: event digests are not comparable; the history ${expected.matchesHistory(digests) ? 'is the same' : 'differs'}`,
      )
      return false
    case 'other-code':
      output.note(
        'your code has changed since this was recorded, so digests are not comparable; two runs of it were the same',
      )
      return false
    case 'unsteady':
      output.line(`two runs of the same plan differ: ${await whereToLook(expected.plan, expected.workload)}`)
      return true
    case 'diverged': {
      output.line(`the run differs: event digest ${digests.events}, expected ${expected.expectedEvents ?? 'another'}`)
      if (expected.checkpoints === undefined) return true
      const index = firstDifference(expected.checkpoints, checkpoints)
      output.line(
        `first divergent checkpoint: ${index}, after event ${index * CHECKPOINT_EVERY}; \`trial diff\` names the event` +
          ' when both runs are at hand',
      )
      return true
    }
  }
}
