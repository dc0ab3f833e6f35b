/**
 * `trial shrink TOKEN|FILE|RUN`: reduces a failing plan to fewer faults, operations, nodes and partitions, and prints a
 * new token.
 */
import type { Command } from 'commander'
import { labelled } from '../../../reports/host-labels.ts'
import { traceRun } from '../../replay/failure-report.ts'
import { findRegressionPoint } from '../../replay/regression-point.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { runWhatIf } from '../../replay/what-if.ts'
import { DEFAULT_OUT, planFileOf, prepareOut, prepareReport, toJson } from '../../replay/run-store/write-artifacts.ts'
import { checkWritable, writeWhole } from '../../base/files/write-file.ts'
import { backendOf } from '../../backend/backend.ts'
import { TrialError } from '../../base/trial-error.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../plan/generate-options.ts'
import { boundsOf, followViolations, violationsOf } from '../../trial/follow/follow-violation.ts'
import { shrinkWithConditions } from '../../trial/shrink-conditions.ts'
import type { FailedTrial, ShrunkFailure } from '../../trial/shrink-failure.ts'
import { takesRuns } from '../takes-runs.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { openRun } from '../named-run.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { replayedFailure } from '../../campaign/replay/failing-trial.ts'
import { checkFlags } from '../given-flags.ts'
import { findRunOfTest, runInTest, unusedInTest } from '../replay/run-in-test.ts'
import { wholeNumber } from '../suggest.ts'
import { count } from '../../base/text/words.ts'
import { printVerdict } from '../print-failure.ts'

interface ShrinkFlags extends CommonFlags {
  readonly out: string
  readonly shrinkBudget: string
  readonly write?: string
  readonly anomaly?: string
  readonly follow?: boolean
}

export function defineShrink(command: Command): void {
  takesRuns(command)
    .option('--shrink-budget <N>', 'executions at most', '1000')
    .option('--anomaly <ID>', 'the anomaly to keep; default: the one that was reported, or the first that fails')
    .option('--follow', 'if only monitors fail: look for a plan that fails for clients, and shrink that')
    .option('--out <DIR>', 'where the report goes', DEFAULT_OUT)
    .option('--write <FILE>', 'write the shrunk plan as a .trial.json file')
    .action((input: string, flags: ShrinkFlags) =>
      runAction(flags, output => shrinkPlan(input, flags, command, output)),
    )
}

/** A follow-up that fails for clients, or else the trial itself. Plans do not keep `--faults`, so all are allowed. */
async function followed(trial: FailedTrial, output: CliOutput): Promise<FailedTrial> {
  const violations = violationsOf(trial.result)
  const { failed, executions } = await followViolations(trial, violations, {
    bounds: boundsOf(DEFAULT_GENERATE_OPTIONS),
  })
  if (failed === undefined)
    output.note(
      violations.length === 0
        ? 'nothing to follow: this plan does not fail by monitors alone'
        : `no client saw harm in ${count(executions, 'follow-up')}, so the failure of the monitor is shrunk`,
    )
  return failed ?? trial
}

function summaryOf({ before, after, executions, cutShort }: ShrunkFailure): string {
  const changes = (['operations', 'faults', 'servers', 'partitions'] as const)
    .filter(part => after[part] !== before[part])
    .map(part => `${part} from ${before[part]} to ${after[part]}`)
  const outcome = changes.length === 0 ? 'the plan has kept its size' : `reduced ${changes.join(', ')}`
  const advice = cutShort ? '; cut short, so try a larger --shrink-budget' : ''
  return `${count(executions, 'execution')}: ${outcome}${advice}`
}

async function shrinkPlan(input: string, flags: ShrinkFlags, command: Command, output: CliOutput): Promise<ExitCode> {
  const shrinkBudget = wholeNumber('--shrink-budget', flags.shrinkBudget, 1, 1_000_000)
  const ofTest = await findRunOfTest(input, flags)
  if (ofTest !== undefined) {
    checkFlags(command, output, [unusedInTest(command, ['--shrink-budget'])])
    return runInTest(ofTest, { shrinkBudget }, output)
  }
  const { reproduction, file: configFile } = await openRun(input, flags, output)
  const { plan, workload } = reproduction
  if (backendOf(plan).hasRealClients)
    throw new TrialError(
      'usage',
      'a recording of real clients cannot be shrunk: they would have sent other requests',
      '`trial why` shows the events that led to the failure',
    )
  const file = flags.write
  if (file !== undefined) checkWritable(file)
  const found = await replayedFailure(reproduction, flags.anomaly)
  if (found === undefined) {
    output.line(
      flags.anomaly === undefined
        ? 'nothing fails here, so there is nothing to shrink'
        : `this plan does not show ${flags.anomaly}`,
    )
    return ExitCode.Valid
  }
  prepareOut(flags.out)
  let left = ''
  const failure = await shrinkWithConditions(flags.follow === true ? await followed(found, output) : found, {
    shrinkBudget,
    onProgress: kept => {
      left = `, ${count(kept, 'element')} left`
    },
    onExecution: executions =>
      output.progress(`shrinking ${Math.min(executions, shrinkBudget)}/${shrinkBudget}${left}`),
  })
  const run = await traceRun(
    { ...failure, expected: failure.result.digests, home: homeOf(workload, configFile) },
    workload,
  )
  const { report, model, isKept, write } = prepareReport(run, flags.out, { trace: true })
  printVerdict(model, report, output)
  // `without`: the result of the trial without this element. If it passes, the failure needs the element.
  for (const { text, without } of output.verbose ? labelled(model.story.remaining, model.hostLabels) : [])
    output.note(`  ${without === 'passes' ? 'needed' : without}: ${text}`)
  output.note()
  output.note(summaryOf(failure))
  if (file !== undefined) output.attempt(() => writeWhole(file, toJson(planFileOf(run))))
  const whatIf = isKept ? undefined : await runWhatIf(run, workload)
  const point = isKept ? undefined : await findRegressionPoint(run, workload)
  // A terminal has shown only the id of the run, which names nothing without its folder.
  if (!output.attempt(() => write(whatIf, point)) && output.columns !== undefined) output.row(model.reproduce.command)
  return found.finding.status === 'bad' ? ExitCode.Invalid : ExitCode.Valid
}
