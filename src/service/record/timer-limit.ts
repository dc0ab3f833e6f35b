/** States how long a timer may be for a simulated run to wait for it. An idle service costs processor time too. */
import { msToUs } from '../../base/time.ts'

const MINUTES = 15

export const LONGEST_TIMER_US = msToUs(MINUTES * 60_000)
export const SHORTEN_TIMER = `a trial waits for timers of up to ${MINUTES} minutes: shorten it through \`env\``
