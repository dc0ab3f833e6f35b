/** Changes the order of a campaign's trials, so that `trial run --watch` shows at once whether an edit has helped. */
import type { CampaignJob } from '../campaign.ts'
import type { CampaignHost } from './executor.ts'

/**
 * Only for the random search, whose jobs do not depend on earlier results.
 * @param failed indices of the trials that run first, if the campaign has them
 */
export async function failuresFirst(
  host: CampaignHost,
  failed: ReadonlySet<number>,
  signal?: AbortSignal,
): Promise<CampaignHost> {
  const last = [...failed].reduce((highest, index) => Math.max(highest, index), -1)
  const taken: CampaignJob[] = []
  while ((taken.at(-1)?.index ?? -1) < last) {
    const job = await host.nextJob()
    if (job === undefined) break
    taken.push(job)
  }
  const ordered = taken.toSorted((a, b) => Number(failed.has(b.index)) - Number(failed.has(a.index)))
  let next = 0
  return {
    ...host,
    async nextJob() {
      // The campaign decides by the number of trials so far, so it is asked about the job in the usual order.
      const usual = taken[next]
      if (usual === undefined) return host.nextJob()
      const isOver = signal?.aborted === true || host.isTimeUp?.() === true || host.isWanted?.(usual) === false
      return isOver ? undefined : ordered[next++]
    },
  }
}
