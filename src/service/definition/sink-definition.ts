/** The public type of an entry in `sinks`. The doc comments of the fields are also the API reference of the manual. */
import type { SinkRole } from '../../../checkers/sinks.ts'

/** How the default check treats one sink. */
export interface SinkDefinition {
  /**
   * A record in a `dead-letter` sink needs no result. A `bookkeeping` sink is not checked, and does not show that a
   * record was handled.
   * @default 'result'
   */
  readonly role?: SinkRole
  /**
   * True: only some of the input reaches this sink, even without faults. Its final state is still compared.
   * @default false
   */
  readonly optional?: boolean
  /**
   * Columns or fields that are not compared, such as a count of attempts. A name includes the fields below it, and may
   * lead into JSON, as in `lines[].cents`. A record has `key`, `value` and `headers`; a call has `path`, `query`, `body`
   * and `headers`. Also list a counter of your own, which has gaps after faults, a time that a backoff moves by more
   * than 12 hours, and a text with a date that a jump of the clock changes.
   * @default []
   */
  readonly ignore?: readonly string[]
  /**
   * Only for a topic. `at-least-once` accepts copies of a record. Their key, value and headers must be equal,
   * apart from the fields in `ignore`.
   * @default 'exactly-once'
   */
  readonly delivery?: 'exactly-once' | 'at-least-once'
  /**
   * Anomalies that are no failure in this sink. `handled-twice` accepts repeated rows and a total that has moved too
   * far, `never-handled` the opposite, and `wrong-state` changed values and unexpected rows. Either of the first two
   * accepts both for a total that moves up and down, or that is in a text and no sum of an input field.
   * @default []
   */
  readonly allowed?: readonly ('handled-twice' | 'never-handled' | 'wrong-state')[]
}
