/**
 * Simulates a power failure on the files of a killed server. Killing a process loses none of its writes, so this
 * truncates each partition's log somewhere after its recovery point, where Kafka has not synced it. The metadata log is
 * synced before writes are acknowledged, and stays intact.
 */
import { existsSync, readdirSync, readFileSync, truncateSync } from 'node:fs'
import { join } from 'node:path'

const BATCH_HEADER_BYTES = 12

/** @returns how many of the unsynced bytes at the end of a partition's log, such as `orders-0`, survive */
export type KeptBytes = (unsynced: number, partition: string) => number

/** @returns the number of bytes that were lost */
export function cutPower(logDir: string, kept: KeptBytes = () => 0): number {
  const recoveryPoints = readRecoveryPoints(logDir)
  const partitions = readdirSync(logDir).filter(name => /-\d+$/.test(name) && !name.startsWith('__cluster_metadata'))
  let lost = 0
  for (const partition of partitions) {
    const folder = join(logDir, partition)
    // Only the active segment is truncated, since Kafka syncs a rolled one before the checkpoint shows it.
    const active = readdirSync(folder)
      .filter(name => /^\d+\.log$/.test(name))
      .sort()
      .at(-1)
    if (active === undefined) continue
    const bytes = readFileSync(join(folder, active))
    const synced = positionOf(bytes, recoveryPoints.get(partition) ?? 0)
    const size = synced + Math.min(bytes.length - synced, kept(bytes.length - synced, partition))
    truncateSync(join(folder, active), size)
    lost += bytes.length - size
  }
  return lost
}

function readRecoveryPoints(logDir: string): Map<string, number> {
  const file = join(logDir, 'recovery-point-offset-checkpoint')
  // A version and a count come first.
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(2) : []
  return new Map(
    lines.map(line => line.split(' ')).map(([topic, partition, offset]) => [`${topic}-${partition}`, Number(offset)]),
  )
}

/** Position of the first batch that begins at this offset or later. */
function positionOf(segment: Buffer, offset: number): number {
  let position = 0
  while (position + BATCH_HEADER_BYTES <= segment.length && segment.readBigInt64BE(position) < offset)
    position += BATCH_HEADER_BYTES + segment.readUInt32BE(position + 8)
  return Math.min(position, segment.length)
}
