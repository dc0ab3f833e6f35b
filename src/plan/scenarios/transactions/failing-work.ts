/**
 * Failing work: an application that processes records in transactions has an error of its own once in `failsEach`
 * transactions, after all writes and with its offsets in the transaction. It aborts and repeats the work. Committed and
 * aborted transactions then follow each other closely, where otherwise only faults cause aborts.
 * These draws have their own random stream, see `scenario.ts`.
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
