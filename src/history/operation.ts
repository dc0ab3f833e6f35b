/**
 * A history: the operations and results that clients observed. It is the only input of black-box checkers, and has
 * the same type from the simulator, a JSON Lines file or a real cluster. The fields follow Jepsen (index, time,
 * process, type, f, value).
 *
 * `info` means "may or may not have happened". The operation stays open for ever, so its process id is never used
 * again.
 */
export type OperationType = 'invoke' | 'ok' | 'fail' | 'info'
export type Process = number | 'nemesis'

/** A value that JSON can hold. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json }

/** One line of a history, in Jepsen's shape: the invocation of an operation, or its completion. */
export interface Operation {
  readonly index: number
  /** Virtual microseconds (nanoseconds in imported Jepsen histories). */
  readonly time: number
  readonly process: Process
  readonly type: OperationType
  readonly f: string
  readonly value: Json
  /** A word in our histories; any data in Jepsen's. */
  readonly error?: Json
  /** The client's node, when known. */
  readonly node?: string
  /** The client's name in reports. It is added for the checks of users, and not recorded. */
  readonly client?: string
  /** All other recorded fields; kept on import and export. */
  readonly [extra: string]: Json | undefined
}

/** What clients saw, in order. */
export type History = readonly Operation[]

/*
 * Kafka operations by `f`. Micro-operations have Jepsen's form.
 *
 * send    value: [['send', key, v]] on invoke, [['send', key, [offset, v]]] on ok (offset null under acks=0).
 *         `key` is `topic-partition`; the partition may be unknown on invoke (then key is the topic).
 *         Several sends are a transaction, unless the field `batch` is true: then they are one request.
 * poll    value: [['poll']] on invoke, [['poll', {key: [[offset, v], ...]}]] on ok
 * seek / assign   value: {key: offset | 'earliest' | 'latest'}, the positions from which the consumer goes on, so a
 *                 jump to them is no anomaly. Jepsen's assign has a list of keys, and keeps the positions.
 * reset           value: {key: former position} ; ok: {key: {to, reason}}, the consumer's own reset of its positions
 * assign / revoke of a group member   value: {group, generation, member, partitions: [key, ...]}
 * leader-epochs   ok: {key: [[position, epoch below, epoch from there on], ...]}, the positions at which the leader
 *                 epoch of a reader's batches changes. The epoch below is -1 if the reader got no batch since a seek.
 *                 Recorded after a poll, by readers that know the epochs.
 * list-offsets    value: [key, 'latest' | 'earliest' | timestamp] ; ok: [key, which, offset], -1: none
 *                 A fourth element is the leader epoch of the response. The field `isolation` may be read_committed.
 * create-topic, delete-topic, alter-config, create-partitions   value: {topic, ...}
 * delete-records, reassign, elect-leader                        value: {topic, partition, ...}
 * describe-topic-ids   ok: {topic: id}, the final ids of topics that were created again. Sends and polls name such
 *                      a topic `topic@id`; operations on other ids are not checked.
 * Polls of the drain, which reads everything at the end of a trial, have `drain: true`.
 */
