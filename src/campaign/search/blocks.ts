/**
 * How the trials of a campaign are divided. The search that learns begins anew with each block of trials, so that
 * blocks are independent, and a shard takes whole blocks. In a random search each trial is independent.
 */
import { type CampaignShard, WHOLE } from '../core/shards.ts'

export const SEARCHES = ['learning', 'random'] as const
export type Search = (typeof SEARCHES)[number]

export const BLOCK_TRIALS = 500

export { type CampaignShard, WHOLE }

const unitOf = (search: Search): number => (search === 'learning' ? BLOCK_TRIALS : 1)

/** The index in the campaign of the n-th trial of a shard, from 0. */
export function indexInCampaign(nth: number, search: Search, { index, of }: CampaignShard): number {
  const unit = unitOf(search)
  return (Math.floor(nth / unit) * of + index) * unit + (nth % unit)
}

/** The inverse of `indexInCampaign`. */
export function placeInShard(index: number, search: Search, { of }: CampaignShard): number {
  const unit = unitOf(search)
  return Math.floor(index / (unit * of)) * unit + (index % unit)
}

export function trialsOfShard(trials: number, search: Search, { index, of }: CampaignShard): number {
  const unit = unitOf(search)
  const turns = Math.floor(trials / (unit * of))
  const rest = trials - turns * unit * of
  return turns * unit + Math.min(unit, Math.max(0, rest - index * unit))
}
