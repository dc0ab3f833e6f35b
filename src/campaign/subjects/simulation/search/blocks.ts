/**
 * How the trials of a campaign are divided. The search that learns begins anew with each block of trials, so that
 * blocks are independent, and a shard takes whole blocks. In a random search each trial is independent.
 */
import { type CampaignShard, casesOfShard } from '../../core/shards.ts'

export const SEARCHES = ['learning', 'random'] as const
export type Search = (typeof SEARCHES)[number]

export const BLOCK_TRIALS = 500

export const blockOf = (search: Search | undefined): number => (search === 'learning' ? BLOCK_TRIALS : 1)

export const trialsOfShard = (trials: number, search: Search, shard: CampaignShard): number =>
  casesOfShard(trials, blockOf(search), shard)
