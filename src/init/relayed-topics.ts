/**
 * Finds the topics to which a relay sends stored rows, as an outbox relay does. A relay cannot avoid duplicates, so
 * `trial init` marks these topics as at-least-once.
 */
import { groupBy } from '../base/group-by.ts'
import { parseSink } from '../base/names/sink-name.ts'
import type { Micros } from '../base/time.ts'
import type { Observed } from './draft.ts'
import type { RowWrite } from '../service/record/writes.ts'

interface Send {
  /** Undefined if the record has no id of an input, as when it names only an id that the service has generated. */
  readonly id: number | undefined
  readonly time: Micros
}

/** @returns the sink names of the topics */
export function relayedTopics({ runState, records }: Pick<Observed, 'runState' | 'records'>): readonly string[] {
  const { committed, searches } = runState.rowWrites
  const inputIds = new Set(records.map(({ id }) => id))
  const sends = runState.operationLog.writes
    .filter(({ sink }) => parseSink(sink).kind === 'topic')
    .flatMap(({ sink, ids, time }) => {
      const own = [...ids].filter(id => inputIds.has(id))
      return (own.length > 0 ? own : [undefined]).map(id => ({ sink, id, time }))
    })
  const changesOf = (table: string) => committed.filter(write => write.table === table && write.hasChanged)
  return [...groupBy(sends, ({ sink }) => sink)].flatMap(([topic, all]) => {
    const withIds = all.filter(({ id }) => id !== undefined)
    const topicSends = withIds.length > 0 ? withIds : all
    return [...searches].some(([table, times]) => isRelayed(topicSends, changesOf(table), times)) ? topic : []
  })
}

/** Without an id, the row of a send is taken to be the latest one that was inserted before it. */
const rowOf = ({ id, time }: Send, changes: readonly RowWrite[]): RowWrite | undefined =>
  id === undefined
    ? changes.findLast(change => change.time <= time && !change.overwrites && !change.isDelete)
    : changes.find(({ transactionIds }) => transactionIds.has(id))

/**
 * Tells whether the sends follow the pattern of a relay: store a row, find it, send it and mark it. A handler may do
 * the same, but only a relay also polls the table while no row waits there.
 */
function isRelayed(sends: readonly Send[], changes: readonly RowWrite[], searches: readonly Micros[]): boolean {
  const storedAt = sends.map(send => rowOf(send, changes)?.time ?? Infinity)
  const areFound = sends.every((send, at) => searches.some(time => storedAt[at]! <= time && time <= send.time))
  const first = Math.min(...storedAt)
  // A real process may be stopped before it has marked its last row, or has searched again.
  const marksRows = changes.some(
    ({ time, overwrites, isDelete }) => (overwrites || isDelete) && time > first && !storedAt.includes(time),
  )
  return areFound && marksRows && searches.some(time => time < first || time > changes.at(-1)!.time)
}
