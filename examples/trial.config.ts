/**
 * An example to copy: checks whether a consumer writes every order to a database exactly once. Run it with
 *
 *   npx trial run --config examples/trial.config.ts orders-to-database
 *   npx trial run --config examples/trial.config.ts orders-to-database-careless    finds lost orders
 */
import {
  defineConfig,
  defineWorkload,
  KafkaError,
  type FinishedTrial,
  type ScriptContext,
  type UserFinding,
} from 'kafka-trial'

const TOPIC = 'orders'
const PARTITIONS = [0, 1].map(partition => ({ topic: TOPIC, partition }))

type Apply = (context: ScriptContext, key: string, order: string, next: number) => Promise<void>

/**
 * The code under test: reads orders from Kafka and writes each order to the database. After a restart it continues from
 * the offset that the database holds.
 */
function consumer(apply: Apply): (context: ScriptContext) => Promise<void> {
  return async context => {
    const kafka = context.consumer()
    kafka.assign(PARTITIONS)
    const next = await context.transaction(tx =>
      PARTITIONS.map(({ partition }) => count(tx.get(`offset/${TOPIC}-${partition}`))),
    )
    PARTITIONS.forEach(({ topic, partition }, index) => kafka.seek(topic, partition, next[index]!))
    for (;;) {
      try {
        if (context.isStopping && (await kafka.endOffsets(PARTITIONS)).every((end, index) => next[index]! >= end)) break
        for (const record of await kafka.poll(100)) {
          await apply(context, `${TOPIC}-${record.partition}`, String(record.value), record.offset + 1)
          next[record.partition] = record.offset + 1
        }
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
      }
    }
    kafka.close()
  }
}

const count = (value: unknown): number => Number(value ?? 0)

/** Result and offset in one transaction: exactly once. */
const together: Apply = (context, key, order, next) =>
  context.transaction(tx => {
    tx.put(`order/${order}`, count(tx.get(`order/${order}`)) + 1)
    tx.put(`offset/${key}`, next)
  })

/** Offset first: at most once. An order is lost when the process dies between the two writes. */
const offsetFirst: Apply = async (context, key, order, next) => {
  await context.transaction(tx => tx.put(`offset/${key}`, next))
  await context.transaction(tx => tx.put(`order/${order}`, count(tx.get(`order/${order}`)) + 1))
}

/** Offset last: at least once. An order is written twice when the process dies between the two writes. */
const offsetLast: Apply = async (context, key, order, next) => {
  await context.transaction(tx => tx.put(`order/${order}`, count(tx.get(`order/${order}`)) + 1))
  await context.transaction(tx => tx.put(`offset/${key}`, next))
}

const orderOf = (id: number): string => `order-${id}`

/** Checks that the database holds every order of the log exactly once. */
function* eachOrderOnce({ log, database }: FinishedTrial): Iterable<UserFinding> {
  const logged = Object.values(log).flat()
  for (const order of new Set(logged.map(({ id }) => orderOf(Number(id))))) {
    const records = logged.filter(({ id }) => orderOf(Number(id)) === order).map(({ record }) => record)
    const times = records.length
    const written = count(database.get(`order/${order}`))
    if (written < times)
      yield {
        anomaly: 'lost-order',
        title: `${order} is in the log and was not written to the database.`,
        because: `The log holds it ${times} times, the database counted ${written}.`,
        records,
      }
    if (written > times)
      yield {
        anomaly: 'duplicate-order',
        title: `${order} was written to the database more than once.`,
        because: `The log holds it ${times} times, the database counted ${written}.`,
        records,
      }
  }
}

const orders = (name: string, apply: Apply): ReturnType<typeof defineWorkload> =>
  defineWorkload({
    name,
    describes: 'a consumer that keeps its offsets in its own database',
    topics: [{ name: TOPIC, partitions: PARTITIONS.length }],
    value: orderOf,
    clients: { writer: consumer(apply) },
    check: eachOrderOnce,
  })

export const ordersToDatabase = orders('orders-to-database', together)
export const careless = orders('orders-to-database-careless', offsetFirst)
export const eager = orders('orders-to-database-eager', offsetLast)

export default defineConfig({ workloads: [ordersToDatabase, careless, eager] })
