/** Notes which topics and groups the requests of a service name. `trial init` learns from them what the source hides. */
import { decodeSubscription } from '../../client/group/consumer-protocol.ts'
import type { Frame } from '../../env/network.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import type {
  ConsumerGroupHeartbeatRequest,
  FetchRequest,
  JoinGroupRequest,
  MetadataRequest,
  ProduceRequest,
} from '../../protocol/generated/types.ts'
import { DecodeError } from '../../protocol/wire.ts'
import type { ConnectionTap } from '../../wire/tap/tap.ts'
import { optionalKey } from '../../../workloads/outside.ts'

/** A run that is given these fills them. */
export const REQUESTED_TOPICS = optionalKey<RequestedTopics>('service-requested-topics')

/** Plain data, because the config file may have loaded this package a second time. */
export interface RequestedTopics {
  /** Subscribed to, or fetched. */
  readonly reads: Set<string>
  readonly writes: Set<string>
  /** Named in a Metadata request. A client that creates no topics gets no further while they do not exist. */
  readonly lookedUp: Set<string>
  readonly groups: Set<string>
}

export const noRequestedTopics = (): RequestedTopics => ({
  reads: new Set(),
  writes: new Set(),
  lookedUp: new Set(),
  groups: new Set(),
})

/** @param topicOf finds the name for the id that newer requests have instead */
export function noteTopics(
  { reads, writes, lookedUp, groups }: RequestedTopics,
  topicOf: (id: string) => string | undefined,
): ConnectionTap {
  const add = (into: Set<string>, name: string | null | undefined, id?: string): void => {
    const known = name || (id === undefined ? undefined : topicOf(id))
    if (known) into.add(known)
  }
  const request = ({ apiKey, body }: Frame): void => {
    if (apiKey === ApiKey.Metadata) for (const { name } of (body as MetadataRequest).topics ?? []) add(lookedUp, name)
    else if (apiKey === ApiKey.Fetch)
      for (const { topic, topicId } of (body as FetchRequest).topics) add(reads, topic, topicId)
    else if (apiKey === ApiKey.Produce)
      for (const { name, topicId } of (body as ProduceRequest).topicData) add(writes, name, topicId)
    else if (apiKey === ApiKey.JoinGroup) {
      const { groupId, protocols } = body as JoinGroupRequest
      add(groups, groupId)
      for (const { metadata } of protocols) for (const topic of subscribedIn(metadata)) add(reads, topic)
    } else if (apiKey === ApiKey.ConsumerGroupHeartbeat) {
      const { groupId, subscribedTopicNames } = body as ConsumerGroupHeartbeatRequest
      add(groups, groupId)
      for (const topic of subscribedTopicNames ?? []) add(reads, topic)
    }
  }
  return { request, response() {}, closed() {} }
}

/** Empty for what is no subscription of a consumer. */
function subscribedIn(metadata: Uint8Array): readonly string[] {
  try {
    return decodeSubscription(metadata).topics
  } catch (error) {
    if (error instanceof DecodeError || error instanceof RangeError) return []
    throw error
  }
}
