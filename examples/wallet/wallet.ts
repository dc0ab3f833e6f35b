/** A wallet whose deposits are records of a topic. Every instance reads that topic, and keeps the balance in memory. */
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { Kafka, logLevel, type Producer } from 'kafkajs'

export class Wallet {
  readonly #kafka: Kafka
  readonly #producer: Producer
  readonly #applied = new EventEmitter()
  #balance = 0

  constructor(brokers: string[]) {
    this.#kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
    this.#producer = this.#kafka.producer()
  }

  async start(): Promise<void> {
    const consumer = this.#kafka.consumer({ groupId: randomUUID() })
    consumer.on(consumer.events.CRASH, () => process.exit(1))
    await this.#producer.connect()
    await consumer.connect()
    await consumer.subscribe({ topic: 'deposits', fromBeginning: true })
    await consumer.run({
      autoCommit: false,
      eachMessage: async ({ message }) => this.#apply(String(message.key), Number(message.value)),
    })
  }

  async deposit(amount: number, id = randomUUID()): Promise<void> {
    await this.#producer.send({ topic: 'deposits', messages: [{ key: id, value: String(amount) }] })
  }

  /** Waits for a deposit of 0, which follows all acknowledged deposits in the log. */
  async balance(): Promise<number> {
    const id = randomUUID()
    await Promise.all([once(this.#applied, id, { signal: AbortSignal.timeout(10_000) }), this.deposit(0, id)])
    return this.#balance
  }

  #apply(id: string, amount: number): void {
    this.#balance += amount
    this.#applied.emit(id)
  }
}
