/** Scenes in which a replica or a new coordinator gets the outcome of a transaction wrong. */
import { ErrorCode, errorName } from '../../../src/kafka/protocol/errors.ts'
import * as batch from '../../../src/kafka/protocol/records/record-batch.ts'
import { defineScene } from '../scene.ts'
import { must, mustSucceed } from '../stage/must.ts'
import { awaitLogEnd, elect, handOver, holdFetches, logEnd, PATIENT_LEADERS, stopFetching } from '../stage/replicas.ts'
import type { Settings } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'
import type { Topic } from '../stage/topic.ts'

/** With this version of Produce, the leader adds its partition to the transaction. */
const ADDING_PRODUCE = 12

async function javaProducer(stage: Stage, suffix = '') {
  return (await stage.producer({ 'transactional.id': stage.name + suffix, 'transaction.timeout.ms': 600_000 })).init()
}

/** Starts an instance of the stage's transactional id. This ends the open transaction of the last one. */
async function newInstance(stage: Stage, at: number) {
  const transactionalId = stage.name
  const response = await stage.until('a producer id', async () => {
    const attempt = await stage.initProducerId({ transactionalId }, at)
    return attempt.errorCode !== ErrorCode.CONCURRENT_TRANSACTIONS && attempt
  })
  mustSucceed('InitProducerId', response)
  return { transactionalId, producerId: response.producerId, producerEpoch: response.producerEpoch }
}

type Instance = Awaited<ReturnType<typeof newInstance>>

/** Repeats the first batch of an instance until it is acknowledged. */
async function write(stage: Stage, topic: Topic, instance: Instance, record: string): Promise<void> {
  const options = { ...instance, baseSequence: 0, version: ADDING_PRODUCE }
  await stage.until(
    `the write of ${record}`,
    async () => typeof (await topic.tryProduce([record], options)) === 'number',
  )
}

/** What a Java consumer with `read_committed` gets from leader `at`. */
async function readCommitted(stage: Stage, topic: Topic, at: number, settings: Settings = {}): Promise<string[]> {
  await topic.produce(['last'], { at })
  const reader = await (await stage.consumer({ 'isolation.level': 'read_committed', ...settings })).assign(topic)
  return (await reader.takeThrough('last')).slice(0, -1)
}

async function producersAt(stage: Stage, { name }: Topic, at: number) {
  const { topics } = await stage.ask(at, 'DescribeProducers', { topics: [{ name, partitionIndexes: [0] }] })
  const partition = topics[0]!.partitions[0]!
  return partition.errorCode === 0 ? partition.activeProducers : undefined
}

async function configureBrokers(stage: Stage, name: string, value: Settings[string]): Promise<void> {
  stage.afterwards(() => stage.configure('broker', '', { [name]: null }))
  await stage.configure('broker', '', { [name]: value })
  for (const at of stage.cluster.shape.brokers) await stage.awaitSettings(at, 'broker', `${at}`, { [name]: value })
}

const abortIndex = defineScene({
  id: 'abort-index-hides-next',
  does:
    'A Java producer aborts two transactions, and another one writes during the second. A new replica copies all ' +
    'this in one fetch and becomes leader. A Java consumer with `read_committed` that fetches one batch at a time ' +
    'gets the second aborted record.',
  control: 'The replica is added before the transactions.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    await stage.internalTopic('__transaction_state', [3])
    const topic = await stage.topic({ 'index.interval.bytes': 0 }, [1])
    const addReplica = () => topic.reassign([1, 2]).then(() => topic.awaitIsr([1, 2], 1))
    if (isControl) await addReplica()
    const aborter = await javaProducer(stage)
    const other = await javaProducer(stage, '-other')
    await aborter.begin(topic, 'aborted first')
    await aborter.abort()
    await aborter.begin(topic, 'aborted second')
    await other.begin(topic, 'committed')
    await aborter.abort()
    await other.commit()
    await awaitLogEnd(stage, topic, 1, 6)
    if (!isControl) await addReplica()
    await topic.awaitIsr([1, 2])
    await handOver(stage, topic, 2)
    return readCommitted(stage, topic, 2, { 'max.partition.fetch.bytes': 1 })
  },
  harm: ['aborted second', 'committed'],
  harmless: ['committed'],
})

const emptyState = defineScene({
  id: 'empty-state-skips-replay',
  does:
    'A leader shuts down with an abort marker that its follower lacks. After its start the producer expires, and it ' +
    'truncates the marker and copies a new one. When it leads again, a Java consumer with `read_committed` gets the ' +
    'aborted record.',
  control: '`producer.id.expiration.ms` is a day instead of a second.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    await stage.internalTopic('__transaction_state', [3])
    const topic = await stage.topic({}, [1, 2])
    const producer = await javaProducer(stage)
    await producer.begin(topic, 'aborted')
    await configureBrokers(stage, 'producer.id.expiration.ms', isControl ? 86_400_000 : 1_000)
    const follower = await stopFetching(stage, 2, 1)
    await producer.abort()
    await awaitLogEnd(stage, topic, 1, 2)
    const returning = holdFetches(stage, 1, 2)
    await stage.cluster.server(1).stop('SIGTERM')
    follower.drop()
    await awaitLogEnd(stage, topic, 2, 2)
    await stage.cluster.start(1)
    const remembered = isControl ? 1 : 0
    await stage.until('the producer state', async () => (await producersAt(stage, topic, 1))?.length === remembered)
    returning.release()
    await topic.elect()
    return readCommitted(stage, topic, 1)
  },
  harm: ['aborted'],
  harmless: [],
})

/** Broker 1 coordinates. `step` makes it write a record that broker 2 gets and broker 3 does not. Then 2 is elected. */
async function electWithUnreplicated(stage: Stage, log: Topic, step: () => Promise<unknown>) {
  const end = (await logEnd(stage, log, 1))!
  await stopFetching(stage, 3, 1)
  const behind = holdFetches(stage, 3, 2)
  const pending = step().catch(() => undefined)
  await awaitLogEnd(stage, log, 2, end + 1)
  await elect(stage, log, 2)
  await pending
  return {
    async electThird(catchesUp: boolean): Promise<void> {
      if (catchesUp) {
        behind.release()
        await stage.until('broker 3 to catch up', async () => (await logEnd(stage, log, 3))! > end)
      }
      must(catchesUp || (await logEnd(stage, log, 3)) === end, 'broker 3 lacks the record')
      await handOver(stage, log, 3)
    },
  }
}

const markersEarly = defineScene({
  id: 'markers-before-replication',
  does:
    'A new coordinator finds a commit that is not fully replicated, and one of its two markers arrives. The next ' +
    'coordinator lacks the commit, and aborts the transaction for a new instance of the producer. A Java consumer ' +
    'with `read_committed` gets one of the two records.',
  control: 'The last coordinator fetches the commit before it is elected.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const log = await stage.internalTopic('__transaction_state')
    const debits = await stage.topic({}, [3])
    const credits = await stage.topic({}, [1])
    const instance = await newInstance(stage, 1)
    await write(stage, debits, instance, 'debit')
    await write(stage, credits, instance, 'credit')
    const marker = stage.network.hold({ api: 'WriteTxnMarkers', from: 2, to: 1 })
    const commit = () => stage.ask(1, 'EndTxn', { ...instance, committed: true })
    const { electThird } = await electWithUnreplicated(stage, log, commit)
    await marker.caught()
    await awaitLogEnd(stage, debits, 3, 2)
    await electThird(isControl)
    await newInstance(stage, 3)
    return [...(await readCommitted(stage, debits, 3)), ...(await readCommitted(stage, credits, 1))]
  },
  harm: ['debit'],
  harmless: ['debit', 'credit'],
})

const verifiedEarly = defineScene({
  id: 'verified-before-replication',
  does:
    'A new coordinator confirms a partition by a record that is not fully replicated, and the producer writes ' +
    'there. The next coordinator lacks the record. A new instance of the producer starts without an abort, and the ' +
    'last stable offset stays at 0.',
  control: 'The last coordinator fetches the record before it is elected.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const log = await stage.internalTopic('__transaction_state')
    const topic = await stage.topic({}, [3])
    const instance = await newInstance(stage, 1)
    const { electThird } = await electWithUnreplicated(stage, log, () => write(stage, topic, instance, 'open'))
    await awaitLogEnd(stage, topic, 3, 1)
    await electThird(isControl)
    await newInstance(stage, 3)
    await topic.produce(['last'])
    const { transactionStates } = await stage.ask(3, 'DescribeTransactions', { transactionalIds: [stage.name] })
    const { lastStableOffset, highWatermark } = await topic.fetch(0, 3, 1)
    return { atCoordinator: transactionStates[0]!.transactionState, lastStableOffset, highWatermark }
  },
  harm: { atCoordinator: 'Empty', lastStableOffset: 0, highWatermark: 2 },
  harmless: { atCoordinator: 'Empty', lastStableOffset: 3, highWatermark: 3 },
})

async function beginsWithEmptyMarker(topic: Topic): Promise<boolean> {
  const { records } = await topic.fetch(0)
  return !!records?.length && batch.isControlOf(records, 0) && batch.readRecords(records, 0).length === 0
}

const emptyMarker = defineScene({
  id: 'empty-marker-forgets-epoch',
  does:
    'A producer is fenced, and the cleaner empties the marker with the new epoch. A new replica copies the log, ' +
    'becomes leader, and accepts a batch with the old epoch. Verification by the coordinator is switched off.',
  control: 'The replica is added before the cleaner runs.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    await stage.internalTopic('__transaction_state', [3])
    const compacted = { 'cleanup.policy': 'compact', 'segment.ms': 200, 'min.cleanable.dirty.ratio': 0 }
    const topic = await stage.topic({ ...compacted, 'delete.retention.ms': 200 }, [1])
    const addReplica = () => topic.reassign([1, 2]).then(() => topic.awaitIsr([1, 2], 1))
    if (isControl) await addReplica()
    const fenced = await newInstance(stage, 3)
    await write(stage, topic, fenced, 'key=aborted')
    await newInstance(stage, 3)
    await stage.until('an empty marker', () => topic.produce(['filler=x']).then(() => beginsWithEmptyMarker(topic)))
    if (!isControl) await addReplica()
    await topic.awaitIsr([1, 2])
    await handOver(stage, topic, 2)
    await configureBrokers(stage, 'transaction.partition.verification.enable', false)
    const result = await topic.tryProduce(['key=fenced'], { ...fenced, baseSequence: 1, at: 2 })
    return typeof result === 'number' ? 'written' : result
  },
  harm: 'written',
  harmless: 'INVALID_PRODUCER_EPOCH',
})

const lastEpoch = defineScene({
  id: 'last-epoch-not-stored',
  does:
    'With `transaction.version=1`, a producer requests its next epoch. The coordinator changes, and a retry of the ' +
    'request gets `PRODUCER_FENCED`.',
  control: 'The coordinator stays.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const log = await stage.internalTopic('__transaction_state')
    await stage.useTransactionVersion(1)
    const instance = await newInstance(stage, 1)
    mustSucceed('the first request for the next epoch', await stage.initProducerId(instance, 1))
    if (!isControl) await handOver(stage, log, 2)
    return errorName((await stage.initProducerId(instance, isControl ? 1 : 2)).errorCode)
  },
  harm: 'PRODUCER_FENCED',
  harmless: 'NONE',
})

export const REPLICATED_TRANSACTION_SCENES = [
  abortIndex,
  emptyState,
  markersEarly,
  verifiedEarly,
  emptyMarker,
  lastEpoch,
]
