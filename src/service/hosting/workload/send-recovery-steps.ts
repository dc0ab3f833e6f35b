/**
 * Sends the recovery steps (see recovery-steps.ts) in a run that checks whether a service has recovered. They begin
 * when the trial would have stopped its services.
 */
import { waitUntil } from '../../../../workloads/clients/client-script.ts'
import { all, spawned, type Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { InputOperation } from '../../../config/input.ts'
import type { ClientSpec } from '../../../config/workload.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { isAccepted } from '../requests/http-messages.ts'
import { RECOVERY_HOST, sentRequests } from '../requests/sent-requests.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { type RecoveryInput, stepsOf } from './recovery-steps.ts'
import { StepSender } from './step-sender.ts'
import type { HostContext } from '../service-state.ts'

/** The pause between the series of a round. Each round begins with another series, so a rate limiter starves none. */
const SPACING_US = msToUs(50)

/**
 * Each instance of the service calls this when the services are done. The first call starts the sender.
 * @returns true while the instance must go on running
 */
export function awaitsRecoverySteps(context: HostContext, definition: ResolvedService): boolean {
  const { runState, spec, settleUs } = context
  const input = runState.given.recoveryInput
  if (input === undefined || runState.recoveryPhase !== undefined) return runState.recoveryPhase === 'sending'
  runState.recoveryPhase = 'sending'
  const traffic = runState.traffic!
  const operations = stepsOf(input.series)
  // The sender may wait for timeouts beyond its last round, and then the services get their usual time again.
  traffic.settings.isSlowedBy(Math.max(0, ...operations.map(({ at }) => at)) + 2 * settleUs)
  const config = { bootstrapServers: spec.config.bootstrapServers ?? [] }
  const producer: ClientSpec = { host: RECOVERY_HOST, kind: 'producer', config }
  context.addClient!(RECOVERY_HOST, function* (env, recorder) {
    const own = { ...context, env, recorder, spec: producer, operations }
    if (env.isTraced) runState.feeds!.observeSends(env, operations)
    const sender = new StepSender(own, definition, runState.feeds!)
    yield* all(input.series.map((_, index) => spawned(env, 'recovery', sendSeries(own, sender, input, index))))
    yield* sender.close()
    traffic.resumes()
    runState.recoveryPhase = 'sent'
  })
  return true
}

function* sendSeries(context: HostContext, sender: StepSender, input: RecoveryInput, index: number): Task<void> {
  const { env, runState } = context
  const { series, extent } = input
  const { target, rounds } = series[index]!
  const begin = env.now()
  const isSettled = ({ f, id }: InputOperation): boolean =>
    f === 'send' ||
    runState.feeds!.uncheckedSteps.has(FIRST_ID + id) ||
    sentRequests(runState).some(one => one.id === FIRST_ID + id && isAccepted(one.response?.status))
  for (const [round, steps] of rounds.entries()) {
    if (!steps.some(({ id }) => typeof extent === 'string' || extent.includes(id))) continue
    yield* waitUntil(env, begin, steps[0]!.at + ((index + round) % series.length) * SPACING_US)
    for (const step of steps) {
      sender.caller.instances.set(step.id, target)
      if (!(yield* sender.send(step))) break
    }
    if (extent === 'accepted' && steps.every(isSettled)) return
  }
}
