/**
 * What the words for one event of a trace consist of. `describe-event.ts` has the table that gives them. The report
 * page, the terminal, `trial diff` and Markdown all take their words from there.
 */

export const EVENT_KINDS = [
  'fault',
  'fault-ended',
  'stopped',
  'started',
  'fenced',
  'elected',
  'isr',
  'truncated',
  'appended',
  'watermark',
  'retention',
  'quorum',
  'group',
  'committed-offset',
  'transaction',
  'retry',
  'failed',
  'call',
  'polled',
  'database',
  'note',
] as const

/** Decides the colour and the sign of an event, and by which filter it is found. */
export type EventKind = (typeof EVENT_KINDS)[number]

/**
 * 0: routine, shown on demand. 1: shown where there is room. 2: a key event, which may explain a failure. The story of
 * a failure raises its own events to 3.
 */
export type Weight = 0 | 1 | 2 | 3

export interface EventWords {
  readonly kind: EventKind
  /** Follows the name of the host: "truncates orders-0 from 3 to 1 (high watermark)". */
  readonly text: string
  /** For the diagram, where little room is: "truncates 3 → 1". */
  readonly label: string
  readonly weight: Weight
  /** What the event is about: partitions as `orders-0`, groups and transactional ids by their names. */
  readonly about: readonly string[]
}

/** Names for the ids that events contain. An id without a known name stays as it is. */
export interface Names {
  /** True in ZooKeeper mode, where some events of the controller mean something else. */
  readonly hasZooKeeper?: boolean
  /** Host of a broker or controller. */
  host(nodeId: number): string
  topic(topicId: string): string
  /** Host on which a member of a group runs. */
  member(memberId: string): string
  /** Transactional id of a producer id, or the host on which the producer runs. */
  producer(producerId: number): string
  /** What a fault did, by the id that it has in the plan. */
  fault(id: number): string
}
