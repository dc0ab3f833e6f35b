/**
 * The exceptions of the verdict on a service: every way in which a step or a value may differ from the reference run,
 * or not be compared, while the trial is valid. ../exemptions.ts has the cases by which a summary counts them.
 */

interface VerdictException {
  readonly evidence: string
  readonly limit: string
  /** What happens beyond the limit. */
  readonly beyond: string
}

export const EXCEPTIONS = {
  declared: {
    evidence:
      'The definition says so, with `checked: false`, `filtered`, `refusals`, `optional`, `allowed`, `delivery`, ' +
      '`ignore`, the role `bookkeeping` or `defaultCheck: false`. The same holds for a broken record, for a step of ' +
      'a variant that is ignored without faults too, and for an id that a later step overwrites or merges.',
    limit:
      'Each setting covers only its own input, sink, column or anomaly. Another step of the feed has a result. An ' +
      'ignored step has none without faults either. An unchecked record takes effect at most once. A copy has the ' +
      'same key, value and headers, and no stale one is last in a compacted topic. The service commits the right offsets.',
    beyond:
      'the anomaly, or unknown. Within the limit, the risks `lostRecords`, `copies`, `rewoundOffsets` and `rereadRecords`',
  },
  indeterminate: {
    evidence:
      'Kafka has not acknowledged or kept the record, a request got no 2xx after a fault, or a call of an `api` has failed.',
    limit:
      'A record takes effect if and only if it is in the log. A request has all results or none, and after a 4xx ' +
      'none, unless it is also rejected without faults. After the faults, some instance accepts each kind of ' +
      'input again, and the final reads succeed.',
    beyond:
      '`never-handled`; `handled-uncommitted`; `no-progress`; `limits.lastingRefusals` and `limits.partialRequests`; unknown',
  },
  'dead-letter': {
    evidence: 'A sink with the role `dead-letter` has the id, or the entity and values of a step without an id.',
    limit:
      '`deadLettered` or `filtered` names the step if it is a dead letter without faults too. The service must recover after the faults.',
    beyond:
      'unknown; `limits.partialDeadLetters` and `limits.lastingRefusals`; `no-progress`. One that needs a fault is the risk `deadLetters`',
  },
  'before-first-fetch': {
    evidence: 'The first fetch of the partition asked for a later offset.',
    limit: 'The group had no committed offset, and skips no record after that fetch.',
    beyond: '`limits.skippedRecords`; `skipped-by-new-group`',
  },
  late: {
    evidence: 'The result arrives when the same trial waits longer.',
    limit: 'It arrives within the wait for late work, and is not repeated then. A late dead letter is no result.',
    beyond: '`never-handled`; unknown, or a note if repeats are allowed',
  },
  'other-order': {
    evidence:
      'A run without faults has the same results in another order that Kafka permits, or without the failed steps of an entity.',
    limit:
      'One order explains the whole sink. If the writes have no ids, the row of an entity may also have the values ' +
      'of a step that can be last or has failed, or numbers between those of such runs. No row is missing or ' +
      'surplus in every order, and no value that entities compete for is given out too often. A step that overtakes ' +
      'another keeps the results that it has in both orders, and its id misses no sink.',
    beyond:
      '`never-handled`; `wrong-state`, or unknown if the writes do not show the order. A loss by overtaking is a ' +
      'risk, unless `overtakingSteps` is stated',
  },
  'without-id': {
    evidence: 'The reference run writes for the step, but keeps its id nowhere.',
    limit:
      'The service got the step, and a value that the input changes is equal in both runs. Without faults, the ' +
      'step changes each sink that others of its kind change, unless a timer or a relay writes that sink.',
    beyond: '`never-handled`; `wrong-state`, or unknown if no value can be compared',
  },
  intermediate: {
    evidence:
      'One of your programs reads the topic, keeps its state there, or gets the call, and `sinks` does not list the topic.',
    limit: 'It has each step that it has without faults, and its reader has its results once.',
    beyond: '`never-handled`; `handled-twice`; behind a filter, unknown',
  },
  'idempotent-repeat': {
    evidence: 'The call is a `PUT` or `DELETE`, or has an idempotency key.',
    limit: 'The URL, or the key, is the same in each attempt. The last body that a URL got is compared.',
    beyond: '`handled-twice`',
  },
  varies: {
    evidence:
      'Two runs without faults disagree on the value, it grows with latency, the database numbers the column, or it follows the clock.',
    limit:
      'The value is null only where it is null without faults, and two sinks that share it there still share it. ' +
      'A repeated SQL statement may set a null to the current time, which is the risk `updatedTimes`. ' +
      'A text keeps the parts on which those runs agree and which come from the input. A generated key of one ' +
      'step does not go to a second. The clocks explain a time, with a minute to spare, or 15 for whole minutes ' +
      'or a jitter. The tolerance for times is at least 12 hours.',
    beyond:
      '`limits.mismatchedValues`; `limits.shiftedTimes`; `wrong-state`; unknown if nothing in a result can be compared',
  },
  batched: {
    evidence:
      'Without faults, the sink differs when all steps are sent at once, or the cache of Kafka Streams combines its records.',
    limit:
      'The items of its lists, the lines of its texts, its sums, or its latest record of each key are equal. ' +
      'Behind a cache, each field is compared or listed in `ignore`, and `wrong-state` is not allowed.',
    beyond: '`wrong-state`, or unknown if none of these can be compared',
  },
  idle: {
    evidence: 'A run without input writes the same.',
    limit: 'Such a write does not show that a step was handled.',
    beyond: '`never-handled`',
  },
  'per-instance': {
    evidence: 'Several instances have rows in their own SQLite files.',
    limit: 'The ids are checked across all files.',
    beyond: '`never-handled`; `handled-twice`',
  },
  'replaced-item': {
    evidence:
      'The baseline of an `api` finds no older item, a later write may have removed it, or `keepsItems` is false.',
    limit: 'The newest item of each key is checked.',
    beyond: '`nonlinearizable`; `not-converged`',
  },
} as const satisfies Record<string, VerdictException>
