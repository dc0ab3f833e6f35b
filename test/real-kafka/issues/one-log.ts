/** Scenes about the log of a single broker: a search by timestamp, and damage on its disk. */
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs'
import { batchPositions } from '../../../src/kafka/protocol/records/record-batch.ts'
import { defineScene } from '../scene.ts'
import { JavaError } from '../stage/java-clients.ts'
import { ONE_BROKER } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'
import type { Topic } from '../stage/topic.ts'

/** Overwrites one byte in place, as a disk would. */
function damage(topic: Topic, positionIn: (segment: Buffer) => number, byte: number): void {
  const file = openSync(topic.firstSegment(), 'r+')
  writeSync(file, Buffer.of(byte), 0, 1, positionIn(readFileSync(file)))
  closeSync(file)
}

const NINE = '9'.charCodeAt(0)

/** What a Java consumer gets, which checks CRCs. */
async function consume(stage: Stage, topic: Topic, last: string): Promise<string[] | 'corrupt'> {
  const reader = await (await stage.consumer()).assign(topic)
  try {
    return await reader.takeThrough(last)
  } catch (error) {
    if (error instanceof JavaError && error.message.includes('Record is corrupt')) return 'corrupt'
    throw error
  }
}

async function offsetForTime(stage: Stage, topic: Topic, timestamp: number): Promise<number | null> {
  const [offset] = await (await stage.consumer()).call('offsetForTime', topic.name, 0, timestamp)
  return offset === undefined ? null : Number(offset)
}

async function searchAfterDeletion(stage: Stage, isControl: boolean): Promise<number | null> {
  // Segments roll by the timestamps of their records.
  const topic = await stage.topic(isControl ? {} : { 'segment.ms': 60_000 })
  const start = Date.now() - 300_000
  for (const ms of [100, 1, 120_000]) await topic.produce(['v'], { timestamp: start + ms })
  await topic.deleteRecords(1)
  return offsetForTime(stage, topic, start + 50)
}

async function searchAfterCompaction(stage: Stage, isControl: boolean): Promise<number | null> {
  const topic = await stage.topic({
    'cleanup.policy': isControl ? 'delete' : 'compact',
    'segment.ms': 60_000,
    'segment.bytes': 2 ** 20,
    'min.cleanable.dirty.ratio': 0,
  })
  const start = Date.now() - 300_000
  // Two segments with such values are too large for the cleaner to merge them.
  const padding = ' '.repeat(700_000)
  for (const [nth, record] of [`a=old${padding}`, `a=new${padding}`, 'b=last'].entries())
    await topic.produce([record], { timestamp: start + nth * 100_000 })
  if (!isControl) await stage.until('the cleaner', async () => (await topic.read()).length === 2)
  return offsetForTime(stage, topic, start + 50)
}

const timestampBelowLogStart = defineScene({
  id: 'timestamp-below-log-start',
  does:
    'The only matching record of the first segment is deleted with `DeleteRecords`. In another topic, the cleaner ' +
    'empties the first segment. For both, `offsetsForTimes` of a Java consumer returns null, although the second ' +
    'segment has a matching record.',
  control: 'All records are in one segment, and the other topic is not compacted.',
  shape: ONE_BROKER,
  play: async (stage, isControl) => [
    await searchAfterDeletion(stage, isControl),
    await searchAfterCompaction(stage, isControl),
  ],
  harm: [null, null],
  harmless: [2, 1],
})

const beyondCrc = defineScene({
  id: 'served-beyond-crc',
  does: 'One byte in the offset of a batch changes on disk. A Java consumer gets no error, and skips the next record.',
  control: 'The byte is in the value of a record, which the CRC covers.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    for (const value of ['first', 'second', 'third', 'last']) await topic.produce([value])
    if (isControl) damage(topic, segment => segment.indexOf('second'), NINE)
    else damage(topic, segment => batchPositions(segment)[1]! + 7, 2)
    return consume(stage, topic, 'last')
  },
  harm: ['first', 'second', 'last'],
  harmless: 'corrupt',
})

const cleanerTrustsCrc = defineScene({
  id: 'cleaner-trusts-crc',
  does:
    'A value changes from 100 to 900 on disk, and the cleaner then removes another record of its batch. A Java ' +
    'consumer gets 900 without an error.',
  control: 'The topic is not compacted.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const policy = isControl ? 'delete' : 'compact'
    const topic = await stage.topic({ 'cleanup.policy': policy, 'segment.ms': 60_000, 'min.cleanable.dirty.ratio': 0 })
    await topic.produce(['a=old', 'b=100 euros', 'a=new'], { timestamp: Date.now() - 120_000 })
    damage(topic, segment => segment.indexOf('100 euros'), NINE)
    await topic.produce(['c=next segment'])
    if (!isControl) await stage.until('the cleaner', async () => !(await topic.read()).includes('a=old'))
    return consume(stage, topic, 'next segment')
  },
  harm: ['900 euros', 'new', 'next segment'],
  harmless: 'corrupt',
})

export const ONE_LOG_SCENES = [timestampBelowLogStart, beyondCrc, cleanerTrustsCrc]
