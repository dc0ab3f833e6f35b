/**
 * The result of one record, and the Kafka errors that prove that nothing was written.
 *
 * A checker may treat definite failures as "did not happen". Timeouts, disconnects and errors that a broker may
 * return after an append are not definite. See "Which client outcomes are definite" in the reference on checkers.
 */
import { ErrorCode } from '../protocol/errors.ts'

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

/**
 * Errors in a produce response that prove that this request appended nothing. The following are left out, because a
 * broker also returns them after an append that waits for its replicas: NOT_LEADER_OR_FOLLOWER (KAFKA-13574),
 * UNKNOWN_TOPIC_OR_PARTITION and UNKNOWN_TOPIC_ID (a topic deleted meanwhile), KAFKA_STORAGE_ERROR,
 * REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS_AFTER_APPEND, UNKNOWN_SERVER_ERROR. DUPLICATE_SEQUENCE_NUMBER means that the
 * batch is in the log.
 */
const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.INVALID_REQUIRED_ACKS,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_TXN_STATE,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.TRANSACTION_ABORTABLE,
])

export function refusesBeforeAppend(errorCode: number): boolean {
  return REFUSALS.has(errorCode)
}
