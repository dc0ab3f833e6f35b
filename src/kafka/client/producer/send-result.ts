/**
 * The result of one record.
 *
 * A checker may treat definite failures as "did not happen". Timeouts, disconnects and errors that a broker may
 * return after an append are not definite. See "Which client outcomes are definite" in the reference on checkers.
 */

export type SendResult =
  /**
   * `offset` is -1 under acks=0, and for a duplicate if the broker has forgotten its offset; `timestamp` in ms;
   * `topicId` is the zero id when the response has none.
   */
  | {
      readonly ok: true
      readonly topic: string
      readonly topicId: string
      /** Only if the response has no id: the one that the producer knew when it sent the request. */
      readonly requestedTopicId?: string
      readonly partition: number
      readonly offset: number
      readonly timestamp: number
    }
  /** `error`: Kafka's error name, TIMEOUT, DISCONNECTED or PRODUCER_CLOSED. `partition` is -1 when none was chosen. */
  | {
      readonly ok: false
      readonly topic: string
      readonly partition: number
      readonly error: string
      readonly definite: boolean
    }
