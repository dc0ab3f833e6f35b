/**
 * Operations that change a reader's position, as the checks of its polls use them:
 *
 *   assign                   {key: 'earliest' | 'latest' | offset}, or Jepsen's list of keys. With a list the reader
 *                            keeps its position on partitions that it had before, unless the field
 *                            `seek-to-beginning?` is true
 *   subscribe, unsubscribe   any value: the group assigns the partitions
 *   seek                     {key: 'earliest' | 'latest' | offset}
 *   reset                    {key: anything}: the consumer chose the position itself, so the next offset may be any
 */
import type { Json, Operation } from '../../src/history/operation.ts'
import { isOffset } from '../offset.ts'
import { keysOf, readerOf } from './operation-parts.ts'
import type { PollOrder } from './poll-order.ts'

export function moveReader(polls: PollOrder, operation: Operation): void {
  const { f, type, value } = operation
  const reader = readerOf(operation)
  // A `subscribe` of unknown outcome may have subscribed the reader.
  if (f !== 'seek' && f !== 'reset' && (type === 'ok' || (type === 'info' && f === 'subscribe')))
    polls.subscribe(reader, f === 'subscribe')
  if (f === 'assign' && Array.isArray(value)) {
    if (type !== 'ok' && type !== 'info') return
    const keys = (value as readonly Json[]).map(String)
    if (operation['seek-to-beginning?'] === true) {
      // The reader loses its positions on all partitions, and begins at offset 0 of the listed ones.
      polls.move(reader, f, undefined)
      polls.begin(
        reader,
        keys.map(key => [key, 0]),
        true,
      )
    } else polls.assign(reader, keys)
    return
  }
  // `assign`, `subscribe` and `unsubscribe` replace the reader's partitions, and with them all its positions.
  const isAnew = f !== 'seek' && f !== 'reset'
  const keys = isAnew ? undefined : keysOf(value)
  // The completion of a seek or reset may lack the partitions. Its invocation has then moved the reader already.
  if (isAnew || keys !== undefined || type === 'invoke') polls.move(reader, f, keys)
  if (type === 'invoke')
    polls.begin(
      reader,
      f === 'assign' || f === 'seek' ? beginsOf(value) : (keys ?? []).map(key => [key, undefined]),
      isAnew || keys === undefined,
    )
}

function beginsOf(value: Json): (readonly [key: string, offset: number | undefined])[] {
  if (keysOf(value) === undefined) return []
  return Object.entries(value as { readonly [key: string]: Json }).map(([key, where]) => [
    key,
    where === 'earliest' ? 0 : isOffset(where) ? where : undefined,
  ])
}
