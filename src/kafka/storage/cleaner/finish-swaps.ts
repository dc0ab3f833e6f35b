/**
 * Completes or discards a cleaning that a crash has interrupted (the first three passes of LogLoader#load). A segment
 * is replaced in these steps, and a crash may happen after any of them:
 * 1. The `.cleaned` files are written and made durable.
 * 2. They are renamed to `.swap` one by one, the log file first.
 * 3. The old segments are renamed to `.deleted`.
 * 4. The `.swap` files get their final names.
 *
 * If a `.cleaned` file exists, the cleaning is discarded: the `.cleaned` files, and all `.swap` files from that offset
 * on, are removed. Any other `.swap` files complete their cleaning: all other files in the offset range of the new
 * segments are removed. This includes producer snapshots, as in Kafka; newer snapshots contain the same information.
 */
import type { Env } from '../../../simulator/api/env.ts'
import { batchSizeOf, isWholeBatchAt, nextOffsetOf } from '../../protocol/records/record-batch.ts'
import { CLEANED_SUFFIX, DELETED_SUFFIX, LOG_SUFFIX, offsetOfFile, SWAP_SUFFIX } from '../file-names.ts'

export function finishSwaps(env: Env, directory: string): void {
  const { disk } = env
  const names = disk.list(directory)
  const cleaned = names.filter(name => name.endsWith(CLEANED_SUFFIX))
  const swaps = names.filter(name => name.endsWith(SWAP_SUFFIX))
  if (cleaned.length + swaps.length === 0) return
  for (const name of names) if (name.endsWith(DELETED_SUFFIX)) disk.remove(`${directory}/${name}`)
  // Infinity if there is no `.cleaned` file: all `.swap` files are valid then.
  const firstCleaned = Math.min(...cleaned.map(offsetIn))
  const isValid = (name: string): boolean => offsetIn(name) < firstCleaned
  for (const name of [...swaps.filter(swap => !isValid(swap)), ...cleaned]) disk.remove(`${directory}/${name}`)
  const valid = swaps.filter(isValid)
  const replaced = valid.filter(name => name.endsWith(LOG_SUFFIX + SWAP_SUFFIX))
  const from = Math.min(...replaced.map(offsetIn))
  const to = Math.max(...replaced.map(name => nextOffset(env, directory, name)))
  for (const name of disk.list(directory)) {
    const offset = offsetIn(name)
    if (!name.endsWith(SWAP_SUFFIX) && offset >= from && offset < to) disk.remove(`${directory}/${name}`)
  }
  for (const name of valid) disk.rename(`${directory}/${name}`, `${directory}/${name.slice(0, -SWAP_SUFFIX.length)}`)
  env.observe({ kind: 'mark', name: valid.length > 0 ? 'cleaning-finished-at-load' : 'cleaning-dropped-at-load' })
}

/**
 * The offset at the start of a segment file's name; NaN for other files, so that every comparison is false.
 */
function offsetIn(name: string): number {
  const digits = name.slice(0, name.indexOf('.'))
  return offsetOfFile(digits, '') ?? Number.NaN
}

function nextOffset(env: Env, directory: string, name: string): number {
  const bytes = env.disk.open(`${directory}/${name}`).view()
  let next = offsetIn(name)
  for (let at = 0; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) next = nextOffsetOf(bytes, at)
  return next
}
