/**
 * Begins a campaign with the failures of earlier campaigns, and stores its own failures for the next one.
 *
 * One that recurs does not count towards `--seeds`. One whose fault had to be moved, or whose replay proves nothing,
 * fails nothing, and is kept until a campaign passes. No replay starts after half of `--time`.
 */
import { unlessSymptom } from '../../../checkers/catalogue/mistakes.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { without } from '../../base/without.ts'
import { count } from '../../base/text/words.ts'
import { supports } from '../../config/service-runtimes.ts'
import { orNone } from '../../stored/run-folders/run-folder.ts'
import { reasonOf as errorText } from '../../base/files/write-file.ts'
import { startedAs } from '../../replay/shell-command.ts'
import type { CampaignOutput } from '../subjects/core/output.ts'
import { untilDeadline } from '../subjects/core/until-deadline.ts'
import type { TrialSummary } from '../subjects/trial-summary.ts'
import { reasonOf } from '../../trial/same-failure.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import type { CampaignRecord, TrialListener } from '../campaign-record.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import { runRequest } from '../run-request.ts'
import type { TrialRecord } from '../trial-record.ts'
import { readFailures, type StoredFailure, storeFile, toStored, writeFailures } from './failure-store.ts'
import { type ReplaySummary, ReplayThread } from './replay-thread.ts'
import { hasCommand, isSimulatedService } from '../../config/workload-kind.ts'
import { hasFailedAsExpected } from '../../trial/expected/expected-marks.ts'

export interface EarlierOptions {
  /** Where failures are stored; undefined: nowhere. */
  readonly folder: string | undefined
  /** False: the campaign only adds its failures to the store. */
  readonly replays: boolean
  /** A thread to use and to keep running. */
  readonly thread?: ReplayThread
}

const STATUSES = [
  'failing as expected',
  'passing now',
  'still failing',
  'failing differently',
  'unknown',
  'not replayed',
] as const

interface EarlierFailure {
  readonly workload: Workload
  readonly stored: StoredFailure
  status: (typeof STATUSES)[number]
  reasonCode?: string | undefined
  /** It passes, but a fault or random event did not happen as planned. */
  hasMissedFaults?: boolean
}

type Execution = Parameters<typeof runRequest>[3] & { readonly signal: AbortSignal }

export class EarlierFailures implements TrialListener {
  private readonly request: CampaignRequest
  private readonly options: EarlierOptions
  private readonly output: CampaignOutput
  private readonly files: readonly { readonly workload: Workload; readonly file: string }[]
  private readonly failures: readonly EarlierFailure[]
  private readonly causesBySeed = new Map<string, string | undefined>()
  /** The time that replays with real processes have taken. */
  private replayMs = 0

  constructor(request: CampaignRequest, options: EarlierOptions, output: CampaignOutput) {
    const { folder } = options
    this.request = request
    this.options = options
    this.output = output
    // A token cannot repeat a trial on real brokers.
    this.files =
      folder === undefined || request.kafka !== undefined
        ? []
        : request.workloads.flatMap(workload =>
            orNone(() => [{ workload, file: storeFile(folder, request, workload) }]),
          )
    this.failures = this.files.flatMap(({ workload, file }) =>
      readFailures(file).map((stored): EarlierFailure => ({ workload, stored, status: 'not replayed' })),
    )
  }

  /** If so, a line has told the results. */
  get hasReplayed(): boolean {
    return this.options.replays && this.failures.length > 0
  }

  onResult({ seed, failure, cause }: TrialRecord): void {
    if (failure?.isRepeated === false) this.causesBySeed.set(seed, cause)
  }

  async runCampaign(record: CampaignRecord, execution: Execution): Promise<CampaignOutcome> {
    const { replays, thread = new ReplayThread() } = this.options
    const failed = this.hasReplayed
      ? await this.replayAll(thread, execution.signal).finally(() => this.options.thread ?? thread.close())
      : []
    for (const summary of failed) record.addReplayed(summary)
    const unreplayed = this.failures.flatMap(one => (replays && one.status === 'not replayed' ? one.workload.name : []))
    const outcome = await this.runTrials(failed, record, { ...execution, unreplayed, replayMs: this.replayMs })
    this.save(outcome)
    return outcome
  }

  /** @returns a trial for each failure that has recurred */
  private async replayAll(thread: ReplayThread, signal: AbortSignal): Promise<TrialSummary[]> {
    const { request, failures, output } = this
    const began = Date.now()
    const timeMs = request.timeMs || Infinity
    const failed: TrialSummary[] = []
    // As in a campaign, the commands of `setup` run before any thread starts.
    for (const workload of new Set(failures.map(one => one.workload))) {
      if (!isSimulatedService(workload) || workload.setup === undefined) continue
      workload.setup.allow(request.switches)
      await workload.prepare().finally(() => workload.ended())
    }
    for (const [at, one] of failures.entries()) {
      if (signal.aborted || failed.length >= (request.maxFailures || Infinity)) break
      if ((supports(one.workload, 'random-trials') ? Date.now() - began : this.replayMs) > timeMs / 2) continue
      // A running replay may finish. Otherwise a slow one would keep every campaign with this --time from passing.
      const deadline = Date.now() + timeMs - this.replayMs
      output.progress(`replaying earlier failure ${at + 1} of ${failures.length}`, true)
      const result = await this.replay(one, thread, signal, deadline).catch(errorText)
      const {
        verdict,
        failure,
        reason,
        reasonCode,
        hasMissedFaults,
        marks = {},
      }: Partial<ReplaySummary> = typeof result === 'string' ? { reason: result } : result
      // A replay that was cut short has shown nothing, so its failure stays for the next campaign.
      if (failure === undefined && reasonCode === 'ended-early' && Date.now() >= deadline) break
      const failing = failure?.finding.anomaly === one.stored.anomaly ? 'still failing' : 'failing differently'
      const passing = hasFailedAsExpected(marks) ? 'failing as expected' : 'passing now'
      one.status = failure !== undefined ? failing : verdict === 'valid' ? passing : 'unknown'
      one.reasonCode = reasonCode
      one.hasMissedFaults = verdict === 'valid' && hasMissedFaults === true
      if (output.verbose === true && reason !== undefined) output.note(`${this.nameOf(one)}: ${reason}`)
      if (typeof result !== 'string' && failure)
        failed.push({ ...without(result, ['hasMissedFaults']), kind: 'replayed', index: at })
    }
    const parts = STATUSES.flatMap(status => {
      const names = failures.filter(one => one.status === status).map(one => this.nameOf(one))
      return names.length === 0 ? [] : `${names.length} ${status} (${names.join(', ')})`
    })
    output.note(`${count(failures.length, 'earlier failure')}: ${parts.join('; ')}`)
    return failed
  }

  private nameOf({ workload, stored: { anomaly, cause }, reasonCode, hasMissedFaults }: EarlierFailure): string {
    const remark = hasMissedFaults ? 'its faults have changed, so the bug may remain' : reasonCode
    const where = this.request.workloads.length > 1 ? ` in ${workload.name}` : ''
    return `${anomaly}${unlessSymptom(cause) ? ` by ${cause}` : ''}${where}${remark ? `: ${remark}` : ''}`
  }

  private async replay(
    { workload, stored }: EarlierFailure,
    thread: ReplayThread,
    signal: AbortSignal,
    deadline: number,
  ): Promise<ReplaySummary | string> {
    const { configFile, out, writesReports, keepsTraces, switches, commands } = this.request
    const options = { configFile, out, writesReports, keepsTraces, switches }
    if (!hasCommand(workload))
      return thread.replay({ ...options, stored, workload: workload.name, startedAs: startedAs() }, signal)
    const began = Date.now()
    // The runtime for real processes takes a while to load.
    const { runCommand } = await import('../subjects/process/campaign/run-command.ts')
    const { readExperimentToken } = await import('../../stored/tokens/experiment-token.ts')
    const only = readExperimentToken(stored.token ?? '')
    const run = { ...options, seed: stored.seed, faults: [], only, words: commands.words }
    const summary = await untilDeadline(deadline, signal, limited =>
      runCommand(workload, { ...run, signal: limited }, this.output),
    ).finally(() => (this.replayMs += Date.now() - began))
    return without(summary, ['pass'])
  }

  private runTrials(failed: TrialSummary[], record: CampaignRecord, execution: Execution): Promise<CampaignOutcome> {
    const { request, output } = this
    if (failed.length === 0) return runRequest(request, record, output, execution)
    const hasLimit = request.maxFailures > 0
    const maxFailures = hasLimit ? request.maxFailures - failed.length : 0
    // Without a limit, a service with a `command` stops at its first failure.
    const workloads = request.workloads.filter(one =>
      hasLimit ? maxFailures > 0 : supports(one, 'random-trials') || failed.every(trial => trial.workload !== one.name),
    )
    if (workloads.length === 0)
      return record.finish(execution.signal.aborted, [
        { name: 'earlier failures', hasRun: true, ended: 'failures', verdict: 'invalid', reason: undefined },
      ])
    // New trials that fail for one of these reasons are not shrunk again. `maxFailures` has counted the replays.
    const earlier = failed.map(trial => ({
      ...trial,
      isFailed: false,
      reason: reasonOf(trial.workload, trial.failure!.finding, trial.cause),
    }))
    return runRequest({ ...request, workloads, maxFailures }, record, output, { ...execution, earlier })
  }

  private save({ failures, workloads, ended }: CampaignOutcome): void {
    for (const { workload, file } of this.files) {
      const found = failures.filter(one => one.workload === workload.name && (one.token ?? one.origin))
      const earlier = this.failures.filter(one => one.workload === workload)
      if (found.length + earlier.length === 0) continue
      // An edit may only have broken the service's start or moved the bug, so such failures stay until new trials pass.
      const totals = workloads[workload.name]
      const hasPassed = ended !== 'interrupted' && totals !== undefined && totals.invalid + totals.unknown === 0
      const open = earlier.filter(
        ({ status, hasMissedFaults }) =>
          status === 'not replayed' || ((status === 'unknown' || hasMissedFaults) && !hasPassed),
      )
      try {
        const current = found.map(one => toStored(one, this.causesBySeed.get(one.seed)))
        writeFailures(file, [...current, ...open.map(({ stored }) => stored)])
      } catch (error) {
        this.output.note(`failures are not kept for the next run: ${errorText(error)}`)
      }
    }
  }
}
