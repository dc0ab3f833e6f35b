/**
 * Hashes the topic metadata that a group's assignment depends on: id, name, partitions and racks of each subscribed
 * topic. The hash is stored with the group epoch (KIP-1101). When it changes, the group epoch increases.
 *
 * Unlike Kafka's hash, this hash consists of two CRCs. It is only ever compared for equality.
 */
import { crc32c } from '../../../../base/crc32c.ts'
import type { MetadataImage, TopicImage } from '../../../metadata/metadata-image.ts'

const encoder = new TextEncoder()

/** Hashes of single topics, cached until metadata changes (Kafka: topicHashCache). */
export class TopicHashes {
  private readonly image: MetadataImage
  private readonly cached = new Map<string, string>()

  constructor(image: MetadataImage) {
    this.image = image
  }

  /** Call when topics or racks may have changed. */
  clear(): void {
    this.cached.clear()
  }

  /** Combined hash of a group's topics; 0 when none of them exists. */
  of(topics: ReadonlySet<string>): number {
    const lines: string[] = []
    for (const name of [...topics].sort()) {
      const topic = this.image.topicByName(name)
      if (topic !== undefined) lines.push(this.line(topic))
    }
    return lines.length === 0 ? 0 : hashOf(lines.join('\n'))
  }

  private line(topic: TopicImage): string {
    const cached = this.cached.get(topic.id)
    if (cached !== undefined) return cached
    const line = `${topic.id} ${hashOf(`${topic.name} ${[...topic.partitions].map(([index, { replicas }]) => `${index}:${racksOf(this.image, replicas)}`).join(' ')}`)}`
    this.cached.set(topic.id, line)
    return line
  }
}

/**
 * Joins a CRC of 32 bits and 20 bits of a second CRC. Collisions are rarer than with one CRC, and the result is still a
 * safe integer.
 */
function hashOf(text: string): number {
  return crc32c(encoder.encode(text)) * 0x100000 + (crc32c(encoder.encode(`${text}\n`)) & 0xfffff)
}

function racksOf(image: MetadataImage, replicas: readonly number[]): string {
  return replicas
    .map(id => image.brokers.get(id)?.rack ?? '')
    .sort()
    .join(',')
}

/** The existing topics among `topics`, sorted by id. */
export function subscribedTopicImages(image: MetadataImage, topics: Iterable<string>): TopicImage[] {
  const found: TopicImage[] = []
  for (const name of topics) {
    const topic = image.topicByName(name)
    if (topic !== undefined) found.push(topic)
  }
  return found.sort((a, b) => (a.id < b.id ? -1 : 1))
}
