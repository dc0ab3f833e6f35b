/** Describes in one sentence the clock skew that a failure needs. */
import { listed } from '../src/base/text/words.ts'
import type { NeededClocks, WrongClock } from '../src/config/wrong-clocks.ts'
import type { FiredFault } from '../src/nemesis/injected-faults.ts'
import { amountText } from '../src/plan/conditions/units.ts'
import type { Plan } from '../src/plan/plan.ts'
import { wrongClocksOf } from '../src/plan/wrong-clocks.ts'

interface ClockedRun {
  readonly digests: { readonly events: string }
  readonly faults: readonly FiredFault[]
}

/** Returns nothing if this is not the run that shrinking tested, for example because the code has changed since. */
export function neededClocks(plan: Plan, run: ClockedRun, anomaly: string): { readonly wrongClocks?: NeededClocks } {
  const tested = plan.needsWrongClock
  if (tested?.anomaly !== anomaly || tested.digest !== run.digests.events) return {}
  const clocks = wrongClocksOf(plan, run.faults).map(({ clock }) => clock)
  if (clocks.length === 0) return {}
  const [what, smallest] = clocks.length === 1 ? ['a wrong clock', 'skew'] : ['wrong clocks', 'skews']
  const text = `It needs ${what}: ${clocksText(clocks)} (the smallest ${smallest} found). With right clocks it passes.`
  return { wrongClocks: { text, clocks } }
}

/** Returns a phrase such as `billing-2 is 5 s behind`. */
export const clocksText = (clocks: readonly WrongClock[]): string => listed(clocks.map(clockText))

function clockText(clock: WrongClock): string {
  if (clock.by === 'clock-drift')
    return `${clock.host} runs ${Math.abs(clock.driftPpm)} ppm too ${clock.driftPpm < 0 ? 'slow' : 'fast'}`
  const skew = `${amountText('ms', Math.abs(clock.aheadMs))} ${clock.aheadMs < 0 ? 'behind' : 'ahead'}`
  return `${clock.host} is ${skew}${clock.by === 'clock-strobe' ? ' on and off' : ''}`
}
