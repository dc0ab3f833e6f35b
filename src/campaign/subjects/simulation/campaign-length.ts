/**
 * Counts the trials of a campaign that ends with the schedules of its workloads. A schedule needs a baseline, which
 * only the workers run, so the campaign learns the length of each schedule from the results of its trials.
 * The search for risks cannot change a verdict of invalid, so it is left out once a required trial has failed.
 */
import { type CampaignShard, indexInCampaign, WHOLE } from '../core/shards.ts'
import type { TrialSummary } from '../trial-summary.ts'

/** The workloads without a length of their own get their share of this many trials. */
export const DEFAULT_TRIALS = 100

/** The number of the first 100 trials that belong to the workload of the trial with this index. */
export const turnsByDefault = (index: number, workloads: number): number =>
  Math.max(0, Math.ceil((DEFAULT_TRIALS - (index % workloads)) / workloads))

type Learned = Pick<TrialSummary, 'kind' | 'index' | 'verdict' | 'scheduleLength' | 'requiredLength'>

export class CampaignLength {
  private readonly workloads: number
  /** By the position of each workload. */
  private readonly lengths = new Map<number, number>()
  private readonly required = new Map<number, number>()
  /** The indices of the trials that have failed. */
  private readonly failed = new Set<number>()

  constructor(workloads: number) {
    this.workloads = workloads
  }

  learn({ kind, index, verdict, scheduleLength, requiredLength }: Learned): void {
    if (kind !== undefined) return
    const { workloads, lengths } = this
    if (verdict === 'invalid') this.fail(index)
    if (requiredLength !== undefined) this.required.set(index % workloads, requiredLength)
    if (scheduleLength !== undefined) lengths.set(index % workloads, scheduleLength)
    // A service whose baseline throws or hangs never gets a schedule, and its campaign must still end.
    else if (index >= workloads && !lengths.has(index % workloads))
      lengths.set(index % workloads, turnsByDefault(index, workloads))
  }

  /** A failure is known before its trial has a result. */
  fail(index: number): void {
    this.failed.add(index)
  }

  /** True as long as the length of the trial's schedule is unknown. */
  includes(index: number, shard = WHOLE): boolean {
    return Math.floor(index / this.workloads) < this.lengthAt(index % this.workloads, shard)
  }

  /** The number of required trials of this trial's workload, if a search for risks follows them. */
  requiredOf(index: number): number | undefined {
    return this.required.get(index % this.workloads)
  }

  /** The index from which the shard has no trial. It is Infinity until the shard knows each of its workloads. */
  endOf(shard: CampaignShard): number {
    const { workloads } = this
    const own = Array.from({ length: workloads }, (_, nth) => indexInCampaign(nth, 1, shard) % workloads)
    return workloads * Math.max(...own.map(position => this.lengthAt(position, shard)))
  }

  /** @returns null if the number is not known yet */
  trialsOf(shard: CampaignShard): number | null {
    const end = this.endOf(shard)
    if (end === Infinity) return null
    let trials = 0
    for (let index = shard.index; index < end; index += shard.of) if (this.includes(index, shard)) trials++
    return trials
  }

  /** A shard knows only its own failures. */
  private lengthAt(position: number, shard: CampaignShard): number {
    const { workloads } = this
    const required = this.required.get(position) ?? 0
    const isDeciding = (index: number): boolean =>
      index % workloads === position && index % shard.of === shard.index && index < required * workloads
    return [...this.failed].some(isDeciding) ? required : (this.lengths.get(position) ?? Infinity)
  }
}
