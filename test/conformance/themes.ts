/** The themes of conversations, which take turns. */
import { TrialError } from '../../src/base/trial-error.ts'
import { METADATA_MODES, type MetadataMode } from '../../src/config/cluster.ts'
import { MODE_NAMES } from '../../src/config/metadata-modes.ts'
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
import { ZOOKEEPER_THEMES } from './zookeeper/themes.ts'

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

export const THEMES_OF: Readonly<Record<MetadataMode, readonly Theme[]>> = {
  kraft: THEMES,
  zookeeper: ZOOKEEPER_THEMES,
}

/** Before the theme in a seed. */
const PREFIXES: Readonly<Record<MetadataMode, string>> = { kraft: '', zookeeper: 'zookeeper:' }

/** @param seed such as `base/log/17` or `base/zookeeper:log/17`: a base seed, a theme, and a number */
export function conversationOf(seed: string): Conversation {
  for (const mode of METADATA_MODES) {
    const theme = THEMES_OF[mode].find(({ name }) => PREFIXES[mode] + name === seed.split('/').at(-2))
    if (theme !== undefined) return drawConversation(seed, theme, THEMES_OF[mode])
  }
  throw new TrialError('usage', `'${seed}' names no theme`, 'write BASE/THEME/NUMBER, such as conform/log/17')
}

/** @param themes undefined: all of the mode @throws TrialError('usage') for a theme that the mode does not have */
export function seedsOf(base: string, mode: MetadataMode, themes: readonly string[] | undefined, count: number) {
  const known = THEMES_OF[mode].map(({ name }) => name)
  const chosen = themes ?? known
  const lacking = chosen.find(name => !known.includes(name))
  if (lacking !== undefined)
    throw new TrialError('usage', `${MODE_NAMES[mode]} has no theme ${lacking}`, `choose from ${known.join(', ')}`)
  return Array.from(
    { length: count },
    (_, at) => `${base}/${PREFIXES[mode]}${chosen[at % chosen.length]}/${Math.floor(at / chosen.length)}`,
  )
}
