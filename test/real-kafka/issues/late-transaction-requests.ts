/** Scenes in which a late or stale request reaches the transaction coordinator of a single broker. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { defineScene } from '../scene.ts'
import { outcomeOf } from '../stage/java-clients.ts'
import { must, mustSucceed } from '../stage/must.ts'
import { ONE_BROKER } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'

/** Nobody is fenced by a timeout, however slow the machine is. */
const producerOf = (stage: Stage, timeoutMs = 600_000) =>
  stage.producer({ 'transactional.id': stage.name, 'transaction.timeout.ms': timeoutMs })

async function awaitState(stage: Stage, isReached: (state: string) => boolean): Promise<void> {
  await stage.until('the transaction to end', async () => {
    const { transactionStates } = await stage.ask(1, 'DescribeTransactions', { transactionalIds: [stage.name] })
    return isReached(transactionStates[0]!.transactionState)
  })
}

const lateEnd = defineScene({
  id: 'KAFKA-17754',
  does:
    'With `transaction.version=1`, a copy of the request that committed one transaction of a Java producer arrives ' +
    'during the next. The producer aborts that one, but a Java consumer with `read_committed` gets its record.',
  control: 'The cluster has `transaction.version=2`.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    await stage.useTransactionVersion(isControl ? 2 : 1)
    const producer = await (await producerOf(stage)).init()
    const late = stage.network.delay({ api: 'EndTxn', from: producer })
    await producer.begin(topic, 'committed')
    await producer.commit()
    await producer.begin(topic, 'aborted')
    await late.deliver()
    await outcomeOf(producer.abort())
    await topic.produce(['last'])
    const reader = await (await stage.consumer({ 'isolation.level': 'read_committed' })).assign(topic)
    return reader.takeThrough('last')
  },
  harm: ['committed', 'aborted', 'last'],
  harmless: ['committed', 'last'],
})

const lateInit = defineScene({
  id: 'late-init-fences',
  does: "A copy of a Java producer's own `InitProducerId` request arrives during its transaction, whose commit fails.",
  control: 'The copy never arrives.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    const producer = await producerOf(stage)
    const late = stage.network.delay({ api: 'InitProducerId', from: producer })
    await producer.init()
    await producer.begin(topic, 'a')
    if (!isControl) {
      await late.deliver()
      // While the abort is under way, the commit would fail with another error.
      await awaitState(stage, state => !state.startsWith('Prepare'))
    }
    return outcomeOf(producer.commit())
  },
  harm: 'InvalidTxnStateException',
  harmless: 'ok',
})

const staleEpoch = defineScene({
  id: 'stale-epoch-fences',
  does:
    'A fenced instance requests a new epoch while its successor, a Java producer, has an open transaction. The ' +
    "successor's commit fails.",
  control: 'The request arrives before that transaction begins.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    await stage.internalTopic('__transaction_state')
    const old = await stage.initProducerId({ transactionalId: stage.name })
    mustSucceed('the first InitProducerId', old)
    const successor = await (await producerOf(stage)).init()
    if (!isControl) await successor.begin(topic, 'a')
    const { producerId, producerEpoch } = old
    const { errorCode } = await stage.initProducerId({ transactionalId: stage.name, producerId, producerEpoch })
    must(errorCode !== ErrorCode.NONE, 'the fenced instance gets no new epoch')
    await awaitState(stage, state => !state.startsWith('Prepare'))
    if (isControl) await successor.begin(topic, 'a')
    return outcomeOf(successor.commit())
  },
  harm: 'InvalidTxnStateException',
  harmless: 'ok',
})

const TRANSACTION_TIMEOUT_MS = 8_000

const lateAdd = defineScene({
  id: 'late-add-opens-transaction',
  does:
    "With `transaction.version=1`, a copy of a Java producer's `AddPartitionsToTxn` request arrives after the " +
    'commit. The producer is idle for `transaction.timeout.ms`, and is fenced in its next transaction.',
  control: 'The copy never arrives.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    await stage.useTransactionVersion(1)
    const producer = await (await producerOf(stage, TRANSACTION_TIMEOUT_MS)).init()
    const late = stage.network.delay({ api: 'AddPartitionsToTxn', from: producer })
    const transaction = () => producer.begin(topic, 'a').then(() => producer.commit())
    await transaction()
    await awaitState(stage, state => state === 'CompleteCommit')
    if (!isControl) await late.deliver()
    await sleep(TRANSACTION_TIMEOUT_MS)
    await awaitState(stage, state => state.startsWith('Complete'))
    return outcomeOf(transaction())
  },
  harm: 'ProducerFencedException',
  harmless: 'ok',
})

export const TRANSACTION_SCENES = [lateEnd, lateInit, staleEpoch, lateAdd]
