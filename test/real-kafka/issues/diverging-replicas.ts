/** Scenes in which a replica with other records than its leader's, or with deleted ones, is elected. */
import * as batch from '../../../src/kafka/protocol/records/record-batch.ts'
import { defineScene } from '../scene.ts'
import { JavaError } from '../stage/java-clients.ts'
import { must, mustSucceed } from '../stage/must.ts'
import {
  awaitLogEnd,
  fence,
  fetcherOf,
  handOver,
  holdFetches,
  PATIENT_LEADERS,
  stopFetching,
} from '../stage/replicas.ts'
import type { Stage } from '../stage/stage.ts'
import { EARLIEST, type Topic } from '../stage/topic.ts'

/**
 * Broker 1 appends what `write` sends, which broker 2 never gets. Then 1 is fenced, and 2 leads alone.
 * @returns `unfence` lets broker 1 be elected again, and `fetches` keeps it from following broker 2
 */
async function diverge(stage: Stage, topic: Topic, write: () => Promise<unknown>) {
  const follower = await stopFetching(stage, 2, 1)
  await write()
  const fetches = holdFetches(stage, 1, 2)
  const unfence = await fence(stage, 1)
  await topic.awaitLeader(2)
  follower.drop()
  return { unfence, fetches }
}

const deletedRecords = defineScene({
  id: 'deleted-records-return',
  does:
    '`DeleteRecords` is acknowledged while a follower is fenced. Its next fetch brings it into the ISR, and it is ' +
    'elected before the response arrives. It serves the deleted records.',
  control: 'The response arrives before the election.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await stage.topic({}, [1, 2])
    for (const record of ['deleted', 'kept']) await topic.produce([record])
    const fetches = await stopFetching(stage, 2, 1)
    const unfence = await fence(stage, 2)
    await topic.deleteRecords(1)
    await unfence()
    if (!isControl) stage.network.holdResponses({ api: 'Fetch', from: fetcherOf(2), to: 1 })
    fetches.release()
    await topic.awaitIsr([1, 2])
    if (isControl) {
      const later = stage.network.watch({ api: 'Fetch', from: fetcherOf(2), to: 1 })
      await stage.until('two more fetches', () => later.length >= 2)
    }
    await handOver(stage, topic, 2)
    return topic.read(2)
  },
  harm: ['deleted', 'kept'],
  harmless: ['kept'],
})

const divergedBelowStart = defineScene({
  id: 'diverged-below-log-start',
  does:
    'A leader is fenced with an idempotent batch that nobody else has. Its successor writes another record at that ' +
    'offset and deletes it. The first broker follows, leads again, and acknowledges the retry without writing it.',
  control: 'The record is deleted after the first broker has caught up.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await stage.topic({}, [1, 2])
    const { producerId, producerEpoch } = await stage.initProducerId()
    const send = (timeoutMs: number) =>
      topic.tryProduce(['retried'], { producerId, producerEpoch, baseSequence: 0, timeoutMs })
    const { unfence, fetches } = await diverge(stage, topic, async () => {
      must((await send(100)) === 'REQUEST_TIMED_OUT', 'the first attempt times out')
    })
    await topic.produce(['deleted'], { at: 2 })
    await topic.produce(['kept'], { at: 2 })
    if (!isControl) await topic.deleteRecords(1, 2)
    fetches.release()
    await unfence()
    await topic.elect()
    if (isControl) await topic.deleteRecords(1)
    return { acknowledgedAt: await send(30_000), log: await topic.read() }
  },
  harm: { acknowledgedAt: 0, log: ['kept'] },
  harmless: { acknowledgedAt: 2, log: ['kept', 'retried'] },
})

const epochBehindGap = defineScene({
  id: 'epoch-start-behind-gap',
  does:
    'A leader is fenced with a record that nobody else has. Its successor writes another at that offset, which the ' +
    'cleaner removes. A new replica copies this log and leads. The first broker follows it without a truncation, ' +
    'and later serves the record that was never committed.',
  control: 'The replica is added before the cleaner runs.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const compacted = { 'cleanup.policy': 'compact', 'segment.ms': 200, 'min.cleanable.dirty.ratio': 0 }
    const topic = await stage.topic(compacted, [1, 2])
    const { unfence } = await diverge(stage, topic, async () => {
      const result = await topic.tryProduce(['stray=never committed'], { timeoutMs: 100 })
      must(result === 'REQUEST_TIMED_OUT', 'the write times out')
    })
    const addReplica = () => topic.reassign([1, 2, 3]).then(() => topic.awaitIsr([2, 3]))
    if (isControl) await addReplica()
    await topic.produce(['key=old'], { at: 2 })
    await topic.produce(['key=new'], { at: 2 })
    await stage.until('the cleaner', async () => {
      await topic.produce(['filler=x'], { at: 2 })
      return !(await topic.read(2)).includes('key=old')
    })
    if (!isControl) await addReplica()
    await handOver(stage, topic, 3)
    await unfence()
    await handOver(stage, topic, 1)
    return (await topic.read(1)).filter(record => record.startsWith('stray='))
  },
  harm: ['stray=never committed'],
  harmless: [],
})

const validationIgnoresEpoch = defineScene({
  id: 'validation-ignores-epoch',
  does:
    'A Java consumer has read offset 0 when an unclean election restores an older log with two other records. It ' +
    'gets no `LogTruncationException`, and continues with the second of them.',
  control: 'The older log is empty.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await stage.topic({ 'unclean.leader.election.enable': true }, [1, 2])
    const { unfence } = await diverge(stage, topic, async () => {
      if (!isControl) await topic.produce(['skipped', 'next'], { acks: 1 })
    })
    await topic.produce(['lost'], { at: 2 })
    const reader = await (await stage.consumer({ 'auto.offset.reset': 'none' })).assign(topic)
    await reader.seek(topic, 0)
    must((await reader.take(1)).join() === 'lost', 'the consumer reads from the second leader')
    await unfence()
    await fence(stage, 2)
    await topic.awaitLeader(1)
    must((await topic.listOffset(EARLIEST)) === 0, 'the older log begins at 0')
    return reader.take(1).then(
      values => values.join(),
      error => (error instanceof JavaError ? error.exception : Promise.reject(error)),
    )
  },
  harm: 'next',
  harmless: 'LogTruncationException',
})

/** The value at offset 1 in the response to a fetch from `start`. */
async function secondRecord(topic: Topic, start: number, at: number): Promise<string | undefined> {
  const fetched = await topic.fetch(start, at)
  mustSucceed('Fetch', fetched)
  const bytes = fetched.records ?? new Uint8Array()
  const records = [...batch.batchPositions(bytes)].flatMap(position => batch.readRecords(bytes, position))
  const value = records.find(({ offset }) => offset === 1)?.value
  return value ? Buffer.from(value).toString() : undefined
}

const BATCHES = 12

const fullIndex = defineScene({
  id: 'failed-index-repeats-offsets',
  does:
    '`segment.index.bytes` is lowered to 48, and the index of a new follower fills up in the middle of a fetched ' +
    'append. It is elected and appends a record. Offset 1 then has one value in a fetch from 0, and another in a ' +
    'fetch from 1.',
  control: 'The index has 64 KiB.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await stage.topic({ 'index.interval.bytes': 0 }, [1])
    await topic.produce(['first'])
    // A fetch ends with the leader's segment, which must therefore hold more batches than the follower's index.
    const settings = { 'segment.index.bytes': isControl ? 65_536 : 48 }
    await topic.configure(settings)
    await stage.awaitSettings(2, 'topic', topic.name, settings)
    await topic.reassign([1, 2])
    await topic.awaitIsr([1, 2], 1)
    const fetches = await stopFetching(stage, 2, 1)
    for (let count = 0; count < BATCHES; count++) await topic.produce(['old'], { acks: 1 })
    fetches.release()
    const { log } = stage.cluster.server(2)
    const hasFailed = () => log.some(line => line.includes(`Partition ${topic.name}-0 marked as failed`))
    await (isControl ? awaitLogEnd(stage, topic, 2, 1 + BATCHES) : stage.until('the append to fail', hasFailed))
    await handOver(stage, topic, 2)
    await topic.produce(['new'], { at: 2 })
    return { fromZero: await secondRecord(topic, 0, 2), fromOne: await secondRecord(topic, 1, 2) }
  },
  harm: { fromZero: 'old', fromOne: 'new' },
  harmless: { fromZero: 'old', fromOne: 'old' },
})

export const DIVERGING_REPLICA_SCENES = [
  deletedRecords,
  divergedBelowStart,
  epochBehindGap,
  validationIgnoresEpoch,
  fullIndex,
]
