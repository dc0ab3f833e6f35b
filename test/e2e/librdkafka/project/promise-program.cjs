/** A generated program with the KafkaJS-style API of Confluent's client. */
const { KafkaJS } = require('@confluentinc/kafka-javascript')
const { BRIEF_MS, LOGINS, PATIENT_MS, Program, SERVERS, shown, sleep, TIMESTAMP, until } = require('./program.cjs')

const QUIET = { kafkaJS: { logLevel: KafkaJS.logLevel.NOTHING } }
const PATIENT = { timeout: PATIENT_MS }

module.exports = class PromiseProgram extends Program {
  rebalances = []
  arrived = []

  async start() {
    const { topic } = this
    this.kafka = new KafkaJS.Kafka({ ...SERVERS, ...this.pick(...LOGINS), ...QUIET })
    this.admin = this.kafka.admin()
    await this.admin.connect()
    await this.record('createTopics', () => this.createTopic())
    this.producer = this.kafka.producer({
      ...(this.isTransactional ? { 'transactional.id': topic } : { 'enable.idempotence': true }),
      'message.max.bytes': 2_000,
      'compression.codec': this.pick('none', 'gzip', 'snappy', 'lz4', 'zstd'),
    })
    await this.producer.connect()
    await this.record('send', () => this.send('commit'))
    this.consumer = await this.consume(this.arrived, {
      ...this.pick({}, { 'partition.assignment.strategy': 'cooperative-sticky' }, { 'group.protocol': 'consumer' }),
      'group.id': topic,
      'enable.auto.commit': false,
      rebalance_cb: ({ code }, partitions) => void this.rebalances.push([code, partitions]),
    })
    await this.record('drain', () => this.drain())
  }

  createTopic() {
    const configEntries = [{ name: 'retention.ms', value: '-1' }]
    const topics = [{ topic: this.topic, numPartitions: 1, replicationFactor: 3, configEntries }]
    return this.admin.createTopics({ topics, ...PATIENT })
  }

  /** The handler throws at the first delivery of a record with the key `fails`, so the client has to seek back. */
  async consume(arrived, settings) {
    const consumer = this.kafka.consumer({ 'auto.offset.reset': 'earliest', 'fetch.wait.max.ms': 200, ...settings })
    const thrownAt = new Set()
    const handle = message => {
      arrived.push(message)
      if (String(message.key) !== 'fails' || thrownAt.has(message.offset)) return
      thrownAt.add(message.offset)
      throw new Error('the handler fails')
    }
    const eachMessage = async ({ message }) => handle(message)
    async function eachBatch({ batch, resolveOffset }) {
      for (const message of batch.messages) {
        handle(message)
        resolveOffset(message.offset)
      }
    }
    await consumer.connect()
    await consumer.subscribe({ topic: this.topic })
    await consumer.run(this.pick({ eachMessage }, { eachBatch, eachBatchAutoResolve: false }))
    return consumer
  }

  async send(ending = this.pick('commit', 'abort'), last = undefined) {
    const messages = Array.from({ length: 1 + this.below(3) }, () => ({
      key: this.pick(null, 'k', 'fails', Buffer.from([0, 255])),
      value: this.pick(null, '', 'v'.repeat(this.below(200))),
      headers: this.pick(undefined, { h: 'é' }, { h: ['a', Buffer.from([1, 0, 2])] }),
      partition: this.pick(0, undefined),
      timestamp: String(TIMESTAMP + this.written++),
    }))
    if (last !== undefined) messages.at(-1).key = last
    const sender = this.isTransactional ? await this.producer.transaction() : this.producer
    const records = { topic: this.topic, messages }
    const sent = await (this.pick(true, false) ? sender.send(records) : sender.sendBatch({ topicMessages: [records] }))
    if (this.isTransactional) await sender[ending]()
    return sent
  }

  /** Reads up to a record that it writes itself, so it need not guess when nothing more will come. */
  async drain(arrived = this.arrived) {
    this.last = `last ${this.written}`
    await this.send('commit', this.last)
    return this.upToLast(arrived)
  }

  async upToLast(arrived) {
    await until(() => String(arrived.at(-1)?.key) === this.last)
    this.end = String(Number(arrived.at(-1).offset) + 1)
    return arrived.splice(0)
  }

  /** `commitOffsets` does not wait for the broker. */
  async commit(offsets) {
    const committed = () => this.consumer.committed([this.at], PATIENT_MS)
    await this.consumer.commitOffsets(offsets)
    await until(async () => (await committed())[0].offset === (offsets?.[0].offset ?? this.end))
    return committed()
  }

  async sendOffsets() {
    const { consumer, topic, at } = this
    const transaction = await this.producer.transaction()
    await transaction.sendOffsets({ consumer, topics: [{ topic, partitions: [{ partition: 0, offset: this.end }] }] })
    await transaction.commit()
    return consumer.committed([at], PATIENT_MS)
  }

  whileHealthy() {
    const { producer, consumer, admin, topic, at } = this
    return this.recordSome(10, {
      send: async () => [await this.send(), await this.drain()],
      tooLarge: () => producer.send({ topic, messages: [{ value: Buffer.alloc(3_000) }] }),
      badPartition: () => producer.send({ topic, messages: [{ value: 'v', partition: 9 }] }),
      flush: () => producer.flush(PATIENT),
      sendOffsets: () => this.sendOffsets(),
      commitStored: () => this.commit(),
      commit: () => this.commit([{ ...at, offset: this.end }]),
      seek: async () => [consumer.seek({ ...at, offset: this.pick('0', '1') }), await this.upToLast(this.arrived)],
      pause: async () => [
        consumer.pause([{ topic }]) && consumer.paused(),
        await this.send(),
        await sleep(BRIEF_MS).then(() => this.arrived.length),
        consumer.resume([{ topic }]),
        await this.drain(),
      ],
      assignment: () => consumer.assignment(),
      createAgain: () => this.createTopic(),
      topicOffsets: () => admin.fetchTopicOffsets(topic, PATIENT),
      byTime: () => admin.fetchTopicOffsetsByTimestamp(topic, TIMESTAMP + this.below(2), PATIENT),
      groupOffsets: () => admin.fetchOffsets({ groupId: topic, topics: [topic], ...PATIENT }),
      topicMetadata: () => admin.fetchTopicMetadata({ topics: [this.pick(topic, 'absent')], ...PATIENT }),
      describeGroups: () => admin.describeGroups([topic], PATIENT),
      deleteGroups: () => admin.deleteGroups([topic], PATIENT),
    })
  }

  async connectHasty() {
    this.hasty = this.kafka.producer({ 'message.timeout.ms': 1_000 })
    await this.hasty.connect()
  }

  /** The error of a request may tell how long it has waited, so only that it fails is compared. */
  async whileDown() {
    const { consumer, admin, hasty, topic, at } = this
    const fails = outcome =>
      outcome.then(
        () => false,
        () => true,
      )
    await this.recordSome(2, {
      topicsWhileDown: () => fails(admin.listTopics({ timeout: BRIEF_MS })),
      committedWhileDown: () => fails(consumer.committed([at], BRIEF_MS)),
      deleteWhileDown: () => fails(admin.deleteTopics({ topics: ['absent'], timeout: BRIEF_MS })),
    })
    await this.record('expiry', async () => [
      await hasty.send({ topic, messages: [{ value: 'lost' }] }).catch(shown),
      await hasty.disconnect(),
    ])
  }

  /** A new member reads all records, and commits the stored offset when it leaves. */
  async shutDown() {
    const { producer, admin, topic } = this
    const groupId = `${topic}-leaving`
    const arrived = []
    const consumer = await this.consume(arrived, { 'group.id': groupId, 'auto.commit.interval.ms': 600_000 })
    await this.record('drain', () => this.drain(arrived))
    await this.record('disconnect', () => consumer.disconnect())
    await this.record('committedAtExit', () => admin.fetchOffsets({ groupId, topics: [topic], ...PATIENT }))
    await this.record('afterDisconnect', () => consumer.commitOffsets())
    await this.record('disconnectProducer', () => producer.disconnect())
    await this.record('sendAfterDisconnect', () => producer.send({ topic, messages: [{ value: 'v' }] }))
  }
}
