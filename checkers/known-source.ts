/** Tells the two sources of a `known` finding apart: a known Kafka issue, or a known bug of a client library. */
import type { Finding } from './contract.ts'

type Known = Pick<NonNullable<Finding['known']>, 'mend'>

/** A client is named with its version, `kafkajs 2.2.4`, also in stored results; the id of a fix is one word. */
export const isClientBug = ({ mend }: Known): boolean => mend.includes(' ')

export const sourceOf = (known: Known): string =>
  isClientBug(known) ? 'known bug of a client library' : 'known Kafka issue'
