/** Writes the files of a Kafka server, batch by batch, as tests of the real backend need them. */
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { type BatchInput, buildBatch } from '../../../src/kafka/protocol/records/record-batch.ts'

export function logDir(): string {
  const folder = mkdtempSync(join(tmpdir(), 'log-dir-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

export const segmentOf = (dir: string, partition: string, base = 0): string =>
  join(dir, partition, `${String(base).padStart(20, '0')}.log`)

export function batchAt(baseOffset: number, partitionLeaderEpoch: number, more: Partial<BatchInput> = {}): Uint8Array {
  const records = [{ timestamp: 1, key: null, value: Uint8Array.of(baseOffset) }]
  return buildBatch({ baseOffset, partitionLeaderEpoch, records, ...more })
}

export function append(dir: string, partition: string, batches: readonly Uint8Array[], base = 0): void {
  mkdirSync(join(dir, partition), { recursive: true })
  appendFileSync(segmentOf(dir, partition, base), Buffer.concat(batches))
}
