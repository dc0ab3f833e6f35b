/**
 * Announces the failures of simulated trials while they wait for their stories. The lines go to standard error,
 * whichever reporters there are, so that every log has them and no format gets them.
 */
import type { Workload } from '../../workloads/contract.ts'
import { earlyLine } from '../replay/early-line.ts'
import { type Home, homeOf, reproduceLines, seedWithOptions } from '../replay/reproduce-lines.ts'
import type { SeededFailure } from '../replay/run-store/report-failure.ts'
import { DEFAULT_OUT } from '../replay/run-store/write-artifacts.ts'
import { trialCommand } from '../replay/shell-command.ts'
import type { CampaignOutput } from './subjects/core/output.ts'
import { isMinor, MIN_TRIALS_BEFORE_MINOR } from './subjects/simulation/simulated-subject.ts'
import type { TrialSummary } from './subjects/trial-summary.ts'
import { reasonOf } from '../trial/same-failure.ts'
import { seedOf } from '../stored/seeds/portable-seed.ts'
import type { CampaignRequest } from './campaign-request.ts'

export class Announcer {
  private readonly request: CampaignRequest
  private readonly output: CampaignOutput
  /** The smallest plan of each announced failure that has no story yet, by the index of its trial. */
  private readonly waiting = new Map<number, SeededFailure>()
  private readonly reasons = new Set<string>()
  /** The indices of the announced trials. */
  private readonly announced = new Set<number>()
  private hasToldWhy = false
  /** The index of the trial whose verdict is told, until its cause is known. */
  private unexplained: number | undefined

  constructor(request: CampaignRequest, output: CampaignOutput) {
    this.request = request
    this.output = output
  }

  get seeksCause(): boolean {
    return this.unexplained !== undefined
  }

  found(summary: TrialSummary): void {
    if (summary.failure === undefined) return
    this.tellVerdict(summary)
    this.unexplained = undefined
    this.tellWhyGoingOn(summary)
  }

  tellVerdict(summary: TrialSummary): void {
    const { failure } = summary
    if (failure === undefined) return
    this.unexplained = summary.index
    const { workload, home } = this.definitionOf(failure)
    const reason = reasonOf(workload.name, failure.finding)
    if (!this.reasons.has(reason)) {
      this.reasons.add(reason)
      this.announced.add(summary.index)
      const { plan, origin }: SeededFailure = failure
      const seed = origin === undefined ? plan.seed : seedWithOptions(origin, home)
      this.output.warn(earlyLine(failure, workload, `seed ${seed}`))
    }
    this.update(summary)
  }

  private tellWhyGoingOn({ index, failure, countsFrom = 0 }: TrialSummary): void {
    const { maxFailures, trials } = this.request
    if (maxFailures === 0 || this.hasToldWhy) return
    const isDuplicate = countsFrom > 0
    const least = isMinor(failure!.finding.anomaly) ? MIN_TRIALS_BEFORE_MINOR : 0
    const last = Math.min(trials, Math.max(countsFrom, least))
    if (last <= index + 1) return
    this.hasToldWhy = true
    this.output.warn(
      `${isDuplicate ? 'a duplicate may hide a loss' : 'this anomaly may hide a worse one'}, so it counts towards ` +
        `the limit of failures only after trial ${last}; the campaign goes on to look for other anomalies`,
    )
  }

  timeIsUp(): void {
    const out = this.request.out === DEFAULT_OUT ? [] : ['--out', this.request.out]
    if (this.request.writesReports)
      this.output.warn(
        `the time was up while the failure was shrunk; to go on: ${trialCommand('shrink', 'latest', ...out)}`,
      )
  }

  failsAlways(workload: string): void {
    this.output.warn(
      `${workload} fails even without faults, and most trials repeat that failure, so the campaign ends early; ` +
        '-x N runs until N trials fail',
    )
  }

  requiredAreValid(workload: string, trials: number): void {
    this.output.warn(`all ${trials} required trials of ${workload} are valid; the search for risks follows`)
  }

  update({ index, failure, reported }: TrialSummary): void {
    if (failure === undefined || reported !== undefined) return void this.waiting.delete(index)
    this.waiting.set(index, failure)
  }

  finished({ index, failure, isRepeated, unexplained }: TrialSummary): void {
    this.waiting.delete(index)
    if (this.unexplained === index) this.unexplained = undefined
    const wasAnnounced = this.announced.delete(index)
    if (failure === undefined) return
    const seed = seedOfFailure(failure)
    if (unexplained !== undefined && isRepeated !== true)
      this.output.warn(`warning: seed ${seed} has failed, but a further run with it did not finish: ${unexplained.why}`)
    if (wasAnnounced && isRepeated === true)
      this.output.warn(`a later trial also shows ${failure.finding.anomaly}, and is reported in place of seed ${seed}`)
  }

  /** A second interrupt ends the process before the reports, which would have had these tokens. */
  readonly printTokens = (): void => {
    for (const failure of this.waiting.values()) {
      const command = tokenCommand(failure, this.definitionOf(failure).home)
      if (command === undefined) continue
      this.output.warn(`seed ${seedOfFailure(failure)} has no report; to replay it: ${command}`)
    }
  }

  private definitionOf({ plan }: SeededFailure): { readonly workload: Workload; readonly home: Home } {
    const workload = this.request.workloads.find(({ name }) => name === plan.workload)!
    return { workload, home: homeOf(workload, this.request.configFile, this.request.test) }
  }
}

function tokenCommand({ token: target, finding: { anomaly } }: SeededFailure, home: Home): string | undefined {
  return target && reproduceLines({ home, target, anomaly, expect: anomaly }).command
}

const seedOfFailure = ({ plan, origin }: SeededFailure): string => seedOf({ seed: plan.seed, origin })
