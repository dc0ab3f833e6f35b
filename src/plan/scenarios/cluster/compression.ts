/**
 * Enables compression in one of four plans. Each producer gets a random codec, and some topics set a different
 * `compression.type`. This is generated last, so that the rest of a plan does not depend on it.
 */
import fc, { type Arbitrary } from 'fast-check'
import { COMPRESSION_TYPES, type CompressionType } from '../../../base/compression-type.ts'
import type { ClientSpec, TopicSpec } from '../../../config/workload.ts'

interface Compressed {
  readonly clients: readonly ClientSpec[]
  readonly topics: readonly TopicSpec[]
  readonly isOn: boolean
}

/** @param readable the codecs that all clients can read. Any other codec is replaced by no compression. */
export function compression(
  clients: readonly ClientSpec[],
  topics: readonly TopicSpec[],
  readable: readonly CompressionType[] = COMPRESSION_TYPES,
): Arbitrary<Compressed> {
  const perClient = fc.constantFrom(...COMPRESSION_TYPES).map(codec => (readable.includes(codec) ? codec : 'none'))
  const perTopic = fc
    .constantFrom(undefined, undefined, undefined, undefined, 'uncompressed', 'lz4', 'snappy', 'gzip', 'zstd')
    .map(codec => (codec === undefined || readable.some(one => one === codec) ? codec : 'uncompressed'))
  return fc
    .tuple(
      fc.integer({ min: 0, max: 3 }).map(n => n === 0),
      fc.tuple(...clients.map(() => perClient)),
      fc.tuple(...topics.map(() => perTopic)),
    )
    .map(([isOn, codecs, stored]) =>
      isOn
        ? {
            clients: clients.map((client, index) =>
              client.kind === 'producer'
                ? { ...client, config: { ...client.config, compressionType: codecs[index]! } }
                : client,
            ),
            topics: topics.map((topic, index) =>
              stored[index] === undefined
                ? topic
                : { ...topic, configs: { ...topic.configs, 'compression.type': stored[index] } },
            ),
            isOn,
          }
        : { clients, topics, isOn },
    )
}
