/**
 * The exemptions of the verdict on a service: every way in which a step or a value may differ from the reference run,
 * or not be compared, while the trial is valid. The verdict, the summary and the manual all take them from here.
 */

export interface VerdictExemption {
  /** How the summary names it. */
  readonly label: string
  readonly evidence: string
  readonly limit: string
  /** What happens beyond the limit. */
  readonly beyond: string
}

/** If several entries apply to a step, the summary counts it for the first one. */
export const STEP_EXEMPTIONS = {
  unchecked: {
    label: 'not checked',
    evidence: 'The step has `checked: false`, or is a broken record that the trial has added.',
    limit: 'Some other step must be checked, and a record of an unchecked feed must not take effect twice.',
    beyond: 'unknown; `handled-twice`',
  },
  'not-stored': {
    label: 'not acknowledged or kept by Kafka',
    evidence: 'The producer got no acknowledgement, or the final log lacks the record.',
    limit: 'A record that is in the log must take effect, and one that never was there must not.',
    beyond: '`never-handled`; `handled-uncommitted`',
  },
  refused: {
    label: 'refused',
    evidence: 'The request got a status other than 2xx.',
    limit:
      'The service must accept all requests again after the faults. After a 5xx, the request has all results or ' +
      'none. After a 4xx it has none, unless it is also rejected without faults.',
    beyond: '`no-progress`; `limits.lastingRefusals` and `limits.partialRequests`',
  },
  'no-response': {
    label: 'without a response',
    evidence: 'The request timed out, or its connection was closed.',
    limit: 'As for a refused request, but a row without its record, or the reverse, is a failure.',
    beyond: '`no-progress`; `limits.lastingRefusals` and `limits.partialRequests`; `never-handled`',
  },
  'before-first-fetch': {
    label: 'sent before the service began to read',
    evidence: 'The first fetch of the partition asked for a later offset.',
    limit: 'The group had no committed offset, and skips no record after that fetch.',
    beyond: '`limits.skippedRecords`; `skipped-by-new-group`',
  },
  'consumer-lag': {
    label: 'not read yet',
    evidence: 'The service is stuck, which is `no-progress` unless the definition allows it.',
    limit: 'The group has not committed the record.',
    beyond: '`never-handled`',
  },
  'dead-letter': {
    label: 'dead-lettered',
    evidence: 'A sink with the role `dead-letter` has the id, or the entity and values of a step without an id.',
    limit: 'The step is a dead letter in the reference run, too. The service must recover after the faults.',
    beyond: 'the risk `deadLetters`; `limits.partialDeadLetters` and `limits.lastingRefusals`; `no-progress`',
  },
  'own-check': {
    label: 'left to your check',
    evidence: 'The definition has `defaultCheck: false`.',
    limit: 'It has a `check`. Recovery, order and the positions of consumers are still checked.',
    beyond: '`no-progress`',
  },
  'allowed-loss': {
    label: 'lost as allowed',
    evidence: 'The service or the sink allows `never-handled`.',
    limit: 'It is always reported as the risk `lostRecords`. The entry of a sink covers only that sink.',
    beyond: '`never-handled`',
  },
  late: {
    label: 'late',
    evidence: 'The result arrives when the same trial waits longer.',
    limit: 'It arrives within the wait for late work, and is not repeated then. A late dead letter is no result.',
    beyond: '`never-handled`; unknown, or a warning if repeats are allowed',
  },
  overtaking: {
    label: 'lost by overtaking',
    evidence:
      'Without faults, a sample has a result after an earlier step of its entity, and lacks it before that step.',
    limit:
      'The two lie in different partitions, and the service got the later one before it had finished the other. ' +
      'The step keeps the results that it has in both orders, and its id misses no sink.',
    beyond: '`never-handled` or `wrong-state`. Within the limit it is a risk, unless `overtakingSteps` is stated',
  },
  filtered: {
    label: 'ignored by the service',
    evidence:
      'The `filtered` of its feed names the record, all results of its feed are `optional`, or the step belongs to ' +
      'an input variant.',
    limit:
      'The service got the step, which has no result without faults either. Another step of its feed has one. ' +
      'A step of a variant has no error without faults.',
    beyond: '`never-handled`, or unknown if the service rejects the input of the variant',
  },
  'incomplete-entity': {
    label: 'related to an input that failed',
    evidence: 'Another step of its entity was dead-lettered, refused or skipped, and the writes have no ids.',
    limit:
      'The row of the entity is as in a reference run with or without the failed steps. Otherwise each number is ' +
      'that of such a run, or lies between them if several steps failed, and other values are fields of a ' +
      'failed step. Its number of rows lies between those of these runs.',
    beyond: 'unknown, or `wrong-state` if the failed steps do not write that row',
  },
  'racing-steps': {
    label: 'in an order that the writes do not show',
    evidence: 'The steps of an entity are requests or lie in several partitions, and the writes have no ids.',
    limit:
      'The row of the entity is as in a reference run in another order, or has the values of a step that can ' +
      'be last. A service may ignore version 1 after version 2, if that step has an id and is also ignored in ' +
      'this order without faults. It must then have written nothing. ' +
      'No row is missing or surplus in every order, and no value that the entities compete for is given out too often.',
    beyond: 'unknown, or `wrong-state` if the value does not depend on the order',
  },
  'without-id': {
    label: 'checked only by the final state',
    evidence: 'The reference run writes for the step, but keeps its id nowhere.',
    limit:
      'The service got the step, and a value that the input changes is equal in both runs. Without faults, the ' +
      'step changes each sink that others of its kind change, unless a timer or a relay writes that sink.',
    beyond: '`never-handled`; `wrong-state`, or unknown if no value can be compared',
  },
  'not-expected': {
    label: 'in an optional sink, merged or overwritten',
    evidence:
      'The sink also lacks the id without faults. The sink is `optional`, the step has written a row that was later ' +
      'replaced or removed, or the step belongs to an input variant.',
    limit: 'The step has some other result. If it was merged in an intermediate topic, a later record has its key.',
    beyond: '`never-handled`; unknown',
  },
  'allowed-repeat': {
    label: 'repeated as allowed',
    evidence: 'The service or the sink allows `handled-twice`.',
    limit: 'No committed offset moves back, no step has over ten copies, and the service commits the right offsets.',
    beyond: 'the risks `rewoundOffsets`, `rereadRecords` and `copies`; `never-commits`; `commit-off-by-one`',
  },
  'equal-copy': {
    label: 'with equal copies',
    evidence: "The topic has `delivery: 'at-least-once'`.",
    limit:
      'As for an allowed repeat. Key, value and headers are equal, and no stale copy is last in a compacted topic.',
    beyond: '`handled-twice`; `wrong-state`',
  },
  'intermediate-repeat': {
    label: 'repeated between your programs',
    evidence: 'One of your programs reads the topic or gets the call, and `sinks` does not list the topic.',
    limit: 'That program has its results once.',
    beyond: '`handled-twice`',
  },
  'idempotent-repeat': {
    label: 'repeated idempotently',
    evidence: 'The call is a `PUT` or `DELETE`, or has an idempotency key.',
    limit: 'The URL, or the key, is the same in each attempt. The last body that a URL got is compared.',
    beyond: '`handled-twice`',
  },
} as const satisfies Record<string, VerdictExemption>

export type StepExemption = keyof typeof STEP_EXEMPTIONS

const IDS_ARE_CHECKED = '`never-handled`; `handled-twice`'

/** The reasons for which the state comparison leaves out a column or a sink. A pass lists each use as not checked. */
export const VALUE_EXEMPTIONS = {
  varies: {
    label: 'different in runs without faults',
    evidence: 'Two runs without faults disagree, as on random keys.',
    limit:
      'The value is null only where it is null without faults. Two sinks that share it without faults still ' +
      'share it. A text still has the parts on which those runs agree and which come from the input.',
    beyond: '`wrong-state`; `limits.mismatchedValues`; unknown if nothing in a result can be compared',
  },
  ignored: {
    label: 'listed in `ignore`',
    evidence: '`ignore` names the column.',
    limit: 'The row and its other columns are compared.',
    beyond: '`wrong-state`',
  },
  generated: {
    label: 'generated by the database',
    evidence: 'The database may number the column.',
    limit:
      'The values count up in the baseline. Otherwise the service chooses them, and they are compared. ' +
      'A key that only one step has in each of two sinks without faults does not go to a second step.',
    beyond: 'a missing or an unexpected row; `limits.mismatchedValues`',
  },
  batched: {
    label: 'depends on batching',
    evidence: 'The sink differs without faults when all steps are sent at once.',
    limit: 'The items of its lists, the lines of its texts, its sums, or its latest record of each key are equal.',
    beyond: '`wrong-state`, or unknown if none of these can be compared',
  },
  idle: {
    label: 'also written without input',
    evidence: 'A run without input writes the same.',
    limit: 'Such a write does not show that a step was handled.',
    beyond: '`never-handled`',
  },
  intermediate: {
    label: 'input of a service',
    evidence: 'One of your programs reads the topic or gets the call.',
    limit: 'It has each step that it has without faults, and the results of its reader are compared.',
    beyond: '`never-handled`; behind a filter, unknown',
  },
  'per-instance': {
    label: 'one file for each instance',
    evidence: 'Several instances have rows in their own SQLite files.',
    limit: 'The ids are checked across all files.',
    beyond: IDS_ARE_CHECKED,
  },
  undeclared: {
    label: 'not named in the definition',
    evidence: 'The definition names neither the topic nor a pattern of the Redis key.',
    limit: 'It does not show that a step was handled.',
    beyond: '`never-handled`',
  },
} as const satisfies Record<string, VerdictExemption>

/** These apply to a whole sink or trial. */
export const GENERAL_EXEMPTIONS = {
  bookkeeping: {
    label: 'bookkeeping',
    evidence: 'The sink has the role `bookkeeping`.',
    limit: 'It does not show that a step was handled.',
    beyond: '`never-handled`',
  },
  'allowed-state': {
    label: 'allowed',
    evidence: 'The service or the sink allows `wrong-state`.',
    limit: 'No row is missing or repeated.',
    beyond: IDS_ARE_CHECKED,
  },
  'other-order': {
    label: 'another order',
    evidence: 'A reference run with the steps in another order has the same state.',
    limit: 'One order explains the whole sink.',
    beyond: '`wrong-state`, or unknown if the writes do not show the order',
  },
  'cached-topic': {
    label: 'combined by the cache of Kafka Streams',
    evidence: 'Two runs of real processes without faults differ in the number of records in the topic and a changelog.',
    limit:
      'Each key has the same latest value as in the reference run. Each field is compared or listed in `ignore`, ' +
      'the input changes a field that is compared, and `wrong-state` is not allowed.',
    beyond: '`wrong-state` for another latest value, and otherwise unknown',
  },
  'clock-time': {
    label: 'a time from the clock',
    evidence: 'The column follows the clock in two runs without faults.',
    limit:
      'The clocks explain the difference, with a minute to spare, or 15 for whole minutes or a jitter. The tolerance for times is at least 12 hours.',
    beyond: '`limits.shiftedTimes`; beyond the tolerance, `wrong-state`',
  },
  'unfed-topic': {
    label: 'subscribed, but without input',
    evidence: 'The service fetches from a topic that is not in `feeds`.',
    limit: 'One of your programs writes that topic.',
    beyond: 'the topic is listed as not checked',
  },
} as const satisfies Record<string, VerdictExemption>

/** These apply to the calls of an `api`, and to the check of recovery. */
export const CALL_EXEMPTIONS = {
  'failed-call': {
    label: 'failed',
    evidence: 'The call got an error or no response, or its `outcome` says that it failed.',
    limit:
      'Each operation succeeds once, and the final reads succeed. ' +
      'After a 5xx, a 429 or no response, a simulated service accepts writes again.',
    beyond: 'unknown; `no-progress`',
  },
  'discarded-read': {
    label: 'discarded',
    evidence: '`outcome` makes a read with a 404 a failed call.',
    limit: 'No write of its key was acknowledged before it.',
    beyond: 'unknown',
  },
  'replaced-item': {
    label: 'replaced',
    evidence: 'The baseline finds no older item, a later write may have removed it, or `keepsItems` is false.',
    limit: 'The newest item of each key is checked.',
    beyond: '`nonlinearizable`; `not-converged`',
  },
  'usual-refusal': {
    label: 'also refused without faults',
    evidence: 'A run without faults refuses those steps too, or an instance refuses them as a standby does.',
    limit: 'A step that the run without faults accepts is accepted by some instance. No other refusal goes on.',
    beyond: '`no-progress`; `limits.lastingRefusals`',
  },
} as const satisfies Record<string, VerdictExemption>

/**
 * How much damage of each kind one trial may have. More is a failure. Without a limit, a wrong result fails, and other
 * damage is a risk.
 */
export interface DamageLimits {
  /** How many steps may become dead letters although they get their results without faults. */
  readonly deadLetters?: number
  /**
   * How many of those may have changed a row without their id, such as a balance. A retry would change it again.
   * @default 0
   */
  readonly partialDeadLetters?: number
  /** By how many offsets a group may move its committed offset back. */
  readonly rewoundOffsets?: number
  /** How many further copies one step may have in a sink that allows repeats. */
  readonly copies?: number
  /** How many steps may lack a result that `allowed` does not require. */
  readonly lostRecords?: number
  /**
   * How many records a consumer may skip although its group has a committed offset, or had already joined.
   * @default 0 after it has joined
   */
  readonly skippedRecords?: number
  /** How many finished records may be handled again, or left out of commits, without a reason such as a crash. */
  readonly rereadRecords?: number
  /**
   * How many requests may have only some of their results after a 5xx or no response, or any after a 4xx.
   * @default 0
   */
  readonly partialRequests?: number
  /**
   * How many new steps a service may still refuse when its time for recovery is over, while it accepts others.
   * @default 0
   */
  readonly lastingRefusals?: number
  /**
   * How many new records a group may fetch after the faults, in partitions where it no longer commits.
   * @default 0
   */
  readonly uncommittedRecords?: number
  /**
   * How many steps may have different random values or generated keys in two sinks that share them without faults.
   * @default 0
   */
  readonly mismatchedValues?: number
  /**
   * How many times in the final state may differ from the reference run by more than the clocks explain.
   * @default 0
   */
  readonly shiftedTimes?: number
}

/** A larger amount is a risk. The retries during an outage may repeat a step a few times. */
export const USUAL_DAMAGE: Required<DamageLimits> = {
  deadLetters: 0,
  partialDeadLetters: 0,
  rewoundOffsets: 0,
  copies: 10,
  lostRecords: 0,
  skippedRecords: 0,
  rereadRecords: 0,
  partialRequests: 0,
  lastingRefusals: 0,
  uncommittedRecords: 0,
  mismatchedValues: 0,
  shiftedTimes: 0,
}

/** This damage is a wrong result, so its limit is 0 unless the definition states another. */
export const WRONG_RESULTS: readonly (keyof DamageLimits)[] = [
  'partialDeadLetters',
  'partialRequests',
  'lastingRefusals',
  'uncommittedRecords',
  'mismatchedValues',
  'shiftedTimes',
]

/** These are also measured if a user's `check` replaces the default check. */
export const ALWAYS_MEASURED: readonly string[] = [
  'rewoundOffsets',
  'lastingRefusals',
  'uncommittedRecords',
  'skippedRecords',
  'rereadRecords',
] satisfies (keyof DamageLimits)[]

/** The causes that the account of the consumers proves. */
export type AccountCause = 'begins-at-end' | 'commit-omits-partition' | 'new-group-id' | 'never-commits' | 'seeks-back'

export interface AllowedDamage {
  /** What makes it a failure: an entry of `limits`, `ordered`, or a condition. */
  readonly limit: keyof DamageLimits | 'ordered' | 'overtakingSteps'
  /** The value of `ordered` that makes it a failure. It keeps what is named already. If absent, the condition does. */
  readonly ordered?: readonly string[]
  /** The code of its cause, if the damage itself proves one. */
  readonly cause?: 'output-without-key' | 'commits-stopped' | AccountCause
  readonly amount: number
  /** The id of a record or request that shows it. */
  readonly id?: number
  /** A sentence without its full stop. */
  readonly text: string
}
