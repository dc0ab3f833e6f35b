/** Runs the experiments of a service that has a `command`, and sums them up as one trial. */
import type { Workload } from '../../../../workloads/contract.ts'
import { causeCodeOf } from '../../../run-store/report-failure.ts'
import { trialCommand } from '../../../replay/shell-command.ts'
import { masked } from '../../../secrets/secrets.ts'
import { limitsMet, secretsInData } from '../recording-warnings.ts'
import type { ProcessRun } from '../run-processes.ts'
import { runSweep } from '../run-sweep.ts'
import type { SweepOptions, SweepResult } from '../sweep-options.ts'
import { hasStalled } from '../stalled-run.ts'
import { commandOf } from '../../../service/workload/command-workload.ts'
import { EXPERIMENT_STATE } from '../../../service/workload/experiment-state.ts'
import { reasonOf } from '../../../trial/same-failure.ts'
import type { ShrunkFailure } from '../../../trial/shrink-failure.ts'
import { mergeTrialNotes, NOTE_LEVELS } from '../../../trial/users/notes.ts'
import { addPlaceCounts } from '../../../trial/users/place-counts.ts'
import { type TrialSummary, summaryOf } from '../../trial-summary.ts'
import type { CampaignOutput } from '../../../campaign/core/output.ts'
import { recorded, reportConfirmed, reportStall, type SweepReports } from './sweep-reports.ts'
import { SweepThreads } from './sweep-threads.ts'

export interface CommandRun
  extends Omit<SweepOptions, 'note' | 'warn' | 'onExperiment' | 'helpers' | 'causeOf'>, SweepReports {
  readonly failsOnClusterBug: boolean
  /** The number of runs at a time, at most. Absent: one. */
  readonly jobs?: number
  /** Gets the result of the failing run, or else of the last run. */
  readonly onResult?: (result: ProcessRun['result']) => void
}

const SHOWN_LINES = 15

/** @throws TrialError */
export async function runCommand(
  workload: Workload,
  run: CommandRun,
  output: CampaignOutput,
): Promise<Omit<TrialSummary, 'index'>> {
  const began = performance.now()
  const { name } = workload
  const warn = (sentence: string): void => output.warn(`warning: ${name}: ${masked(sentence)}`)
  const threads = new SweepThreads(name, run.configFile, run.jobs ?? 1)
  const swept = await runSweep(workload, {
    ...run,
    helpers: threads.runners,
    causeOf: ({ plan, result }, finding) => causeCodeOf(recorded({ plan, result, finding, workload }), workload, {}),
    warn,
    note: sentence => output.note(`${name}: ${masked(sentence)}`),
    onExperiment: text => output.progress(`${name}: ${text}`, true),
  }).finally(() => threads.close())
  const { verdict, reason, sweep, runs, failures } = swept
  if (verdict === 'unknown' && run.signal?.aborted !== true) explainUnknown(workload, swept, output)
  const deciding = failures[0]?.run ?? runs.at(-1)
  if (deciding !== undefined) run.onResult?.(deciding.result)
  swept.warnings.forEach(warn)
  const bug = failures.length === 0 ? clusterBugOf(runs, workload) : undefined
  const reports = []
  for (const failure of failures) reports.push(await reportConfirmed(failure, workload, run, output))
  const stalled = failures.some(one => one.finding.anomaly === 'no-progress') ? undefined : runs.find(hasStalled)
  const stall = stalled && (await reportStall(stalled, workload, run, output))
  const stored = run.writesReports ? [...failures.map(one => one.run), stalled, bug] : []
  new Set(runs.flatMap(({ plan }) => limitsMet(plan))).forEach(warn)
  new Set(stored.flatMap(one => (one ? secretsInData(one.plan, commandOf(workload)!) : []))).forEach(warn)
  const [first, ...others] = reports
  const furtherFailures = others.map(({ failure, reported }) => ({
    ...reported,
    reason: reasonOf(name, failure.finding, reported.causes?.[0]?.code),
    isRepeated: false,
  }))
  return {
    ...sumOf(swept),
    seed: run.seed,
    workload: name,
    verdict: bug !== undefined && run.failsOnClusterBug ? 'invalid' : verdict,
    wallMs: performance.now() - began,
    pass: { ...sweep, ...(stall && { stall: stall.fields }) },
    ...(reason !== undefined && { reason: [reason, ...(stall?.lines ?? [])].join('\n') }),
    ...(bug && (run.failsOnClusterBug ? { failure: bug } : { clusterBug: bug })),
    ...first,
    ...(furtherFailures.length > 0 && { furtherFailures }),
  }
}

function explainUnknown(workload: Workload, { runs, sweep }: SweepResult, output: CampaignOutput): void {
  const last = runs.findLast(({ result }) => result.verdict !== 'valid')
  for (const line of last?.output.slice(-SHOWN_LINES) ?? []) output.note(`  | ${line}`)
  const hasFed = last !== undefined && EXPERIMENT_STATE.in(last.outside).stored.size > 0
  if (!hasFed || sweep.tried.length > 0 || commandOf(workload)!.definition.feeds.some(({ value }) => value)) return
  output.note(
    `hint: its records were {"id":1000001,"key":"k0"}; give what it expects, as in --value '{"orderId": {id}}', ` +
      `or let ${trialCommand('init')} find that. Files, logs and servers outside the trial are not seen`,
  )
}

function sumOf({ runs, otherResults }: SweepResult) {
  const all = [...otherResults, ...runs.map(({ result }) => result)].map(result => summaryOf(result, 0))
  const added = (counts: readonly (Readonly<Record<string, number>> | undefined)[]) => {
    const sums: Record<string, number> = {}
    for (const [name, times] of counts.flatMap(one => Object.entries(one ?? {}))) sums[name] = (sums[name] ?? 0) + times
    return sums
  }
  const [places, ...further] = all.flatMap(({ sideEffects }) => sideEffects ?? [])
  // Notes about waits and early crashes would depend on the load of the machine.
  const notes = mergeTrialNotes(all.flatMap(one => one.notes ?? [])).filter(
    ({ kind }) => kind === 'race' || NOTE_LEVELS[kind] === 'warning',
  )
  return {
    ...(notes.length > 0 && { notes: masked(notes) }),
    virtualUs: all.reduce((sum, { virtualUs }) => sum + virtualUs, 0),
    events: all.reduce((sum, { events }) => sum + events, 0),
    digest: all.at(-1)?.digest ?? '',
    marks: added(all.map(({ marks }) => marks)),
    anomalies: added(all.map(({ anomalies }) => anomalies)),
    allowedOfUsers: added(all.map(({ allowedOfUsers }) => allowedOfUsers)),
    known: all.flatMap(({ known }) => known),
    owed: all.at(-1)?.owed ?? [],
    ...(places && { sideEffects: further.reduce(addPlaceCounts, places) }),
  }
}

function clusterBugOf(runs: readonly ProcessRun[], workload: Workload): ShrunkFailure | undefined {
  for (const { plan, result } of runs) {
    const finding = result.findings.find(({ status, isClusterBug }) => status === 'bad' && isClusterBug === true)
    if (finding !== undefined) return recorded({ plan, result, finding, workload })
  }
  return undefined
}
