/** What the definition of a service asks of the records that a plan sends to it. */

/** In the order in which plans draw them. */
export const BROKEN_KINDS = [
  'not-json',
  'truncated',
  'empty',
  'other-shape',
  'magic-byte',
  'tombstone',
  'wrong-type',
] as const

/** What is wrong with the value of a record. */
export type BrokenKind = (typeof BROKEN_KINDS)[number]

export interface Feeding {
  /** By topic, the broken values that it gets. */
  readonly broken: Readonly<Record<string, readonly BrokenKind[]>>
  /** Topics that are created while the service runs. */
  readonly lateTopics: readonly string[]
  /** Number of further records that wait when the service starts; 0: only some plans have a backlog, a small one. */
  readonly backlog: number
  /** A small backlog fills a plan up to so many records. */
  readonly maxRecords: number
  /** Percentage of the plans that get no faults, for what is only checked without them. */
  readonly faultFreePercent: number
}
