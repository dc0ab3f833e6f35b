/** Divides the cases of a subject among shards, which take turns with blocks of cases. */
export interface CampaignShard {
  /** From 0. */
  readonly index: number
  readonly of: number
}

export const WHOLE: CampaignShard = { index: 0, of: 1 }

/** The index among all cases of the n-th case of a shard, from 0. */
export function indexInCampaign(nth: number, block: number, { index, of }: CampaignShard): number {
  return (Math.floor(nth / block) * of + index) * block + (nth % block)
}

/** How many of the first `cases` cases belong to a shard. */
export function casesOfShard(cases: number, block: number, { index, of }: CampaignShard): number {
  if (cases === Infinity) return cases
  const turns = Math.floor(cases / (block * of))
  return turns * block + Math.min(block, Math.max(0, cases - (turns * of + index) * block))
}
