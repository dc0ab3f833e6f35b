/**
 * Lets the clients of a workload use the calls that its usual operations do not need. Consumers pause, unsubscribe,
 * subscribe by pattern and commit without waiting. Producers are closed in the middle of their work, or get a record
 * that is too large. Committed offsets and groups are deleted.
 */
import type { Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { OperationDraft, Period, PlanOperation } from '../../../config/workload.ts'
import { withDrafts } from '../extension.ts'
import { FaultChain } from '../fault-chain.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'

/** The percentage of eligible plans with such calls. */
const SHARE = 40

export function drawClientCalls(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const dice = new FaultChain(bounds, random)
  if (!dice.isDrawn(SHARE)) return {}
  const varied = bounds.operations.map(operation => vary(operation, dice))
  const added = bounds.operations.flatMap(operation => callsAfter(operation, dice))
  // Kafka's default would let `position` wait for longer than a trial lasts.
  const clients = bounds.clients.map(client =>
    client.kind === 'consumer'
      ? { ...client, config: { defaultApiTimeoutMs: bounds.requestTimeoutMs, ...client.config } }
      : client,
  )
  return { clients, operations: withDrafts(varied, added), words: ['rare client calls'] }
}

function vary(operation: PlanOperation, dice: FaultChain): PlanOperation {
  if (operation.f === 'transact' && dice.isDrawn(15))
    return operation.end === 'abort' ? { ...operation, closes: true } : { ...operation, isTooLarge: true }
  if (operation.f !== 'run') return operation
  const kind = dice.bounds.clients.find(({ host }) => host === operation.client)?.kind
  if (kind === 'share' && dice.isDrawn(60)) return { ...operation, commitsEach: true }
  if (kind !== 'app') return operation
  // The checker `expiry` assumes that a member always subscribes to its input.
  const mayResubscribe = dice.bounds.earlier.get('expiry')?.server?.offsetsRetentionMs === undefined
  return {
    ...operation,
    ...(dice.isDrawn(40) && { paused: periodAfter(operation, dice) }),
    ...(mayResubscribe && dice.isDrawn(40) && { unsubscribed: periodAfter(operation, dice) }),
    ...(mayResubscribe && dice.isDrawn(40) && { usesPattern: true }),
    ...(dice.isDrawn(50) && { commitsAsync: true }),
  }
}

function callsAfter(operation: PlanOperation, dice: FaultChain): OperationDraft[] {
  const { at, client } = operation
  switch (operation.f) {
    case 'consume':
      // The reader of `bank` has a script of its own.
      if (dice.bounds.basis.workload === 'bank') return []
      return [{ client, f: 'pause', topic: operation.topic, ...periodAfter(operation, dice) }]
    case 'send':
      return dice.isDrawn(2) ? [{ at, client, f: 'close-producer', forUs: dice.oneOf([0, 2, 8, 300]) * US_PER_MS }] : []
    case 'fetch-offset': {
      // A deletion also removes the offsets of open transactions, so it would not be a plain write of a register.
      if (dice.bounds.coordinators.transactions.length > 0 || !dice.isDrawn(15)) return []
      const { group, topic, partition } = operation
      const deletion = { at, client, group, topic }
      return [dice.isDrawn(60) ? { ...deletion, f: 'delete-offset', partition } : { ...deletion, f: 'delete-group' }]
    }
    default:
      return []
  }
}

/** Generates a period between the operation and the end of the fault phase. */
function periodAfter({ at }: PlanOperation, dice: FaultChain): Period {
  const leftMs = Math.floor(Math.max(0, dice.bounds.chaosUs - at) / US_PER_MS)
  return { at: at + dice.duration(0, 0.7 * leftMs), forUs: dice.duration(0, 0.3 * leftMs) }
}
