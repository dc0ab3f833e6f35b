/**
 * Rewrites CreateTopics requests, the only ones that the relay changes. A real controller places replicas at random, so
 * each topic is given the assignment that it had in the simulation. Small segments are requested through
 * `internal.segment.bytes`, as in Kafka's own tests, because `segment.bytes` has a minimum of 1 MiB.
 */
import type { Frame } from '../../simulator/api/network.ts'
import type { Observation, ObservationKind, Observer } from '../../simulator/api/observation.ts'
import { ApiKey, type RequestOf, type ResponseOf } from '../../kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../kafka/protocol/errors.ts'
import { isRequest } from '../../kafka/protocol/frame-bytes.ts'

export const MIN_SEGMENT_BYTES = 1_048_576
const INTERNAL_SEGMENT_BYTES = 'internal.segment.bytes'

type NewTopic = RequestOf<typeof ApiKey.CreateTopics>['topics'][number]

/** Learns from a simulated run where each partition was first placed. */
export class LearnedPlacement implements Observer {
  private readonly topics = new Map<string, (readonly number[])[]>()

  wants(kind: ObservationKind): boolean {
    return kind === 'partition-registered'
  }

  observe(event: Observation): void {
    if (event.kind !== 'partition-registered') return
    const partitions = this.topics.get(event.topic) ?? []
    partitions[event.partition] ??= event.replicas
    this.topics.set(event.topic, partitions)
  }

  /** @returns undefined unless the simulation has had such a topic */
  of({ name, numPartitions, replicationFactor }: NewTopic): NewTopic['assignments'] | undefined {
    const placed = this.topics.get(name)?.slice(0, Math.max(0, numPartitions)) ?? []
    const fits = placed.length === numPartitions && placed.every(({ length }) => length === replicationFactor)
    return fits ? placed.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds: [...brokerIds] })) : undefined
  }
}

/** @param segmentBytes `log.segment.bytes` of the plan */
export function fitCreation(request: Frame, placement: LearnedPlacement, segmentBytes: number): Frame {
  if (!isRequest(request, ApiKey.CreateTopics)) return request
  const topics = request.body.topics.map((topic): NewTopic => {
    const assignments = placement.of(topic)
    const placed = assignments && { assignments, numPartitions: -1, replicationFactor: -1 }
    return { ...topic, ...placed, configs: withSmallSegments(topic.configs, segmentBytes) }
  })
  return { ...request, body: { ...request.body, topics } }
}

function withSmallSegments(configs: NewTopic['configs'], standard: number): NewTopic['configs'] {
  const value = configs.find(({ name }) => name === 'segment.bytes')?.value ?? String(standard)
  if (Number(value) >= MIN_SEGMENT_BYTES || configs.some(({ name }) => name === INTERNAL_SEGMENT_BYTES)) return configs
  return [...configs.filter(({ name }) => name !== 'segment.bytes'), { name: INTERNAL_SEGMENT_BYTES, value }]
}

/** @returns Kafka's error message if it has rejected the configuration of a new topic */
export function refusalIn({ apiKey, body }: Frame): string | undefined {
  if (apiKey !== ApiKey.CreateTopics) return undefined
  const { topics } = body as ResponseOf<typeof ApiKey.CreateTopics>
  const refused = topics.find(({ errorCode }) => errorCode === ErrorCode.INVALID_CONFIG)
  return refused && `topic ${refused.name}: ${refused.errorMessage}`
}
