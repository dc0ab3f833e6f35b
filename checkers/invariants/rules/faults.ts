/** What the faults of a trial may have done until now. A fault of a kind that is not listed here may do anything. */
import { type Micros, US_PER_MS } from '../../../src/base/time.ts'
import type { Watch } from './watch.ts'

/** These only end processes, or disturb messages. */
const LETS_THREADS_RUN: ReadonlySet<string> = new Set([
  'crash',
  'restart',
  'rolling-restart',
  'outage',
  'partition',
  'clog',
  'swizzle',
  'hold-message',
  'stall-replication',
  'delay-message',
  'drop-message',
  'break',
  'half-open',
  'move-leader',
  'move-replica',
  'clock-step',
  'clock-drift',
  'clock-strobe',
  'slow',
  'alter-config',
  'alter-client-quota',
  'bad-requests',
])
export const KEEPS_FILES: ReadonlySet<string> = new Set([...LETS_THREADS_RUN, 'pause', 'stall'])

export interface ObservedFaults {
  hasAny: boolean
  /** Files may differ from what their process wrote, even without a power failure. */
  mayHaveHarmedFiles: boolean
  /** Whether a timer that was due `timeoutMs` after `since` has certainly fired, and its work is done. */
  isOverdue(host: string, since: Micros, timeoutMs: number): boolean
}

/** More than a preemption lasts at each of the few pause points between a timer and its effect. */
export const PREEMPTIONS_US = 300 * US_PER_MS

export function faultsView(watch: Watch): ObservedFaults {
  const holding = new Set<number>()
  let heldUntil = -1
  const faults: ObservedFaults = {
    hasAny: false,
    mayHaveHarmedFiles: false,
    // Periodic checks find a timeout up to half of it late.
    isOverdue: (host, since, timeoutMs) =>
      watch.now - since > 2 * timeoutMs * US_PER_MS + PREEMPTIONS_US + 10 * watch.setting.maxStepUs &&
      holding.size === 0 &&
      Math.max(heldUntil, watch.setting.slowSyncsEndAt()) < since &&
      watch.setting.hasSteadyClock(host),
  }
  watch.on('fault', ({ phase, id, fault }) => {
    faults.hasAny = true
    faults.mayHaveHarmedFiles ||= !KEEPS_FILES.has(fault)
    if (LETS_THREADS_RUN.has(fault)) return
    heldUntil = watch.now
    if (phase === 'start') holding.add(id)
    else holding.delete(id)
  })
  return faults
}

/** Whether a timeout that began at `since` or later cannot have expired on this host. Wall clocks count whole ms. */
export function isEarly(watch: Watch, host: string, since: Micros, timeoutMs: number): boolean {
  return watch.now - since < (timeoutMs - 2) * US_PER_MS && watch.setting.hasSteadyClock(host)
}

/** `120 ms` */
export const timeSince = ({ now }: Watch, since: Micros): string => `${Math.floor((now - since) / US_PER_MS)} ms`
