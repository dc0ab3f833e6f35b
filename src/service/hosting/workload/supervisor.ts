/** Decides, as a process supervisor does, whether a process of a service is restarted after it has exited by itself. */
import type { EndOfClient } from '../../../../workloads/contract.ts'
import { type Program, programOn } from '../../definition/programs.ts'
import { CLEAN_EXIT } from '../../../base/exit-reason.ts'
import type { ServiceState } from '../service-state.ts'

/** Starts that may fail, while no fault is active and no service has got a record, before the trial gives up. */
const MAX_FAILED_STARTS = 3
/** The limit where a process may have to wait for the cluster to recover, or for another program. */
const MAX_FAILED_STARTS_WAITING = 6

export function restartsAfter(programs: readonly Program[], end: EndOfClient<ServiceState>): boolean {
  const { host, reason, time, faults, runState } = end
  const program = programOn(programs, host)
  const { restart = 'always' } = program?.definition ?? {}
  const { activity } = runState
  activity.ends(host, { reason, time, isMissed: restart !== 'never' })
  if (restart === 'never' || (restart === 'on-failure' && reason === CLEAN_EXIT)) return false
  const { traffic } = runState
  // A service with only generated operations has no `deployment`, and always restarts.
  if (program === undefined || faults === 'active' || traffic?.deployment === undefined || traffic.reads > 0)
    return true
  const mayWait = faults === 'healed' || programs.length > 1
  return activity.failsToStart(host) < (mayWait ? MAX_FAILED_STARTS_WAITING : MAX_FAILED_STARTS)
}
