/** The services of `npm run bench:detection:services`. Each has one mistake, and a failing plan in `plans`. */
import { join } from 'node:path'
import type { CauseCode } from '../../checkers/catalogue/mistakes.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'

/** A model chose `mistake` and `causes` by reading the service. Do not fit them to what a report prints. */
interface Labels {
  /** The anomalies that show its mistake. Any other finding does not count. */
  readonly expected: readonly string[]
  /** Source text that only the statement with the mistake has. Of a mark without a transaction, it is the mark. */
  readonly mistake: string
  /** The causes that are true of it. Empty: the catalogue has no entry for its mistake. */
  readonly causes: readonly CauseCode[]
  /** Its mistake is only a risk, which has no story. The replay adds this option to make it a failure. */
  readonly option?: string
}

export interface FaultyService extends Labels {
  /** The name of its workload. */
  readonly name: string
  /** Holds its program and `trial.config.ts`. */
  readonly folder: string
  /** The file with the mistake, from `folder`. */
  readonly file: string
}

const WITH_OWN_FOLDER: Readonly<Record<string, Labels>> = {
  'buffered-commit': {
    expected: ['never-handled'],
    mistake: 'await commit([event])',
    causes: ['commit-before-work', 'write-not-awaited'],
  },
  'id-cursor': { expected: ['never-handled'], mistake: 'FROM events WHERE id > $1', causes: ['cursor-skips-row'] },
  'outbox-overtaking': {
    expected: ['out-of-order'],
    mistake: 'NOT sent AND next_attempt_at <= now()',
    causes: ['row-overtaken'],
    option: "ordered: ['POST /changes']",
  },
  'overwritten-loss': {
    expected: ['never-handled', 'wrong-state'],
    mistake: 'c.commitOffsets(',
    causes: ['commit-before-work'],
  },
  profiles: {
    expected: ['wrong-state'],
    mistake: 'DO UPDATE SET version = excluded.version',
    causes: ['stale-write', 'overwritten'],
  },
  'stale-cache': { expected: ['wrong-state'], mistake: 'cache.get(key) ??', causes: ['stale-cache'] },
  wallet: { expected: ['wrong-state'], mistake: 'SELECT balance FROM accounts', causes: ['lost-update'] },
}

const OF_CHECK_STATE: Readonly<Record<string, Labels>> = {
  'balance-beside-ledger': {
    expected: ['wrong-state'],
    mistake: 'INSERT INTO balances',
    causes: ['applied-twice', 'not-idempotent', 'repeated-input'],
  },
  'fallback-value': { expected: ['wrong-state'], mistake: '.catch(() => 0)', causes: ['swallowed-error'] },
  'half-deleted': {
    expected: ['never-handled', 'wrong-state'],
    mistake: 'DELETE FROM users',
    causes: ['marked-done-before-work'],
  },
  'hashed-id': {
    expected: ['handled-twice', 'wrong-state'],
    mistake: 'crypto.randomUUID()',
    causes: ['not-idempotent', 'repeated-input'],
  },
  'lifecycle-reset': {
    expected: ['wrong-state'],
    mistake: 'INSERT INTO orders',
    causes: ['applied-twice', 'not-idempotent', 'repeated-input'],
  },
  'lost-update': { expected: ['wrong-state'], mistake: 'SELECT raised FROM campaigns', causes: ['lost-update'] },
  'retry-topic': { expected: ['never-handled'], mistake: "'giving up:'", causes: ['swallowed-error'] },
  'stays-pending': {
    expected: ['never-handled', 'wrong-state'],
    mistake: 'INSERT INTO applications',
    causes: ['marked-done-before-work'],
  },
  'stock-after-marker': {
    expected: ['never-handled', 'wrong-state'],
    mistake: 'INSERT INTO movements',
    causes: ['marked-done-before-work'],
  },
}

export const FAULTY_SERVICES: readonly FaultyService[] = [
  ...Object.entries(WITH_OWN_FOLDER).map(([name, labels]) => ({
    ...labels,
    name,
    folder: join(PACKAGE, 'bench/detect/services', name),
    file: 'main.js',
  })),
  ...Object.entries(OF_CHECK_STATE).map(([name, labels]) => ({
    ...labels,
    name,
    folder: join(PACKAGE, 'test/e2e/state'),
    file: `services/${name}.js`,
  })),
]
