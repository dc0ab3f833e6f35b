/** Ends a trial whose clients wait for something outside the simulation, because a second run would differ. */
import { rejectRealSocket } from '../../../workloads/user/globals/real-resources.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { RunningTrial } from '../running-trial.ts'
import { hasUserState } from '../../../workloads/user/user-state.ts'

/** Call this when the clients have had all their time. */
export function rejectOutsideWait(trial: RunningTrial): void {
  if (!hasUserState(trial)) return
  const { simulation, workload, runState } = trial
  const { clients, hasOutcome } = runState.progress
  // A virtual timeout expires before a real response can arrive, so a client with timeouts gets only errors.
  const hasNoOutcome = clients.length > 0 && !hasOutcome
  const isIdle = [...runState.scriptActivity.endless.values()].includes(true)
  if (simulation.edge.isStuck || hasNoOutcome || isIdle || clients.some(({ phase }) => phase === 'stuck'))
    rejectRealSocket(workload.name, runState)
  if (!simulation.edge.isStuck) return
  throw new TrialError(
    'input',
    `a client of workload ${workload.name} waits for something outside the simulation`,
    'await only timers and what the context gives: no sockets, child processes or threads',
  )
}

/** Names the socket if the simulation has ended because something outside it has resumed a client. */
export function rethrowWithSocket(trial: RunningTrial, error: unknown): never {
  if (error instanceof TrialError && error.code === 'input' && hasUserState(trial))
    rejectRealSocket(trial.workload.name, trial.runState)
  throw error
}
