/** Counts the outcomes of operations by function, as the checker `stats` of Jepsen does. */
import type { History } from './operation.ts'

/** For each function, how many of its operations ended with `ok`, `fail` and `info`. */
export type OperationStats = Readonly<Record<string, Readonly<Record<'ok' | 'fail' | 'info', number>>>>

const NONE = { ok: 0, fail: 0, info: 0 }

/** An operation without a completion counts as `info`. */
export function statsOf(history: History): OperationStats {
  const stats = new Map<string, typeof NONE>()
  for (const { f, type } of history) {
    const counts = stats.get(f) ?? { ...NONE }
    stats.set(f, counts)
    if (type === 'invoke') counts.info++
    else {
      counts.info--
      counts[type]++
    }
  }
  return Object.fromEntries(stats)
}

export function addStats(sum: OperationStats | undefined, more: OperationStats): OperationStats {
  const all = new Map(Object.entries(sum ?? {}))
  for (const [f, { ok, fail, info }] of Object.entries(more)) {
    const earlier = all.get(f) ?? NONE
    all.set(f, { ok: earlier.ok + ok, fail: earlier.fail + fail, info: earlier.info + info })
  }
  return Object.fromEntries([...all].sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** Such as `read: 40 ok, 0 fail, 2 info`. */
export const statsLines = (stats: OperationStats = {}): string[] =>
  Object.entries(stats).map(([f, { ok, fail, info }]) => `${f}: ${ok} ok, ${fail} fail, ${info} info`)
