/**
 * Faults that target the consumers of the pipeline (consume-process-produce) workloads:
 *
 * - A member dies after it has polled records and before it has processed them.
 * - A member stalls during processing until its partitions have been reassigned, and then continues.
 * - A member restarts, and the coordinator moves as soon as the member has its partitions again.
 *
 * Each occurs in a few of all plans, and much more often with the settings that it tests: auto-commit, transactions and
 * static membership, respectively.
 */
import fc, { type Random } from 'fast-check'
import { msToUs, usToMs } from '../../../base/time.ts'
import type { ClientSpec, PlanOperation } from '../../../config/workload.ts'
import { micros } from '../../../nemesis/draw-fields.ts'
import type { Fault, FaultAction, Target, TriggerEvent } from '../../../nemesis/fault.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { withDrafts } from '../extension.ts'
import { handover } from '../handover.ts'

type App = Extract<ClientSpec, { readonly kind: 'app' }>
type Run = Extract<PlanOperation, { readonly f: 'run' }>

/** Percentages of plans with each situation. */
const USUAL_SHARE = 8
const DEATH_WITH_AUTO_COMMIT = 65
const STALL_WITH_TRANSACTIONS = 25
const RESTART_OF_STATIC_MEMBER = 80

const SUBJECT: Target = { role: 'subject', pick: 0 }
const WORK_BEGINS: TriggerEvent = { kind: 'mark', name: 'member-begins-work' }
const ASSIGNED: TriggerEvent = { kind: 'client-rebalance', change: 'assigned' }
/** The minimum processing time. It is longer than a commit takes to reach its coordinator. */
const LEAST_WORK_US = 40_000

export const isInstance = (operation: PlanOperation): operation is Run =>
  operation.f === 'run' && operation.script === 'pipeline'

/** All instances have the settings of the first. */
export const firstApp = (clients: readonly ClientSpec[]): App => clients.find(client => client.kind === 'app')!

const kill = (target: Target, durationUs: number): FaultAction => ({
  kind: 'crash',
  machine: false,
  target,
  durationUs,
})

/** Makes the processing of records take time, so that a fault can interrupt it. */
function withWork(operations: readonly PlanOperation[]): PlanOperation[] {
  return operations.map(one => (isInstance(one) ? { ...one, workUs: Math.max(one.workUs ?? 0, LEAST_WORK_US) } : one))
}

export function drawDeathInWork(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { families, clients, operations, firstId } = bounds
  const isAutomatic = firstApp(clients).consumer.enableAutoCommit === true
  const share = isAutomatic ? DEATH_WITH_AUTO_COMMIT : USUAL_SHARE
  if (drawOne(fc.nat(99), random) >= share || !families.includes('crash')) return {}
  const death = fc.record({ nth: fc.constantFrom(1, 1, 2), after: fc.nat(LEAST_WORK_US / 2), downUs: micros(5, 300) })
  // With auto-commit, the critical case is a poll that both commits offsets and returns records.
  const on: TriggerEvent = isAutomatic ? { kind: 'mark', name: 'poll-commits-and-returns-records' } : WORK_BEGINS
  // With this interval, every poll that follows some processing commits.
  const commitOften = (client: ClientSpec): ClientSpec =>
    client.kind === 'app' && isAutomatic
      ? { ...client, consumer: { ...client.consumer, autoCommitIntervalMs: usToMs(LEAST_WORK_US) } }
      : client
  return {
    clients: clients.map(commitOften),
    operations: withWork(operations),
    faults: drawOne(fc.array(death, { minLength: 1, maxLength: 2 }), random).map(
      ({ nth, after, downUs }, index): Fault => ({
        id: firstId + index,
        when: { on, nth, after, ...(index === 0 ? {} : { since: firstId }) },
        action: kill(SUBJECT, downUs),
      }),
    ),
    wordsOfFaults: ['a member that dies in its work'],
  }
}

/** Makes a stall the only fault of a transactional plan, since other faults often keep the group from rebalancing. */
export function drawLoneStall(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const isTransactional = firstApp(bounds.clients).producer.transactionalId !== undefined
  return isTransactional ? drawStallInWork(bounds, random, STALL_WITH_TRANSACTIONS) : {}
}

export function drawStallInWork(bounds: ScenarioBounds, random: Random, share = USUAL_SHARE): ScenarioParts {
  const { families, clients, operations, maxOutageUs, firstId } = bounds
  if (drawOne(fc.nat(99), random) >= share || !families.includes('crash')) return {}
  const { nth, after, laterUs } = drawOne(
    fc.record({
      nth: fc.constantFrom(1, 1, 2, 3),
      after: fc.constantFrom(0, 0, 0, 3_000),
      laterUs: fc.integer({ min: Math.floor(maxOutageUs * 0.1), max: Math.floor(maxOutageUs * 0.3) }),
    }),
    random,
  )
  const isClassic = firstApp(clients).consumer.groupProtocol === 'classic'
  const expired = isClassic ? 'group-session-expired' : 'consumer-group-session-expired'
  const [, successor] = operations.filter(isInstance)
  // Another member must be there to take over.
  const stay = ({ forUs: _, ...run }: Run): Run => ({ ...run, at: 0 })
  // The transaction must not time out first, so that it is the group coordinator that fences the member.
  const outlast = (client: ClientSpec): ClientSpec => {
    if (client.kind !== 'app' || client.producer.transactionTimeoutMs === undefined) return client
    const transactionTimeoutMs = Math.max(client.producer.transactionTimeoutMs, Math.ceil(usToMs(2 * maxOutageUs)))
    return { ...client, producer: { ...client.producer, transactionTimeoutMs } }
  }
  return {
    clients: clients.map(outlast),
    operations: withDrafts(withWork(operations.map(one => (one === successor ? stay(successor) : one))), []),
    faults: [
      {
        id: firstId,
        when: { on: WORK_BEGINS, nth, after },
        action: { kind: 'pause', target: SUBJECT, durationUs: Math.round(1.5 * maxOutageUs) },
        until: { on: { kind: 'mark', name: expired }, nth: 1, after: laterUs },
      },
    ],
    wordsOfFaults: ['a member that stalls in its work'],
  }
}

export function drawRestartBeforeFailover(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { families, clients, operations, coordinators, chaosUs, firstId } = bounds
  const { groupInstanceId, groupProtocol, heartbeatIntervalMs } = firstApp(clients).consumer
  // Only a static member of a classic group returns to its partitions without a rebalance.
  const share = groupInstanceId !== undefined && groupProtocol === 'classic' ? RESTART_OF_STATIC_MEMBER : USUAL_SHARE
  if (drawOne(fc.nat(99), random) >= share || !families.includes('crash')) return {}
  const { at, downUs, after, stop } = drawOne(
    fc.record({
      at: fc.integer({ min: Math.floor(chaosUs * 0.15), max: Math.floor(chaosUs * 0.7) }),
      downUs: micros(5, 100),
      after: fc.nat(msToUs(heartbeatIntervalMs!)),
      stop: handover(bounds, coordinators.groups[0]!),
    }),
    random,
  )
  // The first instance runs all the time.
  const host = operations.find(isInstance)!.client
  return {
    faults: [
      { id: firstId, when: { at }, action: kill({ host }, downUs) },
      { id: firstId + 1, when: { on: { ...ASSIGNED, host }, nth: 1, after, since: firstId }, action: stop },
    ],
    wordsOfFaults: ['a member that restarts before its coordinator moves'],
  }
}
