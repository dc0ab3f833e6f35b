/** The themes of conversations, which take turns. */
import { TrialError } from '../../src/base/trial-error.ts'
import { BROKER_LIFECYCLE, REPLICATED_PARTITIONS } from './controller/moves/brokers.ts'
import { QUORUM } from './controller/moves/quorum.ts'
import { type Conversation, drawConversation } from './conversation.ts'
import type { Theme } from './move.ts'
import { CLASSIC_GROUPS } from './moves/classic-groups.ts'
import { CONSUMER_GROUPS } from './moves/consumer-groups.ts'
import { LOG } from './moves/log.ts'
import { SETTINGS } from './moves/settings.ts'
import { SHARE_GROUPS, SHARE_STATE } from './moves/share-groups.ts'
import { TOPIC_ADMINISTRATION } from './moves/topics.ts'
import { TRANSACTIONS } from './moves/transactions.ts'
import { WHOLE_CLUSTER } from './moves/whole-cluster.ts'

export const THEMES: readonly Theme[] = [
  LOG,
  TRANSACTIONS,
  CLASSIC_GROUPS,
  CONSUMER_GROUPS,
  SHARE_GROUPS,
  SHARE_STATE,
  TOPIC_ADMINISTRATION,
  SETTINGS,
  WHOLE_CLUSTER,
  BROKER_LIFECYCLE,
  REPLICATED_PARTITIONS,
  QUORUM,
]

/** @param seed such as `base/log/17`: a base seed, the name of a theme, and a number */
export function conversationOf(seed: string): Conversation {
  const theme = THEMES.find(({ name }) => name === seed.split('/').at(-2))
  if (theme === undefined)
    throw new TrialError('usage', `'${seed}' names no theme`, 'write BASE/THEME/NUMBER, such as conform/log/17')
  return drawConversation(seed, theme, THEMES)
}

export function seedsOf(base: string, themes: readonly string[], count: number): string[] {
  return Array.from(
    { length: count },
    (_, at) => `${base}/${themes[at % themes.length]}/${Math.floor(at / themes.length)}`,
  )
}
