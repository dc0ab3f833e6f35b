/**
 * Decides which conversations may run side by side. In ZooKeeper mode the deletion of any topic also removes every empty
 * group without offsets, so no topic may be deleted while another conversation has a group.
 */
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'
import type { Conversation } from './conversation.ts'

export interface Batch {
  readonly indexes: readonly number[]
  readonly together: number
  /** The topics of its conversations are deleted only when all have ended. */
  readonly keepsTopics: boolean
}

const sends = ({ steps, afterRestart = [] }: Conversation, ...apiKeys: readonly number[]): boolean =>
  [...steps, ...afterRestart].some(({ move }) => apiKeys.includes(move.apiKey))

/** @param indexes in `all` */
export function batchesOf(indexes: readonly number[], all: readonly Conversation[], together: number): Batch[] {
  const hasGroup = (at: number): boolean => all[at]!.metadata === 'zookeeper' && sends(all[at]!, ApiKey.JoinGroup)
  const deletes = (at: number): boolean => sends(all[at]!, ApiKey.DeleteTopics)
  return [
    { indexes: indexes.filter(at => !hasGroup(at)), together, keepsTopics: false },
    { indexes: indexes.filter(at => hasGroup(at) && deletes(at)), together: 1, keepsTopics: false },
    { indexes: indexes.filter(at => hasGroup(at) && !deletes(at)), together, keepsTopics: true },
  ]
}
