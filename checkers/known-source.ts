/** The two sources of a `known` finding: a known Kafka issue, or a known bug of a client library. */

export const KNOWN_SOURCES = ['kafka', 'client'] as const
type KnownSource = (typeof KNOWN_SOURCES)[number]

export interface KnownCause {
  readonly source: KnownSource
  /** The `--fix` switch that corrects Kafka, or the client library with its version, such as `kafkajs 2.2.4`. */
  readonly fix: string
  /** Where it is documented. */
  readonly link: string
}

export const sourceText = (source: KnownSource): string =>
  source === 'client' ? 'known bug of a client library' : 'known Kafka issue'
