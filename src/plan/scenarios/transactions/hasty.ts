/**
 * Makes a Produce request reach its leader after the producer has aborted the transaction. The producer must abort it
 * itself, because an abort by the coordinator after transaction.timeout.ms bumps the producer epoch, and leaders then
 * reject the late request. These ("hasty") producers therefore have short request and delivery timeouts. When one of
 * them begins a transaction, its requests to one leader are held until it may have aborted.
 */
import fc, { type Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { ClientSpec, TopicSpec } from '../../../config/workload.ts'
import type { FaultFamily } from '../../../nemesis/fault.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface HastyBounds extends ScenarioSlot {
  readonly families: readonly FaultFamily[]
  readonly topics: readonly TopicSpec[]
  readonly clients: readonly ClientSpec[]
  readonly requestTimeoutMs: number
}

interface Hasty extends ScenarioParts {
  /** The clients of the plan; some have shorter timeouts. */
  readonly clients: readonly ClientSpec[]
}

/** Of the plans with transactions, network partitions and room for one fault, this percentage gets hasty producers. */
const SHARE = 30
/**
 * Timeouts, and how long requests are held, in hundredths of request.timeout.ms. An idle producer may notice the
 * expiry of its last batch up to one request.timeout.ms late, and ends the transaction only then. Requests may
 * therefore be held much longer than a delivery may take.
 */
const REQUEST = 40
const DELIVERY = 45
const HELD = { min: 50, max: 200 }

export function drawHasty(
  { families, topics, clients, requestTimeoutMs, firstId, room }: HastyBounds,
  random: Random,
): Hasty {
  const { share, nth, where, held } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      nth: fc.constantFrom(3, 12).chain(max => fc.integer({ min: 1, max })),
      where: fc.constantFrom(
        ...topics.flatMap(({ name: topic, partitions }) =>
          Array.from({ length: partitions }, (_, partition) => ({ topic, partition })),
        ),
      ),
      held: fc.integer(HELD),
    }),
    random,
  )
  if (share >= SHARE || room < 1 || !families.includes('partition') || !clients.some(isTransactional))
    return { clients }
  const part = (hundredths: number): number => Math.round((requestTimeoutMs * hundredths) / 100)
  return {
    clients: clients.map(client =>
      isTransactional(client)
        ? {
            ...client,
            producer: { ...client.producer, requestTimeoutMs: part(REQUEST), deliveryTimeoutMs: part(DELIVERY) },
          }
        : client,
    ),
    faults: [
      {
        id: firstId,
        when: { on: { kind: 'client-transaction', phase: 'begin' }, nth, after: 0 },
        action: {
          kind: 'clog',
          from: { role: 'subject', pick: 0 },
          to: { role: 'leader', pick: 0, ...where },
          durationUs: part(held) * US_PER_MS,
        },
      },
    ],
    wordsOfFaults: ['hasty producers'],
  }
}

function isTransactional(client: ClientSpec): client is Extract<ClientSpec, { kind: 'app' }> {
  return client.kind === 'app' && client.producer.transactionalId !== undefined
}
