/** Ends a trial whose clients wait for something outside the simulation, because a second run would differ. */
import { rejectRealSocket } from '../../../workloads/user/globals/real-resources.ts'
import { OPERATION_PROGRESS } from '../../../workloads/user/operations/progress.ts'
import { SCRIPT_ACTIVITY } from '../../../workloads/user/scripts/script-activity.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { RunningTrial } from '../running-trial.ts'

/** Call this when the clients have had all their time. */
export function rejectOutsideWait({ simulation, workload, outside }: RunningTrial): void {
  const { clients, errors } = OPERATION_PROGRESS.in(outside)
  // A virtual timeout expires before a real response can arrive, so a client with timeouts gets only errors.
  const hasNoOutcome = clients.length > 0 && ![...errors.values()].includes(null)
  const isIdle = [...SCRIPT_ACTIVITY.in(outside).endless.values()].includes(true)
  if (simulation.edge.isStuck || hasNoOutcome || isIdle || clients.some(({ phase }) => phase === 'stuck'))
    rejectRealSocket(workload.name, outside)
  if (!simulation.edge.isStuck) return
  throw new TrialError(
    'input',
    `a client of workload ${workload.name} waits for something outside the simulation`,
    'await only timers and what the context gives: no sockets, child processes or threads',
  )
}

/** Names the socket if the simulation has ended because something outside it has resumed a client. */
export function rethrowWithSocket({ workload, outside }: RunningTrial, error: unknown): never {
  if (error instanceof TrialError && error.code === 'input') rejectRealSocket(workload.name, outside)
  throw error
}
