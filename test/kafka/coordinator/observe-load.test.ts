/** Tests which values count as outdated when the cleaner replaces segments between two reads of a load. */
import { expect, it, vi } from 'vitest'
import {
  coordinatorRecord,
  encodeCoordinatorKey,
  encodeCoordinatorValue,
} from '../../../src/kafka/coordinator/coordinator-record.ts'
import { GroupState } from '../../../src/kafka/coordinator/group/group-state.ts'
import { LoadObserver } from '../../../src/kafka/coordinator/runtime/observe-load.ts'
import { buildBatch } from '../../../src/kafka/protocol/records/record-batch.ts'
import { DiskError } from '../../../src/simulator/api/disk.ts'
import { CompactedLog, RETENTION_MS } from '../storage/cleaner/compacted-log.ts'

const commitOf = (group: string, offset: number | null) =>
  coordinatorRecord('OffsetCommit', { group, topic: 'orders', partition: 0 }, offset === null ? null : { offset })

/** Group a is deleted at offset 3, group b gets a new value at offset 4, and group c keeps its value. */
const RECORDS = [commitOf('a', 1), commitOf('b', 1), commitOf('c', 1), commitOf('a', null), commitOf('b', 2)]

/** Reads the first records, and lets the cleaner run: its second round removes the tombstone. */
function load(count: number, rounds: number, afterCleaning?: (compacted: CompactedLog) => void): LoadObserver {
  const compacted = new CompactedLog()
  for (const record of RECORDS) {
    const key = encodeCoordinatorKey(record)
    const value = encodeCoordinatorValue(record)
    compacted.write(buildBatch({ records: [{ timestamp: compacted.env.clock, key, value }] }))
  }
  const observer = new LoadObserver({ record() {}, endTransaction() {} })
  observer.follow(compacted.log.segments)
  for (const [offset, record] of RECORDS.slice(0, count).entries())
    observer.record(record, { offset, timestamp: 0, producerId: -1, producerEpoch: -1 })
  for (let round = 0; round < rounds; round++) compacted.write(`z=${round}`).clean().later(RETENTION_MS)
  afterCleaning?.(compacted)
  observer.follow(compacted.log.segments)
  return observer
}

it('a value is outdated if its tombstone is removed before the load has reached it', () => {
  const observer = load(3, 2)
  expect(observer.outdatedValues).toMatchObject([{ offset: 0, readUpTo: 2 }])
  expect([...observer.replayOthers(new GroupState()).groups.keys()]).toEqual(['b', 'c'])
})

it.each([
  ['the tombstone is still there', 3, 1],
  ['the load has read the tombstone', 4, 2],
  ['the load has not read the value', 0, 2],
])('no value is outdated if %s', (_, count, rounds) => expect(load(count, rounds).outdatedValues).toEqual([]))

it('the observer does not run into a bad sector, which would take the log directory offline', () => {
  const observer = load(3, 2, ({ log }) => {
    for (const method of ['read', 'view'] as const)
      vi.spyOn(log.segments[0]!.log, method).mockImplementation(() => {
        throw new DiskError('EIO', 'segment')
      })
  })
  expect(observer.outdatedValues).toMatchObject([{ offset: 0 }])
})
