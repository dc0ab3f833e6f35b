/** What the faults of a trial may have done until now. A fault of a kind that is not listed here may do anything. */
import { type Micros, US_PER_MS } from '../../../src/base/time.ts'
import type { Watch } from './watch.ts'

/** These only end processes, change clocks, or send and disturb messages. */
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
  'remove-voter',
])
export const KEEPS_FILES: ReadonlySet<string> = new Set([...LETS_THREADS_RUN, 'pause', 'stall', 'disk-slow'])
/** These may lose data on their hosts, but write no wrong bytes that another replica could copy. */
const ONLY_LOSES_DATA: ReadonlySet<string> = new Set([
  'disk-full',
  'fsync-error',
  'log-dir-error',
  'log-dir-full',
  'replace-log-dir',
  'replace-disk',
  'replace-voter',
])

export interface ObservedFaults {
  hasAny: boolean
  /** Files may differ from what their process wrote, even without a power failure. */
  mayHaveHarmedFiles: boolean
  mayHaveHarmedFilesOf(host: string): boolean
  /** Whether a timer that was due `timeoutMs` after `since` has certainly fired, and its work is done. */
  isOverdue(host: string, since: Micros, timeoutMs: number): boolean
}

/** More than a preemption lasts at each of the few pause points between a timer and its effect. */
export const PREEMPTIONS_US = 300 * US_PER_MS

/** Stands for the hosts of a fault that names none, or whose damage can spread. */
const ANY_HOST = '*'

export function faultsView(watch: Watch): ObservedFaults {
  /** By id: the faults that may hold up threads. To other hosts, such a fault looks like a network partition. */
  const holds = new Map<number, { readonly hosts: readonly string[]; readonly until: Micros }>()
  const wasHeld = (host: string, since: Micros): boolean =>
    [...holds.values()].some(({ hosts, until }) => until >= since && (hosts.includes(host) || hosts.includes(ANY_HOST)))
  const harmed = new Set<string>()
  const faults: ObservedFaults = {
    hasAny: false,
    mayHaveHarmedFiles: false,
    mayHaveHarmedFilesOf: host => harmed.has(host) || harmed.has(ANY_HOST),
    // Periodic checks find a timeout up to half of it late.
    isOverdue: (host, since, timeoutMs) =>
      watch.now - since > 2 * timeoutMs * US_PER_MS + PREEMPTIONS_US + 10 * watch.setting.maxStepUs &&
      !wasHeld(host, since) &&
      watch.setting.slowSyncsEndAt(host) < since &&
      watch.setting.hasSteadyClock(host),
  }
  watch.on('fault', ({ phase, id, fault, hosts = [ANY_HOST] }) => {
    faults.hasAny = true
    if (LETS_THREADS_RUN.has(fault)) return
    const affected = KEEPS_FILES.has(fault) || ONLY_LOSES_DATA.has(fault) ? hosts : [ANY_HOST]
    const all = [...(holds.get(id)?.hosts ?? []), ...affected]
    holds.set(id, { hosts: all, until: phase === 'start' ? Infinity : watch.now })
    if (KEEPS_FILES.has(fault)) return
    faults.mayHaveHarmedFiles = true
    for (const host of affected) harmed.add(host)
  })
  return faults
}

/** Whether a timeout that began at `since` or later cannot have expired on this host. Wall clocks count whole ms. */
export function isEarly(watch: Watch, host: string, since: Micros, timeoutMs: number): boolean {
  return watch.now - since < (timeoutMs - 2) * US_PER_MS && watch.setting.hasSteadyClock(host)
}

/** `120 ms` */
export const timeSince = ({ now }: Watch, since: Micros): string => `${Math.floor((now - since) / US_PER_MS)} ms`
