/**
 * Names of partitions while a session lasts: `orders@<topic id>-0`, because a topic may be deleted and created again,
 * which the tap cannot know in advance. Clients name topics by name or by id, as the version of the API demands.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'

export interface TopicIds {
  nameOf(topicId: string): string | undefined
  /** The id of the topic that has this name now. */
  idOf(name: string): string | undefined
  /** True if an earlier topic had this name. */
  isRecreated(name: string): boolean
}

/** A topic in a request or response: one of both is empty, or the zero id. */
export interface NamedTopic {
  readonly name: string
  readonly topicId: string
}

export interface NamedPartition extends NamedTopic {
  readonly partition: number
}

/** Older versions of an API have no topic id, and newer ones no name. */
export const namedPartition = (
  { name = '', topicId = ZERO_UUID }: Partial<NamedTopic>,
  partition: number,
): NamedPartition => ({ name, topicId, partition })

/** A partition as a request and its response name it: by the id of its topic, or by its name. */
export const wireName = ({ name, topicId, partition }: NamedPartition): string =>
  partitionName(topicId === ZERO_UUID ? name : topicId, partition)

export class LogNames {
  private readonly ids: TopicIds

  constructor(ids: TopicIds) {
    this.ids = ids
  }

  /** Undefined for a topic that never existed. */
  partition({ name, topicId, partition }: NamedPartition): string | undefined {
    const known = topicId === ZERO_UUID ? name : this.ids.nameOf(topicId)
    if (known === undefined) return undefined
    const id = topicId === ZERO_UUID ? this.ids.idOf(known) : topicId
    return id === undefined ? undefined : partitionName(`${known}@${id}`, partition)
  }

  isRecreated({ name, topicId }: NamedTopic): boolean {
    return this.ids.isRecreated(topicId === ZERO_UUID ? name : (this.ids.nameOf(topicId) ?? ''))
  }
}
