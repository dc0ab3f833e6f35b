/** Builds errors in the forms that the add-ons give to their JavaScript, and checks arguments as they do. */
import type { Machine } from '../machine/machine.ts'
import type { Callback } from './events.ts'

/** The error codes of librdkafka that the add-ons know. */
export const ERR = {
  PARTITION_EOF: -191,
  TIMED_OUT: -185,
  STATE: -172,
  TIMED_OUT_QUEUE: -166,
  UNKNOWN_TOPIC_OR_PART: 3,
  TOPIC_AUTHORIZATION_FAILED: 29,
} as const

export interface KafkaError {
  readonly message: string
  readonly code: number
}

export interface TransactionError extends KafkaError {
  readonly isFatal: boolean
  readonly isRetriable: boolean
  readonly isTxnRequiresAbort: boolean
}

export const errorText = ({ memory, rd }: Machine, code: number): string => memory.text(rd.err2str(code))

export const errorOf = (machine: Machine, code: number, message = ''): KafkaError => ({
  message: message || errorText(machine, code),
  code,
})

/** @param at a `rd_kafka_error_t` */
export const readError = (machine: Machine, at: number): KafkaError =>
  errorOf(machine, machine.rd.error_code(at), machine.memory.text(machine.rd.error_string(at)))

/** Reads and frees a `rd_kafka_error_t`, which is NULL after a success. */
export function takeError(machine: Machine, at: number): TransactionError | undefined {
  if (at === 0) return undefined
  const { rd } = machine
  const error = {
    ...readError(machine, at),
    isFatal: rd.error_is_fatal(at) !== 0,
    isRetriable: rd.error_is_retriable(at) !== 0,
    isTxnRequiresAbort: rd.error_txn_requires_abort(at) !== 0,
  }
  rd.error_destroy(at)
  return error
}

export const withoutFlags = ({ message, code }: KafkaError): KafkaError => ({ message, code })

export function check(isValid: boolean, message: string): asserts isValid {
  if (!isValid) throw new Error(message)
}

export function checkCallback(value: unknown, message = 'Need to specify a callback'): asserts value is Callback {
  check(typeof value === 'function', message)
}

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> => Object(value) === value

/** The add-ons take the default for a field of another type, even for the string `'7'`. */
export const integerOr = (value: unknown, otherwise: number): number =>
  typeof value === 'number' ? (Number.isFinite(value) ? Math.trunc(value) : 0) : otherwise

export const textOf = (value: unknown): string => String(value ?? '')
