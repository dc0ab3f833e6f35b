/**
 * Sets a client quota during the run, for one client or for all, that is low enough to cause throttling.
 *
 * A client may still be throttled after its quota has been removed, so the recovery time after the faults is extended
 * by the longest possible throttle time. For a byte rate, that is the time to transfer all of the client's bytes at
 * that rate, doubled for retries. For a request quota, it is one quota window. For the controller mutation rate, it is
 * the time for the largest possible request. If the plan does not tell how many bytes its clients send, the throttle
 * time of a byte rate has no limit, so the plan gets a request quota instead.
 */
import fc, { type Random } from 'fast-check'
import { type Millis, US_PER_MS } from '../../../base/time.ts'
import type { ClientSpec, PlanOperation } from '../../../config/workload.ts'
import type { Fault, FaultFamily, QuotaName } from '../../../nemesis/fault.ts'
import type { PlanBasis } from '../../plan-basis.ts'
import { bytesByClient } from '../planned-traffic.ts'
import type { ScenarioSlot, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export interface QuotaBounds extends ScenarioSlot {
  readonly basis: PlanBasis
  readonly clients: readonly ClientSpec[]
  readonly operations: readonly PlanOperation[]
  readonly families: readonly FaultFamily[]
  readonly chaosUs: number
  /**
   * Whether the plan has clock faults. Token buckets use the wall clock, so a controller whose clock is set back
   * rejects mutations for that long.
   */
  readonly clocksFail: boolean
}

export interface QuotaPlan extends ScenarioParts {
  readonly settleMs: Millis
}

/**
 * Brokers average the rates of clients over two seconds instead of Kafka's eleven, so that even a short burst exceeds a
 * quota. The token bucket of the controller, which limits partition changes, fills within one second.
 */
const SERVER = {
  quotaWindowNum: 2,
  quotaWindowSizeSeconds: 1,
  controllerQuotaWindowNum: 1,
  controllerQuotaWindowSizeSeconds: 1,
}
const WINDOW_MS = 1_000
/** The assumed maximum number of partitions that one request creates or deletes. */
const MAX_PARTITIONS = 12

/**
 * Returns the quotas that can limit this client. A quota that is listed twice is chosen twice as often. Share consumers
 * get only the request quota, because it throttles both their fetches and their heartbeats, which use separate
 * connections.
 */
function limitsOf(client: ClientSpec, clocksFail: boolean): readonly QuotaName[] {
  switch (client.kind) {
    case 'producer':
      return ['producer_byte_rate', 'producer_byte_rate', 'request_percentage']
    case 'consumer':
      return ['consumer_byte_rate', 'consumer_byte_rate', 'request_percentage']
    case 'app':
      return ['consumer_byte_rate', 'consumer_byte_rate', 'producer_byte_rate', 'request_percentage']
    case 'share':
      return ['request_percentage']
    case 'admin':
      return clocksFail
        ? ['request_percentage']
        : ['controller_mutation_rate', 'controller_mutation_rate', 'request_percentage']
  }
}

export function drawQuotas(
  { basis, clients, operations, families, chaosUs, firstId, room, clocksFail }: QuotaBounds,
  random: Random,
): QuotaPlan {
  const possible = clients.flatMap(client =>
    limitsOf(client, clocksFail).map(name => ({ clientId: client.host, name })),
  )
  const drawn = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      pick: fc.integer({ min: 0, max: 1_000_000 }),
      everybody: fc.boolean(),
      seconds: fc.constantFrom(5, 10, 20),
      percentage: fc.constantFrom(0.01, 0.03, 0.1),
      partitions: fc.constantFrom(0.5, 1, 2),
      atMs: fc.integer({ min: 0, max: Math.floor(chaosUs / US_PER_MS / 2) }),
      durationMs: fc.integer({ min: Math.floor(chaosUs / US_PER_MS / 3), max: Math.floor(chaosUs / US_PER_MS) }),
    }),
    random,
  )
  const limited = possible[drawn.pick % Math.max(1, possible.length)]
  // At most one of five plans has quotas.
  if (drawn.share >= 20 || limited === undefined || room <= 0 || !families.includes('config'))
    return { server: {}, faults: [], words: [], settleMs: 0 }
  const bytes = bytesByClient(basis, operations)
  const [name, value, settleMs] = ((): readonly [QuotaName, number, Millis] => {
    if (limited.name === 'controller_mutation_rate')
      return [limited.name, drawn.partitions, (MAX_PARTITIONS / drawn.partitions) * 1_000]
    if (limited.name === 'request_percentage' || bytes === undefined)
      return ['request_percentage', drawn.percentage, WINDOW_MS]
    // A consumer may read the records of all clients.
    const most = limited.name === 'consumer_byte_rate' ? bytes.reduce((sum, one) => sum + one, 0) : Math.max(...bytes)
    return [limited.name, Math.max(1, Math.ceil(most / drawn.seconds)), 2 * drawn.seconds * 1_000]
  })()
  const action: Fault['action'] = {
    kind: 'alter-client-quota',
    clientId: drawn.everybody ? null : limited.clientId,
    name,
    value,
    durationUs: drawn.durationMs * US_PER_MS,
  }
  return {
    server: SERVER,
    faults: [{ id: firstId, when: { at: drawn.atMs * US_PER_MS }, action }],
    wordsOfFaults: ['client quotas'],
    settleMs,
  }
}
