/** The services of `npm run detect:services`. Each has one mistake. */
import { join } from 'node:path'
import { PACKAGE } from '../../src/base/package-folder.ts'

export interface FaultyService {
  /** The name of its workload. */
  readonly name: string
  /** Holds its program and `trial.config.ts`. */
  readonly folder: string
  /** The anomalies that show its mistake. Any other finding does not count. */
  readonly expected: readonly string[]
}

const servicesIn = (folderOf: (name: string) => string, expected: Record<string, string[]>): FaultyService[] =>
  Object.entries(expected).map(([name, anomalies]) => ({
    name,
    folder: join(PACKAGE, folderOf(name)),
    expected: anomalies,
  }))

export const FAULTY_SERVICES: readonly FaultyService[] = [
  ...servicesIn(name => `bench/detect/services/${name}`, {
    'buffered-commit': ['never-handled'],
    'id-cursor': ['never-handled'],
    'outbox-overtaking': ['out-of-order'],
    'overwritten-loss': ['never-handled', 'wrong-state'],
    profiles: ['wrong-state'],
    'stale-cache': ['wrong-state'],
    wallet: ['wrong-state'],
  }),
  ...servicesIn(() => 'test/e2e/state', {
    'balance-beside-ledger': ['wrong-state'],
    'fallback-value': ['wrong-state'],
    'half-deleted': ['never-handled', 'wrong-state'],
    'hashed-id': ['handled-twice', 'wrong-state'],
    'lifecycle-reset': ['wrong-state'],
    'lost-update': ['wrong-state'],
    'retry-topic': ['never-handled'],
    'stays-pending': ['never-handled', 'wrong-state'],
    'stock-after-marker': ['never-handled', 'wrong-state'],
  }),
]
