/**
 * Makes a transactional application fail in one of every `failsEach` transactions, after it has added all its writes
 * and offsets. It aborts and repeats the work. Committed and aborted transactions then follow each other closely,
 * whereas otherwise only faults cause aborts.
 */
import fc, { type Random } from 'fast-check'
import type { ClientSpec, PlanOperation } from '../../../config/workload.ts'
import type { ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

interface FailingWork extends ScenarioParts {
  readonly operations: readonly PlanOperation[]
}

/** Percentage of plans with failing work, among the plans with applications that process records in transactions. */
const SHARE = 50

export function drawFailingWork(
  { clients, operations }: { readonly clients: readonly ClientSpec[]; readonly operations: readonly PlanOperation[] },
  random: Random,
): FailingWork {
  const { share, failsEach } = drawOne(
    fc.record({ share: fc.integer({ min: 0, max: 99 }), failsEach: fc.constantFrom(2, 2, 3, 5) }),
    random,
  )
  const hosts = new Set(
    clients.flatMap(client =>
      client.kind === 'app' && client.producer.transactionalId !== undefined ? [client.host] : [],
    ),
  )
  const isMeant = (operation: PlanOperation): boolean => operation.f === 'run' && hosts.has(operation.client)
  if (share >= SHARE || !operations.some(isMeant)) return { operations }
  return {
    operations: operations.map(
      operation => (isMeant(operation) ? { ...operation, failsEach } : operation) as PlanOperation,
    ),
    words: ['failing work'],
  }
}
