/** The wrong clocks that a failure needs, as reports and risks name them. */
import type { Millis } from '../base/time.ts'

export type WrongClock = { readonly host: string } & (
  | {
      /** The kind of the fault, or the name of the condition. */
      readonly by: 'clock-step' | 'clock-strobe' | 'clockSkew'
      /** Negative: the clock is behind. */
      readonly aheadMs: Millis
    }
  | {
      readonly by: 'clock-drift'
      /** Negative: the clock runs slow. */
      readonly driftPpm: number
    }
)

/** The plan fails with these clocks, and passes with right ones. Fewer hosts or a smaller skew may suffice. */
export interface NeededClocks {
  readonly text: string
  readonly clocks: readonly WrongClock[]
}
