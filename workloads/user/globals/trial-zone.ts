/** Gives a fixed time zone to the functions of a user's definition: clients, checks, stubs and generators. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { isThreadBorrowed } from '../../../src/base/runtime/borrowed-thread.ts'
import { hasUserCode, isService } from '../../../src/config/workload-kind.ts'
import { withFixedLocale } from '../../../src/simulator/api/node/locale.ts'
import { DEFAULT_TIME_ZONE, TimeZone, ZONE_SOURCES } from '../../../src/simulator/api/node/time-zone.ts'
import type { Workload } from '../../contract.ts'
import { replaceDate } from './replace-globals.ts'
import { untilTrialsEnd, withPromiseHooks } from './virtual-globals.ts'

/** In a test's thread, other tests and trials may run whenever a trial waits. */
const ZONE_IN_TEST = new AsyncLocalStorage<TimeZone>()
/** Other threads run one trial at a time, and do without the hooks that slow down every `await` before Node 24. */
let zoneOfThread: TimeZone | undefined
let users = 0

ZONE_SOURCES.trial = () => ZONE_IN_TEST.getStore() ?? zoneOfThread

/** Runs a part of a trial with the default locale, and with the time zone of a user's workload. */
export const withZoneAndLocale = <T>(workload: Workload, run: () => Promise<T>): Promise<T> =>
  hasUserCode(workload)
    ? inTimeZone(isService(workload) ? workload.timeZone : DEFAULT_TIME_ZONE, run)
    : withFixedLocale(run)

export function inTimeZone<T>(name: string, run: () => Promise<T>): Promise<T> {
  const zone = TimeZone.of(name)
  return withFixedLocale(() =>
    withPromiseHooks(async () => {
      untilTrialsEnd(replaceDate(globalThis))
      users++
      try {
        if (isThreadBorrowed()) return await ZONE_IN_TEST.run(zone, run)
        zoneOfThread = zone
        return await run()
      } finally {
        if (--users === 0) {
          zoneOfThread = undefined
          ZONE_IN_TEST.disable()
        }
      }
    }),
  )
}
