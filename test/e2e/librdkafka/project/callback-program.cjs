/** A generated program with the callback API of the installed client. */
const { BRIEF_MS, LOGINS, PATIENT_MS, Program, SERVERS, shown, TIMESTAMP, until } = require('./program.cjs')

const CLIENT = require('./client.cjs')

const Kafka = require(CLIENT)

const IS_CONFLUENT = CLIENT !== 'node-rdkafka'

const called = (client, method, ...given) =>
  new Promise(resolve => client[method](...given, (error, result) => resolve(error ? shown(error) : (result ?? 'ok'))))
const succeeded = async outcome => ((await outcome).error ? outcome : 'ok')

module.exports = class CallbackProgram extends Program {
  reports = []
  rebalances = []
  commits = []

  async start() {
    const { topic } = this
    const common = { ...SERVERS, ...this.pick(...LOGINS) }
    this.admin = Kafka.AdminClient.create({ ...common })
    const created = { topic, num_partitions: 1, replication_factor: 3, config: { 'retention.ms': '-1' } }
    await this.record('createTopic', () => called(this.admin, 'createTopic', created, PATIENT_MS))
    this.producer = new Kafka.Producer({
      ...common,
      ...(this.isTransactional ? { 'transactional.id': topic } : { 'enable.idempotence': true }),
      [this.pick('dr_cb', 'dr_msg_cb')]: true,
      'message.max.bytes': 2_000,
      'compression.codec': this.pick('none', 'gzip', 'snappy', 'lz4', 'zstd'),
    })
    this.consumer = new Kafka.KafkaConsumer(
      {
        ...common,
        ...this.pick({}, { 'partition.assignment.strategy': 'cooperative-sticky' }, { 'group.protocol': 'consumer' }),
        'group.id': topic,
        'enable.auto.commit': false,
        'enable.auto.offset.store': this.pick(true, false),
        'fetch.wait.max.ms': 200,
        rebalance_cb: true,
        offset_commit_cb: true,
      },
      { 'auto.offset.reset': 'earliest' },
    )
    this.producer.on('delivery-report', (error, report) => this.reports.push([error && shown(error), report]))
    this.consumer.on('rebalance', ({ code }, partitions) => this.rebalances.push([code, partitions]))
    this.consumer.on('offset.commit', (error, offsets) => this.commits.push([error && shown(error), offsets]))
    this.consumer.setDefaultConsumeTimeout(100)
    await Promise.all([this.producer, this.consumer].map(client => called(client, 'connect', { topic })))
    if (this.isTransactional) await this.record('init', () => called(this.producer, 'initTransactions', PATIENT_MS))
    await this.record('write', () => this.write('commitTransaction'))
    this.consumer.subscribe([topic])
    await this.record('drain', () => this.drain())
  }

  async write(ending = this.pick('commitTransaction', 'abortTransaction'), last = undefined) {
    const { producer } = this
    if (this.isTransactional) await called(producer, 'beginTransaction')
    const count = 1 + this.below(3)
    for (let left = count; left > 0; left--) {
      const value = this.pick(null, Buffer.alloc(0), Buffer.from('v'.repeat(this.below(200))))
      const key = left === 1 && last !== undefined ? last : this.pick(null, 'k', 7, 'a\0b', Buffer.from([0, 255]))
      const headers = this.pick(undefined, [], [{ h: 'é' }, { h: Buffer.from([1, 0, 2]) }])
      producer.produce(
        this.topic,
        this.pick(0, null),
        value,
        key,
        TIMESTAMP + this.written++,
        this.pick(undefined, left),
        headers,
      )
    }
    const flushed = await called(producer, 'flush', PATIENT_MS)
    await until(() => this.reports.length === count)
    return [flushed, this.isTransactional && (await called(producer, ending, PATIENT_MS)), this.reports.splice(0)]
  }

  /** Reads up to a record that it writes itself, so it need not guess when nothing more will come. */
  async drain(take = () => called(this.consumer, 'consume', 100)) {
    const last = `last ${this.written}`
    const records = []
    await this.write('commitTransaction', last)
    await until(async () => {
      records.push(...[await take()].flat().filter(one => one.error === undefined))
      return String(records.at(-1)?.key) === last
    })
    return records
  }

  async commit(offsets) {
    this.consumer.commit(offsets)
    await until(async () => (await called(this.consumer, 'consume', 1), this.commits.length > 0))
    return [this.commits.splice(0), await called(this.consumer, 'committed', [this.at], PATIENT_MS)]
  }

  async sendOffsets() {
    const { producer, consumer, at } = this
    const begun = await called(producer, 'beginTransaction')
    const sent = await called(producer, 'sendOffsetsToTransaction', [{ ...at, offset: 1 }], consumer, PATIENT_MS)
    const ended = await called(producer, 'commitTransaction', PATIENT_MS)
    return [begun, sent, ended, await called(consumer, 'committed', [at], PATIENT_MS)]
  }

  whileHealthy() {
    const { producer, consumer, admin, topic, at } = this
    const position = () => ({ ...at, offset: this.pick(0, 1, '1'), ...this.pick({}, { metadata: 'm' }) })
    const options = { timeout: PATIENT_MS }
    return this.recordSome(10, {
      write: async () => [await this.write(), await this.drain()],
      tooLarge: () => producer.produce(topic, 0, Buffer.alloc(3_000)),
      badRecord: () => producer.produce(topic, ...this.pick([0, 'text'], [0, null, null, 'now'], [9, null])),
      commitWithoutBegin: () => called(producer, 'commitTransaction', PATIENT_MS),
      sendOffsets: () => this.sendOffsets(),
      store: () => consumer.offsetsStore([this.pick(position(), { topic: 'other', partition: 0, offset: 1 })]),
      commit: () => this.commit(this.pick(undefined, position(), [position()])),
      seek: async () => [
        await called(consumer, 'seek', { ...at, offset: this.pick(0, 1, -2) }, PATIENT_MS),
        await this.drain(),
      ],
      seekUnassigned: () => called(consumer, 'seek', { topic, partition: 5, offset: 0 }, PATIENT_MS),
      pause: async () => [
        consumer.pause([at]),
        await this.write(),
        await called(consumer, 'consume', 9),
        consumer.resume([at]),
        await this.drain(),
      ],
      state: () => [consumer.assignments(), consumer.subscription(), consumer.rebalanceProtocol()],
      byTime: () => called(consumer, 'offsetsForTimes', [{ ...at, offset: TIMESTAMP + this.below(2) }], PATIENT_MS),
      metadata: async () => (await called(producer, 'getMetadata', options)).topics.find(({ name }) => name === topic),
      badSetting: () => void new Kafka.Producer(this.pick({ nothing: 1 }, { acks: 'x' }, { 'ssl.nothing': 1 })),
      noGroup: () => called(new Kafka.KafkaConsumer({ ...SERVERS }), 'connect', {}),
      createAgain: () =>
        called(admin, 'createTopic', { topic, num_partitions: this.pick(1, -5), replication_factor: 1 }, PATIENT_MS),
      deleteAbsent: () => called(admin, 'deleteTopic', 'absent', PATIENT_MS),
      fewerPartitions: () => called(admin, 'createPartitions', topic, 1, PATIENT_MS),
      ...(IS_CONFLUENT && {
        commitCb: async () => [
          await called(consumer, 'commitCb', [position()]),
          await until(async () => (await called(consumer, 'consume', 1), this.commits.length > 0)),
          this.commits.splice(0),
        ],
        listGroups: async () => (await called(admin, 'listGroups', options)).groups.find(one => one.groupId === topic),
        describeGroups: () => called(admin, 'describeGroups', [topic], options),
        deleteGroups: () => called(admin, 'deleteGroups', [topic], options),
        groupOffsets: () => called(admin, 'listConsumerGroupOffsets', [{ groupId: topic, partitions: [at] }], options),
        describeTopics: () => called(admin, 'describeTopics', [this.pick(topic, 'absent')], options),
        listOffsets: () => called(admin, 'listOffsets', [{ ...at, offset: Kafka.OffsetSpec.EARLIEST }], options),
        deleteRecords: () => called(admin, 'deleteRecords', [{ ...at, offset: this.pick(0, 9_999) }], options),
      }),
    })
  }

  /** Only the codes are compared, since a message may tell how long a request has waited. */
  async whileDown() {
    const { producer, consumer, admin, topic, at } = this
    const fails = async outcome => (await outcome).error !== undefined
    await this.recordSome(3, {
      metadataWhileDown: () => fails(called(consumer, 'getMetadata', { timeout: BRIEF_MS })),
      committedWhileDown: () => fails(called(consumer, 'committed', [at], BRIEF_MS)),
      endsWhileDown: () => fails(called(producer, 'queryWatermarkOffsets', topic, 0, BRIEF_MS)),
      deleteWhileDown: () => called(admin, 'deleteTopic', 'absent', BRIEF_MS),
      connectWhileDown: () => called(new Kafka.Producer({ ...SERVERS }), 'connect', { timeout: BRIEF_MS }),
      consumeWhileDown: () => called(consumer, 'consume', 1),
    })
    await this.record('expiry', async () => {
      const { hasty } = this
      const reports = []
      hasty.on('delivery-report', (error, report) => reports.push([error && shown(error), report]))
      hasty.produce(topic, 0, Buffer.from('lost'), null, TIMESTAMP)
      const flushed = [await called(hasty, 'flush', 10), await called(hasty, 'flush', PATIENT_MS)]
      await until(() => reports.length > 0)
      return [flushed, reports, await succeeded(called(hasty, 'disconnect'))]
    })
  }

  async connectHasty() {
    this.hasty = new Kafka.Producer({ ...SERVERS, dr_cb: true }, { 'message.timeout.ms': 1_000 })
    await called(this.hasty, 'connect', { topic: this.topic })
  }

  /** A new member reads in flowing mode, and tries to commit while it gives up its partition. */
  async shutDown() {
    const { topic, at } = this
    const consumer = new Kafka.KafkaConsumer(
      { ...SERVERS, 'group.id': `${topic}-flowing`, 'enable.auto.commit': this.pick(true, false), rebalance_cb: true },
      { 'auto.offset.reset': 'earliest' },
    )
    const arrived = []
    const events = []
    consumer.on('data', record => arrived.push(record))
    consumer.on('rebalance', ({ code }) => {
      try {
        events.push(
          code,
          code === Kafka.CODES.ERRORS.ERR__REVOKE_PARTITIONS && consumer.commit({ ...at, offset: 1 }) && 'ok',
        )
      } catch (error) {
        events.push(code, shown(error))
      }
    })
    await called(consumer, 'connect', { topic })
    // A disconnect of the native add-on blocks all programs for these times.
    consumer.setDefaultConsumeTimeout(50)
    consumer.setDefaultConsumeLoopTimeoutDelay(10)
    consumer.subscribe([topic]).consume()
    await this.record('flowing', () => this.drain(() => arrived.splice(0)))
    await this.record('disconnect', async () => [await succeeded(called(consumer, 'disconnect')), events])
    await this.record('afterDisconnect', () => consumer.commit())
    await this.record('disconnectProducer', () => succeeded(called(this.producer, 'disconnect')))
    await this.record('produceAfterDisconnect', () => this.producer.produce(topic, 0, null))
  }
}
