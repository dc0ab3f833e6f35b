/** Conditions are ordinary in production, and must not change a service's result. src/plan/conditions defines them. */
import type { BrokenKind, Feeding } from './feeding.ts'
import type { InputOperation, SendOperation } from './input.ts'

/** Milliseconds, or a text such as `'500ms'`, `'2s'`, `'3m'`, `'1h'` or `'8d'`. */
type Duration = number | string

/**
 * What production can do to a service. A violation within these bounds is a failure. Beyond them it is a risk, which
 * changes neither the verdict nor the exit code. `false` leaves a condition out of all trials.
 */
export interface ConditionOptions {
  /**
   * The latency of calls and statements varies by a few milliseconds, except in Kafka and SQLite. Up to four inserts
   * take a second to commit.
   */
  readonly jitter?: boolean
  /** Several records arrive in several partitions at once, so that a fault hits a batch and instances race. */
  readonly fullBatches?: boolean
  /** Many records of one key arrive at once. */
  readonly keyBursts?: boolean
  /** A partition is empty, or gets no records for some seconds. */
  readonly idlePartitions?: boolean
  /** The input is written in transactions, so the log has commit markers. */
  readonly transactionMarkers?: boolean
  /** The offsets of the input have gaps, as after compaction. No whole batch is missing. */
  readonly offsetGaps?: boolean
  /** The log begins above offset 0. */
  readonly logStartOffset?: boolean
  /** The service starts while all brokers are down for some seconds. Not tried with `restart: 'never'`. */
  readonly startWithoutKafka?: boolean
  /** The service starts while a database is down for some seconds. Not tried with `restart: 'never'`. */
  readonly startWithoutDatabase?: boolean
  /**
   * The longest time that an HTTP host or a database server takes to respond. Kafka and SQLite are not slowed. A probe
   * stays below the service's own timeouts.
   */
  readonly latency?: Duration | false
  /**
   * The largest number of records that wait when the service starts. Most are in one partition, and a probe has at most
   * 1,200.
   */
  readonly backlog?: number | false
  /**
   * The size of the largest record: bytes, or a text such as `'100kB'`. The trial lengthens a text of three or more
   * words, or else adds a field `padding`.
   */
  readonly recordSize?: number | string | false
  /** The longest time for which all brokers are down. */
  readonly kafkaOutage?: Duration | false
  /**
   * The longest time without input. A trial pauses for 11 minutes at most, or until a token has expired; probes wait up
   * to an hour for that. A token gets 401 after its `expires_in`, but only for calls with an id, or where it was
   * accepted before.
   */
  readonly idleTime?: Duration | false
  /**
   * The longest time for which the service is down after a crash, while committed records, offsets and keys expire. Put
   * a stored duration into `ignore`. Not tried with `restart: 'never'`.
   */
  readonly downtime?: Duration | false
  /**
   * The age of the oldest event when it is sent, by its timestamp and by the times in its value. Set it to `false` if
   * the service drops old events on purpose, or they count as lost.
   */
  readonly recordAge?: Duration | false
  /**
   * The largest difference between the clocks of instances, producers and databases. Clocks are only ahead;
   * `--faults clock` also sets them back. Put a stored duration into `ignore`.
   */
  readonly clockSkew?: Duration | false
  /** The input has tombstones and broken values, which must not block other records. */
  readonly brokenRecords?: boolean
  /**
   * Texts of several words are empty, very long, or have characters that databases refuse. Their records need no
   * result, but must not block others.
   */
  readonly awkwardTexts?: boolean
  /** The records of each key must take effect in the order of their partition. */
  readonly ordered?: boolean
  /** A step of an entity overtakes an earlier one in another partition. Missing a sink then fails, unless this is `false`. */
  readonly overtakingSteps?: boolean
  /**
   * Upstream sends some events twice, with the same key, value and headers. A service that only writes topics forwards
   * duplicates, so it gets this, `repeatedRequests` and `rewind` only if you state them.
   */
  readonly repeatedEvents?: boolean
  /** Callers send some HTTP requests twice, at the same time or after the response. */
  readonly repeatedRequests?: boolean
  /** Upstream aborts some transactions, whose records must have no effect. */
  readonly abortedRecords?: boolean
  /** An operator stops the consumers, and resets their groups so that they read all input again. */
  readonly rewind?: boolean
  /** An operator adds a partition to each input topic, and records arrive there. */
  readonly addedPartitions?: boolean
  /** An input topic is created while the service runs. */
  readonly lateTopics?: boolean
}

/** Unless a token is to expire, a trial lets no more time pass without input, whatever `idleTime` is. */
export const LONGEST_PAUSE_MS = 11 * 60_000

export type ConditionName = keyof ConditionOptions

/** The conditions of one run. Each value is a whole number in the unit of its condition, or 1 if that has no unit. */
export type Conditions = { readonly [Name in ConditionName]?: number }

/** `ConditionOptions` with each bound in the unit of its condition. */
export type StatedConditions = { readonly [Name in ConditionName]?: number | boolean }

/** What a definition requires of its service, however it is spelled. */
export interface ResolvedConditions {
  /** What the definition has in `conditions`. */
  readonly stated: StatedConditions
  /** A violation is a failure up to these values, which may be infinite. Any other violation is a risk. */
  readonly bounds: Conditions
  /** No run gets these, unless the user names them. */
  readonly off: readonly ConditionName[]
  /** These are part of the service's own input, so a violation under them is always a failure. */
  readonly ofInput: Conditions
  /** Every run checks the order of each key: in all feeds, or in the named ones. */
  readonly ordered: boolean | readonly string[]
  /** The variants `updates` that the definition states. Any other updates are inferred, and give only risks. */
  readonly statedUpdates?: readonly string[]
  /** The variants `collisions` that the definition requires. */
  readonly statedCollisions?: readonly string[]
}

/** What conditions need to know about a service. */
export interface ServiceFacts {
  readonly conditions: ResolvedConditions
  readonly feeds: readonly string[]
  readonly feeding: Feeding
  readonly input: InputFacts
  readonly hasRequests: boolean
  readonly hasApi?: boolean
  /** The user's `check` may rely on the input of the definition, so runs with an input variant leave it out. */
  readonly hasCheck?: boolean
  /** What a `check` or an arbitrary switches off. Each reason ends with the remedy. */
  readonly switchedOff?: () => readonly { readonly name: string; readonly reason: string }[]
  /** The number of records that an experiment needs. Undefined if it must get as many as a random trial. */
  readonly smallInput?: number | undefined
  /** It has no database, and all its results are topics. */
  readonly onlyForwards?: boolean
  /** No feed has `delete` in its `cleanup.policy`. */
  readonly keepsLogStarts?: boolean
  /** Its `cluster` has too few brokers for the transaction topic, or a producer without idempotence. */
  readonly lacksTransactions?: boolean
  /** For how long the cluster keeps committed offsets, and the records of each feed. */
  readonly retentionsMs?: readonly number[]
  /** The hosts of its database servers. */
  readonly databases: readonly string[]
  /** False: one of its programs has `restart: 'never'`. */
  readonly restarts: boolean
}

/** Plans do not hold what the functions of a definition make of a record. */
export interface InputFacts {
  /** Whether the samples of some entity lie in several topics or partitions. */
  mayOvertake(): boolean
  /** One record of each feed, and the steps of some entities. */
  samples(): readonly (readonly InputOperation[])[]
  repeatsKeys(): boolean
  /** False: the plan was made with another version of the definition. */
  readonly isFed: (send: SendOperation) => boolean
  keyOf(send: SendOperation): Uint8Array | null
  readonly brokenKinds: (send: SendOperation) => readonly BrokenKind[]
  /** Whether a tombstone is legal in its topic, which is compacted or holds captured changes. */
  readonly mayHaveTombstones: (send: SendOperation) => boolean
  /** Stores the values that the arbitraries of its feed generate. */
  withValues(send: SendOperation, seed: number): SendOperation
  /** Runs code that calls `withValues` many times, which is faster so. The code may run again from its start. */
  together<T>(run: () => T): T
  /** The steps of a new entity. There may be none. */
  entity(number: number, firstId: number, seed: number): readonly InputOperation[]
  /** Undefined: its value has no place for more text. */
  enlarged(send: SendOperation, bytes: number): SendOperation | undefined
  /** The record with this text in place of each free text. It needs no side effect. Undefined: it has none. */
  withText(send: SendOperation, text: string): SendOperation | undefined
}

export const conditionEntries = (conditions: Conditions = {}): readonly (readonly [ConditionName, number])[] =>
  Object.entries(conditions) as [ConditionName, number][]

export const hasConditions = (conditions: Conditions | undefined): boolean => conditionEntries(conditions).length > 0

export const onlyConditions = (all: Conditions, isKept: (name: ConditionName, value: number) => boolean): Conditions =>
  Object.fromEntries(conditionEntries(all).filter(([name, value]) => isKept(name, value)))
