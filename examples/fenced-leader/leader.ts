/**
 * A leader issues numbered tickets. A consumer group elects it, a compacted topic holds its state, and a transactional
 * id fences its predecessor.
 */
import { type AsyncConsumer, defineWorkload, KafkaError, linearizabilityChecker } from 'kafka-trial'
import type { AsyncProducer, Model, ScriptContext } from 'kafka-trial'

const STATE = { topic: 'state', partition: 0 }

const tickets: Model<number> = {
  name: 'ticket-counter',
  describes: 'each ticket is one above the last',
  functions: ['next'],
  init: 0,
  // `output` is undefined if the outcome is unknown.
  step: (last, _call, output) => [output === undefined || output === last + 1, last + 1],
}

/** Prepares a new leader, and returns the last ticket. */
type TakeOver = (context: ScriptContext, producer: AsyncProducer) => Promise<number>

export const fenceThenRestore: TakeOver = async (context, producer) => {
  await producer.initTransactions()
  return restore(context)
}

/** The mistake: the old leader can still issue a ticket between the two steps. */
export const restoreThenFence: TakeOver = async (context, producer) => {
  const last = await restore(context)
  await producer.initTransactions()
  return last
}

async function restore(context: ScriptContext): Promise<number> {
  const reader = context.consumer({ isolationLevel: 'read_committed' })
  // The end offset of a read_committed consumer would lie before a transaction whose marker is not written yet.
  const uncommitted = context.consumer({ isolationLevel: 'read_uncommitted' })
  try {
    const [end = 0] = await uncommitted.endOffsets([STATE])
    let last = 0
    reader.assign([STATE])
    while ((await reader.position(STATE.topic, STATE.partition)) < end)
      for (const { value } of await reader.poll(50)) last = Number(value)
    return last
  } finally {
    reader.close()
    uncommitted.close()
  }
}

async function issue(context: ScriptContext, producer: AsyncProducer, ticket: number): Promise<void> {
  const operation = context.record('next', null)
  try {
    producer.beginTransaction()
    await producer.send({ ...STATE, key: 'ticket', value: String(ticket) })
    await producer.commitTransaction()
    operation.ok(ticket)
  } catch (error) {
    operation.info(String(error))
    throw error
  }
}

async function lead(context: ScriptContext, member: AsyncConsumer, takeOver: TakeOver): Promise<void> {
  const producer = context.producer({ transactionalId: 'leader' })
  try {
    let last = await takeOver(context, producer)
    while (!context.isStopping && member.assignment.length > 0) {
      await issue(context, producer, ++last)
      await member.poll(100)
    }
  } catch (error) {
    // After an error of Kafka, such as PRODUCER_FENCED, the client is a candidate again.
    if (!(error instanceof KafkaError)) throw error
  } finally {
    await producer.close()
  }
}

export function leaderWorkload(name: string, takeOver: TakeOver) {
  async function candidate(context: ScriptContext): Promise<void> {
    // The member that gets the only partition is the leader.
    const member = context.consumer({ groupId: 'election' })
    member.subscribe(['seat'])
    while (!context.isStopping) {
      await member.poll(50)
      if (member.assignment.length > 0) await lead(context, member, takeOver)
    }
    await member.shutDown()
  }
  return defineWorkload({
    name,
    topics: [],
    writes: [
      { name: 'seat', partitions: 1 },
      { name: 'state', partitions: 1, configs: { 'cleanup.policy': 'compact' } },
    ],
    clients: { alice: candidate, bob: candidate, carol: candidate },
    checkers: [linearizabilityChecker(tickets)],
  })
}
