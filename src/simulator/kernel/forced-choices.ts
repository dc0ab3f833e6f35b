/**
 * Decides when the intermittent buggify sites of a trial act (src/config/intermittent-sites.ts).
 *
 * With a fixed probability for each visit, nearly all actions would hit fetches and heartbeats. So the probability
 * grows with the time since the last visit: a busy path is forced about once in a mean gap, and a rare one every
 * second time.
 */
import { below, draw32, unit } from '../../base/random.ts'
import type { Micros } from '../../base/time.ts'
import type { Forcing } from '../api/env.ts'
import type { Kernel } from './kernel.ts'

/** Each site gets one of these for the whole trial. */
const MEAN_GAPS_US = [500_000, 2_000_000, 6_000_000]
const MAX_PROBABILITY = 0.5
/** The least probability right after an action, so that retries are hit too. */
const REPEAT_PROBABILITY = 0.3

interface Visits {
  count: number
  lastAt: Micros
  wasForced: boolean
}

export class ForcedChoices implements Forcing {
  /** The choices that a shrunk plan lists do not wait for this, because shrinking may have removed every fault. */
  haveFaultsBegun = false
  private readonly kernel: Kernel
  private readonly visits = new Map<string, Visits>()

  constructor(kernel: Kernel) {
    this.kernel = kernel
  }

  get isOver(): boolean {
    return !this.kernel.choices.isActive
  }

  visit(node: string, site: string, subject: string, amounts: readonly number[]): number | undefined {
    if (this.isOver) return undefined
    const { kernel } = this
    const path = `force:${node}:${site}:${subject}`
    let visits = this.visits.get(path)
    if (visits === undefined) this.visits.set(path, (visits = { count: 0, lastAt: -Infinity, wasForced: false }))
    const key = `${path}:${++visits.count}`
    const amount = kernel.choices.isExplicit
      ? kernel.choices.explicitValue(key)
      : this.draw(site, path, visits, amounts)
    visits.lastAt = kernel.now
    visits.wasForced = amount !== undefined
    if (amount !== undefined) kernel.fire(key, amount)
    return amount
  }

  private draw(site: string, path: string, visits: Visits, amounts: readonly number[]): number | undefined {
    if (!this.haveFaultsBegun) return undefined
    const { rootKey, now } = this.kernel
    const meanGapUs = MEAN_GAPS_US[below(draw32(rootKey, 'force-gap', site), MEAN_GAPS_US.length)]!
    const byTime = Math.min(MAX_PROBABILITY, (now - visits.lastAt) / meanGapUs)
    const probability = Math.max(byTime, visits.wasForced ? REPEAT_PROBABILITY : 0)
    if (unit(draw32(rootKey, 'force', path, visits.count)) >= probability) return undefined
    return amounts[below(draw32(rootKey, 'force-amount', path, visits.count), amounts.length)]
  }
}
