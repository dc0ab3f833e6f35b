/** Adds up, and puts into words, the calls of a service's API and how stale its reads were. */
import type { ApiCounts } from '../../../checkers/sinks.ts'
import { count, duration, listed } from '../../base/text/words.ts'

export function addApiCounts(sum: ApiCounts, more: ApiCounts): ApiCounts {
  const stale = [sum.staleness ?? [], more.staleness ?? []].flat()
  return {
    consistency: more.consistency,
    calls: sum.calls + more.calls,
    succeeded: Object.fromEntries(Object.entries(more.succeeded).map(([f, n]) => [f, n + (sum.succeeded[f] ?? 0)])),
    ...(stale.length > 0 && {
      staleness: stale.reduce((a, b) => ({
        reads: a.reads + b.reads,
        staleReads: a.staleReads + b.staleReads,
        maxStaleUs: Math.max(a.maxStaleUs, b.maxStaleUs),
      })),
    }),
  }
}

export function apiParts(api: ApiCounts | undefined): readonly string[] {
  if (api === undefined) return []
  const { consistency, calls, succeeded, staleness } = api
  const each = Object.entries(succeeded).map(([f, times]) => `${f} ${times}`)
  const checked = `${listed(consistency)} in ${count(calls, 'call')} (successful: ${each.join(', ')})`
  if (staleness === undefined) return [checked]
  const { reads, staleReads, maxStaleUs } = staleness
  const stale = `${staleReads} of ${count(reads, 'read')} stale, by up to ${duration(maxStaleUs)}`
  return [checked, staleReads === 0 ? 'no stale read' : stale]
}
