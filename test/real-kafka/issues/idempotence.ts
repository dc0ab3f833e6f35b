/** Scenes in which a single broker lacks the state of an idempotent producer. */
import { setTimeout as sleep } from 'node:timers/promises'
import { defineScene } from '../scene.ts'
import { must, mustSucceed } from '../stage/must.ts'
import { ONE_BROKER } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'
import { LATEST, type Topic } from '../stage/topic.ts'

/** @returns a function that sends one batch of a new idempotent producer */
async function rawProducer(stage: Stage, topic: Topic) {
  const response = await stage.initProducerId()
  mustSucceed('InitProducerId', response)
  const { producerId, producerEpoch } = response
  return (value: string, baseSequence: number) => topic.tryProduce([value], { producerId, producerEpoch, baseSequence })
}

async function restart(stage: Stage, topic: Topic): Promise<void> {
  await stage.cluster.restart(1)
  await topic.awaitLeader(1)
}

const firstSequence = defineScene({
  id: 'KAFKA-14359',
  does:
    'The second batch of an idempotent producer overtakes the first. The broker appends it, and rejects the first ' +
    'with OUT_OF_ORDER_SEQUENCE_NUMBER.',
  control: 'The broker already has a batch of this producer.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    const send = await rawProducer(stage, topic)
    if (isControl) await send('known', 0)
    const first = isControl ? 1 : 0
    const overtaking = await send('second', first + 1)
    const overtaken = await send('first', first)
    if (typeof overtaking === 'string') await send('second', first + 1)
    return { overtaken, log: (await topic.read()).filter(value => value !== 'known') }
  },
  harm: { overtaken: 'OUT_OF_ORDER_SEQUENCE_NUMBER', log: ['second'] },
  harmless: { overtaken: 1, log: ['first', 'second'] },
})

const snapshot = defineScene({
  id: 'KAFKA-5494-snapshot',
  does:
    'A broker appends two batches of a Java producer, and restarts before its responses arrive. The producer ' +
    'retries, and the first record is in the log twice.',
  control: 'The connection breaks, but the broker does not restart.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    const producer = await stage.producer({ 'request.timeout.ms': 300_000, 'delivery.timeout.ms': 600_000 })
    const responses = stage.network.holdResponses({ api: 'Produce', from: producer })
    for (const [offset, value] of ['first', 'second'].entries()) {
      await producer.call('sendAsync', topic.name, 0, value)
      await stage.until(`the ${value} batch`, async () => (await topic.listOffset(LATEST)) === offset + 1)
    }
    if (!isControl) await restart(stage, topic)
    responses.drop()
    await producer.call('awaitSent')
    return { copies: (await topic.read()).filter(value => value === 'first').length }
  },
  harm: { copies: 2 },
  harmless: { copies: 1 },
})

/** The Java producer sends a request, or handles a response, within this time. */
const SENDER_MS = 1_000

const renumbered = defineScene({
  id: 'KAFKA-14034',
  does:
    'The first batch of a Java producer is too large for the topic, and the broker appends the second. The ' +
    'response to the second is lost. The producer retries it in a new epoch, and its record is in the log twice.',
  control: 'The first batch is small enough.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic({ 'max.message.bytes': 1_000 })
    const producer = await stage.producer({ 'batch.size': 0 })
    const from = { api: 'Produce', from: producer } as const
    const requests = stage.network.hold(from)
    let responses = 0
    const second = stage.network.holdResponses({ ...from, response: () => ++responses === 2 })
    await producer.call('sendAsync', topic.name, 0, 'x'.repeat(isControl ? 1 : 2_000))
    await requests.caught()
    await producer.call('sendAsync', topic.name, 0, 'second')
    await sleep(SENDER_MS)
    requests.release()
    await second.caught()
    await sleep(SENDER_MS)
    second.drop()
    await producer.send(topic, 'last')
    return { copies: (await topic.read()).filter(value => value === 'second').length }
  },
  harm: { copies: 2 },
  harmless: { copies: 1 },
})

const behindLogStart = defineScene({
  id: 'producer-state-behind-log-start',
  does:
    'The only batch of an idempotent producer is deleted with `DeleteRecords`, and the broker restarts. A retry of ' +
    'the batch is appended at a new offset.',
  control: 'The broker does not restart.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    const send = await rawProducer(stage, topic)
    const first = await send('once', 0)
    await topic.deleteRecords(1)
    if (!isControl) await restart(stage, topic)
    return { first, retry: await send('once', 0) }
  },
  harm: { first: 0, retry: 1 },
  harmless: { first: 0, retry: 0 },
})

async function expireProducersAfter(stage: Stage, ms: number): Promise<void> {
  const settings = { 'producer.id.expiration.ms': ms }
  await stage.configure('broker', '', settings)
  await stage.awaitSettings(1, 'broker', '1', settings)
}

const expired = defineScene({
  id: 'expired-producer-repeats',
  does:
    'A Java producer sends one record. A copy of its request arrives after `producer.id.expiration.ms`, and is ' +
    'appended again.',
  control: 'The copy arrives before the producer id has expired.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    const producer = await stage.producer()
    const late = stage.network.delay({ api: 'Produce', from: producer })
    await producer.send(topic, 'once')
    const request = { topics: [{ name: topic.name, partitionIndexes: [0] }] }
    const isKnown = async () =>
      (await stage.ask(1, 'DescribeProducers', request)).topics[0]!.partitions[0]!.activeProducers.length > 0
    must(await isKnown(), 'the broker knows the producer')
    if (!isControl) {
      stage.afterwards(() => expireProducersAfter(stage, 86_400_000))
      await expireProducersAfter(stage, 1_000)
      await stage.until('the producer id to expire', async () => !(await isKnown()))
    }
    await late.deliver()
    return topic.read()
  },
  harm: ['once', 'once'],
  harmless: ['once'],
})

export const IDEMPOTENCE_SCENES = [firstSequence, snapshot, renumbered, behindLogStart, expired]
