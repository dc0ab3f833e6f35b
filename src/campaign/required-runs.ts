/**
 * Finds the workloads whose required runs `--time` has cut short. A slow machine must not pass what a fast one fails, so
 * such a campaign is incomplete. The required runs are a workload's sweep, and a service's bounds and input variants.
 */
import type { TrialRecord } from './trial-record.ts'

const sentenceOf = (workload: string): string =>
  `--time ended before all required runs of ${workload}: raise it, or leave it out`

/** Of one campaign or shard, whose trials run in the order of their schedules. */
export class RequiredRuns {
  private readonly begun = new Set<string>()
  private readonly finished = new Set<string>()
  private readonly cutSweeps = new Set<string>()
  /** A failure has decided the verdict, and its explanation may have taken the time. */
  private readonly failed = new Set<string>()

  add({ workload, verdict, isBeforeLastRequired, pass }: TrialRecord): void {
    if (verdict === 'invalid') this.failed.add(workload)
    if (pass?.cutShort === 'time') this.cutSweeps.add(workload)
    if (isBeforeLastRequired !== undefined) (isBeforeLastRequired ? this.begun : this.finished).add(workload)
  }

  /**
   * @param isTimeUp whether `--time` has ended the simulated trials. Any other limit is the user's choice of a shorter
   * list.
   * @returns a sentence for each workload
   */
  missing(isTimeUp: boolean): string[] {
    const unfinished = isTimeUp ? [...this.begun].filter(name => !this.finished.has(name)) : []
    return [...this.cutSweeps, ...unfinished].filter(name => !this.failed.has(name)).map(sentenceOf)
  }
}
