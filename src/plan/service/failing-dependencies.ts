/**
 * Generates errors in the dependencies of a service. It is not known in advance whether the service calls other hosts
 * or uses SQLite, so a plan has a fault for each possible dependency. A fault waits for a matching operation, and costs
 * nothing if none occurs.
 */
import fc, { type Arbitrary } from 'fast-check'
import { micros } from '../../nemesis/draw-action.ts'
import type { ActionOf } from '../../nemesis/fault.ts'
import { type Chain, SENDER } from '../scenarios/services.ts'

type Action = ActionOf<'sql-error' | 'store-error' | 'http-error' | 'broker-error'>
type Choice = readonly [weight: number, error: Action['error'], operation: Action['operation']]

const POSTGRES: readonly Choice[] = [
  [5, 'deadlock', 'write'],
  [2, 'disk-full', 'write'],
  [2, 'lock-timeout', 'write'],
  [4, 'statement-timeout', 'statement'],
  [1, 'terminated', 'statement'],
  [1, 'terminated', 'commit'],
  [1, 'connection-lost', 'commit'],
]
/** These errors affect few services, so they are injected in addition to another error. */
const POSTGRES_RARE: readonly Choice[] = [
  [2, 'serialization-failure', 'isolated-write'],
  [1, 'too-many-connections', 'connect'],
]
const STORE: readonly Choice[] = [
  [3, 'conflict', 'store-write'],
  [2, 'full', 'store-write'],
  [2, 'read-only', 'store-write'],
  [4, 'unavailable', 'store-statement'],
  [1, 'closed', 'store-statement'],
  [1, 'closed', 'store-commit'],
  [3, 'response-lost', 'store-commit'],
]
const STORE_RARE: readonly Choice[] = [[1, 'too-many-clients', 'store-connect']]
const SQLITE: readonly Choice[] = [
  [2, 'SQLITE_BUSY', 'sqlite-lock'],
  [1, 'SQLITE_FULL', 'sqlite-write'],
  [1, 'SQLITE_IOERR', 'sqlite-write'],
]
const CALLS: readonly Choice[] = [
  [4, '503', 'call'],
  [2, '429', 'call'],
  [2, 'reset-before', 'call'],
  [2, 'reset-after', 'call'],
]
const BROKERS: readonly Choice[] = [
  [2, 'MESSAGE_TOO_LARGE', 'produce'],
  [2, 'TOPIC_AUTHORIZATION_FAILED', 'produce'],
  [2, 'UNKNOWN_SERVER_ERROR', 'produce'],
]
const COMMITS: readonly Choice[] = [
  [1, 'TOPIC_AUTHORIZATION_FAILED', 'offset-commit'],
  [1, 'GROUP_AUTHORIZATION_FAILED', 'offset-commit'],
  [1, 'UNKNOWN_SERVER_ERROR', 'offset-commit'],
]

/** Most errors occur early, because a kill may block the consumer group for the rest of the fault phase. */
const NTH = fc.oneof({ weight: 3, arbitrary: fc.integer({ min: 1, max: 4 }) }, fc.integer({ min: 5, max: 12 }))
/** An error occurs once, lasts briefly, or outlasts a few retries with backoff. */
const DURATION = fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, micros(200, 2_000), micros(3_000, 15_000))

/** Longer than the retries of kafkajs. */
const BEYOND_RETRIES = micros(12_000, 25_000)
const FIRST = fc.constantFrom(1, 1, 2)
const ONCE = fc.constant(0)

export function failingDependencies({
  database,
}: {
  readonly database?: string | undefined
}): Arbitrary<readonly Chain[]> {
  const statements =
    database === undefined
      ? [errorOf('sql-error', SQLITE)]
      : database === 'postgres'
        ? [errorOf('sql-error', POSTGRES), sometimes(2, errorOf('sql-error', POSTGRES_RARE, FIRST))]
        : [errorOf('store-error', STORE), sometimes(4, errorOf('store-error', STORE_RARE, FIRST))]
  const calls = fc.oneof({ weight: 10, arbitrary: errorOf('http-error', CALLS) }, lateResponse(), noResponse())
  const sends = fc.oneof(
    { weight: 4, arbitrary: errorOf('broker-error', BROKERS) },
    errorOf('broker-error', [[1, 'NOT_ENOUGH_REPLICAS', 'produce-all']], NTH, BEYOND_RETRIES),
  )
  // Commit errors are rare, because every service commits, and most exit on such an error and must be restarted.
  const commits = sometimes(8, errorOf('broker-error', COMMITS))
  return fc
    .tuple(...statements, calls, sometimes(2, sends), commits)
    .map(chains => chains.filter(chain => chain.length > 0))
}

/** Delays a response beyond the usual HTTP client timeouts, and often beyond the consumer's session timeout. */
function lateResponse(): Arbitrary<Chain> {
  return fc
    .tuple(errorOf('http-error', [[1, 'late', 'call']], NTH, ONCE), micros(2_000, 45_000))
    .map(([chain, delayUs]) => chain.map(step => ({ ...step, action: { ...step.action, delayUs } })))
}

/** Leaves two calls without a response. After only one, another instance would take over and hide the stall. */
function noResponse(): Arbitrary<Chain> {
  const call = (nths: Arbitrary<number>) => errorOf('http-error', [[1, 'no-response', 'call']], nths, ONCE)
  return fc
    .tuple(call(NTH), call(fc.constant(1)))
    .map(([first, next]) => [...first, ...next.map(step => ({ ...step, when: { ...step.when, since: 0 } }))])
}

const sometimes = (oneIn: number, chain: Arbitrary<Chain>): Arbitrary<Chain> =>
  fc.oneof(chain, { weight: oneIn - 1, arbitrary: fc.constant([]) })

function errorOf(kind: Action['kind'], choices: readonly Choice[], nths = NTH, durations = DURATION): Arbitrary<Chain> {
  const choice = fc.oneof(...choices.map(([weight, ...drawn]) => ({ weight, arbitrary: fc.constant(drawn) })))
  return fc.tuple(choice, nths, durations).map(([[error, operation], nth, durationUs]): Chain => [
    {
      when: { on: { kind: 'dependency-used', name: operation }, nth, after: 0 },
      action: { kind, target: SENDER, operation, error, once: durationUs === 0, durationUs },
    },
  ])
}
