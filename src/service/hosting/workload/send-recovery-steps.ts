/**
 * Sends the recovery steps (see recovery-steps.ts) in a run that checks whether a service has recovered. They begin
 * when the trial would have stopped its services.
 */
import type { ClientContext } from '../../../../workloads/contract.ts'
import { waitUntil } from '../../../../workloads/clients/client-script.ts'
import { optionalKey } from '../../../../workloads/outside.ts'
import { all, spawned, type Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { InputOperation } from '../../../config/input.ts'
import type { ClientSpec } from '../../../config/workload.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { TRIAL_FEEDS } from '../../definition/feeds/trial-feeds.ts'
import { isAccepted } from '../requests/http-messages.ts'
import { RECOVERY_HOST, sentRequests } from '../requests/sent-requests.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { RECOVERY_INPUT, type RecoveryInput, stepsOf } from './recovery-steps.ts'
import { StepSender } from './step-sender.ts'

const PHASE = optionalKey<'sending' | 'sent'>('service-recovery-phase')
/** The pause between the series of a round. Each round begins with another series, so a rate limiter starves none. */
const SPACING_US = msToUs(50)

/**
 * Each instance of the service calls this when the services are done. The first call starts the sender.
 * @returns true while the instance must go on running
 */
export function awaitsRecoverySteps(context: ClientContext, definition: ResolvedService): boolean {
  const { outside, spec, settleUs } = context
  const input = RECOVERY_INPUT.in(outside)
  if (input === undefined || PHASE.in(outside) !== undefined) return PHASE.in(outside) === 'sending'
  PHASE.set(outside, 'sending')
  const traffic = TRAFFIC.in(outside)!
  const operations = stepsOf(input.series)
  // The sender may wait for timeouts beyond its last round, and then the services get their usual time again.
  traffic.settings.isSlowedBy(Math.max(0, ...operations.map(({ at }) => at)) + 2 * settleUs)
  const config = { bootstrapServers: spec.config.bootstrapServers ?? [] }
  const producer: ClientSpec = { host: RECOVERY_HOST, kind: 'producer', config }
  context.addClient!(RECOVERY_HOST, function* (env, recorder) {
    const own = { ...context, env, recorder, spec: producer, operations }
    if (env.isTraced) TRIAL_FEEDS.in(outside)!.observeSends(env, operations)
    const sender = new StepSender(own, definition, TRIAL_FEEDS.in(outside)!)
    yield* all(input.series.map((_, index) => spawned(env, 'recovery', sendSeries(own, sender, input, index))))
    yield* sender.close()
    traffic.resumes()
    PHASE.set(outside, 'sent')
  })
  return true
}

function* sendSeries(context: ClientContext, sender: StepSender, input: RecoveryInput, index: number): Task<void> {
  const { env, outside } = context
  const { series, extent } = input
  const { target, rounds } = series[index]!
  const begin = env.now()
  const isSettled = ({ f, id }: InputOperation): boolean =>
    f === 'send' ||
    TRIAL_FEEDS.in(outside)!.uncheckedSteps.has(FIRST_ID + id) ||
    sentRequests(outside).some(one => one.id === FIRST_ID + id && isAccepted(one.response?.status))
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
