/**
 * Builds shrink candidates for a stale read. The original failure often involves a race, or several faults that happen
 * to delay a consumer. A candidate makes the same calls sequentially, while one instance lags behind the log.
 */
import { msToUs } from '../../base/time.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import type { Plan } from '../plan.ts'
import { isInstance } from '../service/one-instance.ts'
import { focusedPlans } from './focused-plans.ts'

const BETWEEN_CALLS_US = msToUs(100)
const LAG_US = msToUs(2_000)

/** @param calls the ids of operations, in the order in which they were invoked. @returns one plan for each instance */
export function laggingPlans(plan: Plan, calls: readonly number[]): Plan[] {
  const [focused] = focusedPlans(plan, { operations: calls, firedFaults: [], skippedFaults: [] })
  if (focused === undefined) return []
  const named = focused.operations.filter(({ id }) => calls.includes(id))
  // By then the instances have started.
  const from = Math.max(plan.timing.chaosUs / 2, ...named.map(({ at }) => at)) | 0
  const operations = focused.operations
    .map(one => (named.includes(one) ? { ...one, at: from + calls.indexOf(one.id) * BETWEEN_CALLS_US } : one))
    .sort((a, b) => a.at - b.at)
  const held = {
    kind: 'hold-message',
    isSender: false,
    peers: 'brokers',
    isResponse: true,
    durationUs: LAG_US,
  } as const
  return operations.filter(isInstance).map(({ client: host }) => ({
    ...focused,
    operations,
    faults: [{ id: 0, when: { at: from }, action: { ...held, apiKeys: [ApiKey.Fetch], target: { host } } }],
    choices: { mode: 'explicit', fired: [] },
    timing: { ...focused.timing, chaosUs: Math.max(focused.timing.chaosUs, from + LAG_US) },
  }))
}
