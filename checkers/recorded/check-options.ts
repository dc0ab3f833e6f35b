/** The options of `checkHistory`, and the check of their types. `trial check` reads its flags into the same options. */
import { inspect } from 'node:util'
import * as z from 'zod/mini'
import { isFields } from '../../src/base/kinds.ts'
import { oneOf } from '../../src/base/setting-values.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { count, findMismatch, type Schema, text, wholeWithin } from '../../src/base/schema.ts'
import type { Json } from '../../src/history/operation.ts'
import { DELIVERY_SEMANTICS } from '../collections/exactly-once-checker.ts'
import { VERSION_ORDERS } from '../isolation/register-versions.ts'
import { notJsonIn } from './operation-lines.ts'

/** The checkers, and what they may assume. Each option but `deadline` is the flag of `trial check` with that name. */
export interface CheckHistoryOptions {
  /**
   * What to look for, such as `kafka-log`, `exactly-once`, `list-append` or `rw-register`.
   * @default ['kafka-log']; with a `model`, its linearizability
   */
  readonly checkers?: readonly string[] | undefined
  /** Checks linearizability for the model of this name in `MODELS`. */
  readonly model?: string | undefined
  /** With a `model`: what the object holds at the start. */
  readonly initial?: Json | undefined
  /**
   * With a `model`: the algorithm.
   * @default 'auto'
   */
  readonly engine?: 'auto' | 'search' | 'monitor' | undefined
  /**
   * The result of a valid history has `orders` that explain it, if the checker looks for an order.
   * @default false
   */
  readonly explain?: boolean | undefined
  /** The limit of search steps. The same limit gives the same verdict on any machine. */
  readonly budget?: number | undefined
  /** Called regularly; true ends the check with `unknown`, unless it has found a violation. */
  readonly deadline?: (() => boolean) | undefined
  /**
   * Values are `[key, value]` tuples, and each key is checked separately.
   * @default detected from the values
   */
  readonly independent?: boolean | undefined
  /**
   * Allows times that go back. Only the order of the operations counts.
   * @default false
   */
  readonly anyTimes?: boolean | undefined
  /**
   * For `exactly-once`: what the pipeline promises.
   * @default 'exactly-once'
   */
  readonly semantics?: 'exactly-once' | 'at-least-once' | 'at-most-once' | undefined
  /**
   * For `list-append` and `rw-register`: the isolation level, such as `read-committed` or `snapshot-isolation`.
   * @default 'strict-serializable'
   */
  readonly consistencyModel?: string | undefined
  /** For `rw-register`: assumptions about the order of versions, beyond the consistency model. */
  readonly versionOrders?: readonly ('wfr-keys' | 'sequential-keys' | 'linearizable-keys')[] | undefined
  /**
   * For Kafka: the weakest setting of the producers.
   * @default 'all'
   */
  readonly acks?: 0 | 1 | -1 | 'all' | undefined
  /**
   * For Kafka: the replication factor of the topics.
   * @default 3
   */
  readonly replicationFactor?: number | undefined
  /**
   * For Kafka: the smallest value while the history was recorded.
   * @default 2
   */
  readonly minInsyncReplicas?: number | undefined
  /**
   * For Kafka: unclean leader election was enabled.
   * @default false
   */
  readonly unclean?: boolean | undefined
  /**
   * For Kafka: the producers were idempotent.
   * @default true
   */
  readonly idempotence?: boolean | undefined
  /**
   * For Kafka: the producers retried.
   * @default true
   */
  readonly retries?: boolean | undefined
  /**
   * For Kafka: `max.in.flight.requests.per.connection`.
   * @default 5
   */
  readonly maxInFlight?: number | undefined
  /**
   * For Kafka: the isolation level of the consumers.
   * @default 'read_uncommitted'
   */
  readonly isolation?: 'read_uncommitted' | 'read_committed' | undefined
  /**
   * For Kafka: the largest number of brokers that had lost unsynced data at the same time.
   * @default 0
   */
  readonly lossyCrashes?: number | undefined
  /**
   * The history ends with a read of every partition to its end, or with an emptied queue.
   * @default for `kafka-log`, true if polls have `drain: true`; for other checkers, true
   */
  readonly drained?: boolean | undefined
  /**
   * For Kafka: clients sent equal values, which offsets tell apart.
   * @default false
   */
  readonly equalValues?: boolean | undefined
  /** For Kafka: by partition, the first offset that retention has kept, such as `{ 'orders-0': 120 }`. */
  readonly logStart?: { readonly [partition: string]: number } | undefined
  /**
   * For `set-full`: stale reads are violations.
   * @default false
   */
  readonly linearizable?: boolean | undefined
  /**
   * For `total-queue`: a message may come out more than once.
   * @default false
   */
  readonly duplicates?: boolean | undefined
  /**
   * For `bank`: the total of all balances.
   * @default that of a read before the first transfer
   */
  readonly total?: number | bigint | undefined
  /**
   * For `bank`: the names of the accounts.
   * @default the accounts that most reads show
   */
  readonly accounts?: readonly string[] | undefined
  /**
   * For `bank`: accounts may be overdrawn.
   * @default false
   */
  readonly negativeBalances?: boolean | undefined
}

export const ENGINES = ['auto', 'search', 'monitor'] as const
export const ISOLATION_LEVELS = ['read_uncommitted', 'read_committed'] as const

/** The least and the largest value of each number. */
export const OPTION_RANGES = {
  budget: [1, Number.MAX_SAFE_INTEGER],
  replicationFactor: [1, 100],
  minInsyncReplicas: [1, 100],
  maxInFlight: [1, 1_000_000],
  lossyCrashes: [0, 1_000],
} as const

const within = ([least, most]: readonly [number, number]) => wholeWithin(least, most)

const OPTIONS = {
  checkers: z.array(text),
  model: text,
  initial: z.custom(value => notJsonIn(value) === undefined, 'a value that JSON can hold'),
  engine: z.enum(ENGINES),
  explain: z.boolean(),
  budget: within(OPTION_RANGES.budget),
  deadline: z.custom(value => typeof value === 'function', 'a function'),
  independent: z.boolean(),
  anyTimes: z.boolean(),
  semantics: z.enum(DELIVERY_SEMANTICS),
  consistencyModel: text,
  versionOrders: z.array(z.enum(VERSION_ORDERS)),
  acks: z.literal([0, 1, -1, 'all']),
  replicationFactor: within(OPTION_RANGES.replicationFactor),
  minInsyncReplicas: within(OPTION_RANGES.minInsyncReplicas),
  unclean: z.boolean(),
  idempotence: z.boolean(),
  retries: z.boolean(),
  maxInFlight: within(OPTION_RANGES.maxInFlight),
  isolation: z.enum(ISOLATION_LEVELS),
  lossyCrashes: within(OPTION_RANGES.lossyCrashes),
  drained: z.boolean(),
  equalValues: z.boolean(),
  logStart: z.record(z.string(), count, 'an object of offsets'),
  linearizable: z.boolean(),
  duplicates: z.boolean(),
  total: z.custom(value => typeof value === 'bigint' || Number.isSafeInteger(value), 'a whole number'),
  accounts: z.array(text),
  negativeBalances: z.boolean(),
} satisfies Record<keyof CheckHistoryOptions, Schema>
const optionsSchema = z.partial(z.object(OPTIONS))

/** A misspelled option would otherwise check another promise than the caller means. @throws TrialError('usage') */
export function refuseWrongOptions(options: CheckHistoryOptions): void {
  const example = "for example { checkers: ['list-append'], consistencyModel: 'serializable' }"
  if (!isFields(options)) throw new TrialError('usage', 'the options of checkHistory must be an object', example)
  for (const name of Object.keys(options)) oneOf('option of checkHistory', name, Object.keys(OPTIONS))
  const wrong = findMismatch(optionsSchema, options)
  if (wrong !== undefined)
    throw new TrialError(
      'usage',
      `the option ${wrong.path} must be ${wrong.expected}, not ${inspect(wrong.value, { depth: 0 })}`,
      'docs/reference/api.md describes each option, under CheckHistoryOptions',
    )
  if (options.initial !== undefined && options.model === undefined)
    throw new TrialError('usage', 'the option initial needs a model', "for example { model: 'register', initial: 0 }")
}
