/** Runs a replay for `trial replay` or `trial client TOKEN`, shows it, and writes the files that flags ask for. */
import { ExitCode } from '../../base/exit-code.ts'
import { knownIssueIds } from '../../replay/generate-settings.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import type { Reproduction } from '../../replay/reproduction.ts'
import type { ReplayTarget } from '../../campaign/replay/find-target.ts'
import { replay } from '../../campaign/replay/replay.ts'
import { type ReplaySettings, writesReport } from '../../campaign/replay/replayed.ts'
import { serviceOutput, shortServiceOutput } from '../../replay/service-output.ts'
import { planFileOf, prepareOut, toJson } from '../../replay/run-store/write-artifacts.ts'
import { checkWritable, writeWhole } from '../../base/files/write-file.ts'
import { lostTargets } from '../../stored/plans/plan-problems.ts'
import type { CommonFlags } from '../command-context.ts'
import { type InspectFlags, inspecting } from '../inspect.ts'
import { onInterrupt } from '../interrupt.ts'
import type { LoadedConfig } from '../load-workloads.ts'
import { noteSimulated } from '../named-run.ts'
import type { CliOutput } from '../output.ts'
import { openReporters, type ReporterFlags } from '../reporters/reporter-option.ts'
import { showUntil, stepThrough } from '../step/look-at-run.ts'
import { virtualTime, wholeNumber } from '../suggest.ts'
import { outcomeOfReplay, printComparison, printReplay } from './print-replay.ts'
import { recommendCampaign } from './recommend-campaign.ts'
import type { Switches } from '../../config/switches.ts'

type Programs = NonNullable<ReplaySettings['programs']>

export interface ReplayFlags extends CommonFlags, Switches, InspectFlags, ReporterFlags, Programs {
  readonly out: string
  readonly report?: boolean
  readonly trace?: string
  readonly fix?: readonly string[]
  readonly exact?: boolean
  readonly write?: string
  readonly until?: string
  readonly step?: boolean
  readonly whatIf?: string
}

/** True if the user wants to see the cluster instead of a verdict. */
export const isLook = ({ until, step }: ReplayFlags): boolean => until !== undefined || step === true

export async function showReplay(
  target: ReplayTarget,
  loaded: LoadedConfig,
  flags: ReplayFlags,
  output: CliOutput,
): Promise<ExitCode> {
  const settings = settingsOf(flags, loaded)
  if (target.kind === 'plan') return showPlan(target.reproduction, settings, flags, output)
  const reporters = openReporters(flags, output, [loaded.file])
  const interrupt = onInterrupt(output, 'interrupted: stopping the processes')
  const replayed = await replay(target, { ...settings, signal: interrupt.signal }, output).finally(interrupt.done)
  printReplay(replayed, output)
  recommendCampaign(target, replayed, settings, flags, output)
  return reporters.deliver(outcomeOfReplay(replayed), interrupt.code)
}

async function showPlan(
  reproduction: Reproduction,
  settings: ReplaySettings,
  flags: ReplayFlags,
  output: CliOutput,
): Promise<ExitCode> {
  const until = flags.until === undefined ? undefined : virtualTime('--until', flags.until)
  const file = flags.write
  const reporters = openReporters(isLook(flags) ? {} : flags, output, [reproduction.file, settings.configFile, file])
  if (file !== undefined) checkWritable(file)
  if (writesReport(settings)) prepareOut(flags.out)
  noteSimulated(reproduction, output)
  const replayed = await inspecting(flags, reproduction.workload, output, () =>
    replay({ kind: 'plan', reproduction }, settings, output),
  )
  const { run } = replayed
  if (run === undefined) {
    printReplay(replayed, output)
    return reporters.deliver(outcomeOfReplay(replayed))
  }
  const hasPassed = replayed.verdict === 'valid' && replayed.failures.length === 0 && replayed.divergence === undefined
  const showsLog = !hasPassed || output.verbose || until !== undefined || flags.inspectBrk !== undefined
  if (showsLog && flags.quiet !== true && flags.step !== true)
    for (const line of (output.verbose ? serviceOutput : shortServiceOutput)(run, until)) output.warn(line)
  // If the run differs from the recorded run, that matters more than its verdict.
  const hasDiverged = replayed.divergence !== undefined
  if (!isLook(flags) && !hasDiverged) printReplay(replayed, output)
  if (settings.fixes?.length === 0) printComparison(reproduction, replayed, output)
  if (reproduction.isGenerated === true)
    output.note('the trial is generated from its seed and not shrunk; it is the same only with the same version')
  for (const { index, host } of lostTargets(reproduction.plan))
    output.note(`plan.faults[${index}] aims at ${host}, which this plan does not have, so it does nothing`)
  if (until !== undefined) showUntil(run.timeline, until, output)
  if (flags.step === true) await stepThrough(run.timeline, until, output)
  if (isLook(flags)) return hasDiverged ? ExitCode.Determinism : ExitCode.Valid
  if (hasDiverged) printReplay(replayed, output)
  recommendCampaign({ kind: 'plan', reproduction }, replayed, settings, flags, output)
  if (file !== undefined) output.attempt(() => writeWhole(file, toJson(planFileOf(run))))
  await replayed.pendingReport?.write()
  return reporters.deliver(outcomeOfReplay(replayed))
}

function settingsOf(flags: ReplayFlags, { workloads, config, file }: LoadedConfig): ReplaySettings {
  return {
    ...flags,
    workloads,
    configFile: file,
    programs: flags,
    detail: flags.report === false || isLook(flags) ? 'story' : flags.trace === 'off' ? 'report' : 'report and trace',
    whatIfRuns: flags.whatIf === undefined ? undefined : wholeNumber('--what-if', flags.whatIf, 0, 10_000),
    fixes: knownIssueIds(flags.fix ?? []),
    isExact: isLook(flags) || flags.exact === true || flags.inspectBrk !== undefined,
    switches: readSwitches(flags, config),
  }
}
