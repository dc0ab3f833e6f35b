/**
 * Finds the workloads whose required runs `--time` has cut short. A slow machine must not pass what a fast one fails, so
 * such a campaign is incomplete. The required runs are those of the campaign without `--time`: a workload's sweep, a
 * service's bounds and input variants, and each other workload's share of the default number of trials.
 */
import { findWorkload } from '../../workloads/index.ts'
import { shortList } from '../base/text/short-list.ts'
import { DEFAULT_TRIALS } from './subjects/simulation/campaign-length.ts'
import type { TrialRecord } from './trial-record.ts'

const cutShortText = (workloads: readonly string[]): string =>
  `--time ended before all required runs of ${shortList(workloads)}: raise it, or leave it out`

/** Of one campaign or shard, whose trials run in the order of their schedules. */
export class RequiredRuns {
  private readonly begun = new Set<string>()
  private readonly finished = new Set<string>()
  private readonly cutSweeps = new Set<string>()
  /** The user's workloads whose trials are all random. A built-in one tests no code, so a time may be its length. */
  private readonly unscheduled = new Set<string>()
  private hasDefaultTrials = false
  /** A failure has decided the verdict, and its explanation may have taken the time. */
  private readonly failed = new Set<string>()

  add({ kind, index, workload, verdict, isBeforeLastRequired, pass }: TrialRecord): void {
    if (verdict === 'invalid') this.failed.add(workload)
    if (pass?.cutShort === 'time') this.cutSweeps.add(workload)
    if (isBeforeLastRequired !== undefined) (isBeforeLastRequired ? this.begun : this.finished).add(workload)
    else if (kind === undefined && findWorkload(workload) === undefined) this.unscheduled.add(workload)
    this.hasDefaultTrials ||= kind === undefined && index + 1 >= DEFAULT_TRIALS
  }

  /**
   * @param isTimeUp whether `--time` has ended the simulated trials. Any other limit is the user's choice of a shorter
   * list.
   * @returns one sentence, or none
   */
  missing(isTimeUp: boolean): string[] {
    const begun = [...this.begun, ...(this.hasDefaultTrials ? [] : this.unscheduled)]
    const unfinished = isTimeUp ? begun.filter(name => !this.finished.has(name)) : []
    const names = [...new Set([...this.cutSweeps, ...unfinished])].filter(name => !this.failed.has(name))
    return names.length === 0 ? [] : [cutShortText(names)]
  }
}
