/**
 * Counts the trials of a campaign that ends with the schedules of its workloads. A schedule needs a baseline, which
 * only the workers run, so the campaign learns the length of each schedule from the results of its trials.
 */
import { type CampaignShard, indexInCampaign } from '../core/shards.ts'
import type { TrialSummary } from '../trial-summary.ts'

/** The workloads without a length of their own get their share of this many trials. */
export const DEFAULT_TRIALS = 100

/** The number of the first 100 trials that belong to the workload of the trial with this index. */
export const turnsByDefault = (index: number, workloads: number): number =>
  Math.max(0, Math.ceil((DEFAULT_TRIALS - (index % workloads)) / workloads))

export class CampaignLength {
  private readonly workloads: number
  /** By the position of each workload. */
  private readonly lengths = new Map<number, number>()

  constructor(workloads: number) {
    this.workloads = workloads
  }

  learn({ kind, index, scheduleLength }: Pick<TrialSummary, 'kind' | 'index' | 'scheduleLength'>): void {
    if (kind !== undefined) return
    const { workloads, lengths } = this
    if (scheduleLength !== undefined) lengths.set(index % workloads, scheduleLength)
    // A service whose baseline throws or hangs never gets a schedule, and its campaign must still end.
    else if (index >= workloads && !lengths.has(index % workloads))
      lengths.set(index % workloads, turnsByDefault(index, workloads))
  }

  /** True as long as the length of the trial's schedule is unknown. */
  includes(index: number): boolean {
    return Math.floor(index / this.workloads) < (this.lengths.get(index % this.workloads) ?? Infinity)
  }

  /** The index from which the shard has no trial. It is Infinity until the shard knows each of its workloads. */
  endOf(shard: CampaignShard): number {
    const { workloads, lengths } = this
    const own = Array.from({ length: workloads }, (_, nth) => indexInCampaign(nth, 1, shard) % workloads)
    return workloads * Math.max(...own.map(position => lengths.get(position) ?? Infinity))
  }

  /** @returns null if the number is not known yet */
  trialsOf(shard: CampaignShard): number | null {
    const end = this.endOf(shard)
    if (end === Infinity) return null
    let trials = 0
    for (let index = shard.index; index < end; index += shard.of) if (this.includes(index)) trials++
    return trials
  }
}
