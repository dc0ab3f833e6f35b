/**
 * Tells a run of the timers for which it may have to wait: those that the user's code sets, and the long ones that a
 * library sets for it, as a scheduler does. The timers of Node's own parts, and those with which a library looks after
 * its connections, do no work on input.
 */
import type { Timeout, Timers } from '../../../simulator/api/node/timers.ts'
import { isUserPath } from '../../../../workloads/user/scripts/user-place.ts'
import type { Surroundings } from '../runtime.ts'
import { LONG_QUIET_US, QUIET_US } from '../traffic/quiet-periods.ts'
import { callingFile } from './stacks.ts'
import { lineOnStack } from './user-lines.ts'

export class ProgramTimers {
  private readonly surroundings: Pick<Surroundings, 'env' | 'setsTimer'>
  private isOfNode = false

  constructor(surroundings: ProgramTimers['surroundings']) {
    this.surroundings = surroundings
  }

  note(timer: Timeout): void {
    const { env, setsTimer } = this.surroundings
    const { delayUs } = timer
    // Every run outlasts a shorter timer.
    if (setsTimer === undefined || this.isOfNode || delayUs < QUIET_US) return
    const isOfUser = isUserPath(callingFile() ?? '')
    const line = isOfUser || delayUs > LONG_QUIET_US ? lineOnStack() : undefined
    if (line === undefined) return
    // The callers tell apart the uses of a shared function such as `sleep`.
    const site = [line, ...(line.callers ?? [])].map(({ path, line }) => `${path}:${line}`).join()
    setsTimer({
      line,
      site,
      delayUs,
      turn: () => (env.isAlive && (isOfUser || timer.hasRef()) ? timer.turn : undefined),
    })
  }

  /** Returns the timer functions for the replaced parts of Node, such as `fetch`. */
  forNode(timers: Timers): Timers {
    const unnoted =
      (set: Timers['setTimeout']): Timers['setTimeout'] =>
      (...given) => {
        this.isOfNode = true
        try {
          return set(...given)
        } finally {
          this.isOfNode = false
        }
      }
    return { ...timers, setTimeout: unnoted(timers.setTimeout), setInterval: unnoted(timers.setInterval) }
  }
}
