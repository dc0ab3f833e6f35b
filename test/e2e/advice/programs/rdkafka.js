// Copies orders to shipments with the callback API around librdkafka.
import { EventEmitter, once } from 'node:events'
import { promisify } from 'node:util'
import Kafka from 'node-rdkafka'

const servers = { 'bootstrap.servers': process.env.KAFKA_BROKERS }
const ofProducer = { ...servers, dr_cb: true }
const ofConsumer = {
  ...servers,
  'group.id': 'shipping',
  'session.timeout.ms': 10_000,
  'auto.commit.interval.ms': 200,
  'enable.auto.offset.store': false,
}
const producer = new Kafka.Producer(ofProducer, {})
const consumer = new Kafka.KafkaConsumer(ofConsumer, {})
const reports = new EventEmitter()
const called = (client, method, ...given) => promisify(client[method]).apply(client, given)

producer.on('delivery-report', error => reports.emit(error ? 'error' : 'delivered', error))
for (const client of [producer, consumer]) await called(client, 'connect', {})
producer.setPollInterval(50)
consumer.subscribe(['orders'])

for (;;)
  for (const { topic, partition, offset, value } of await called(consumer, 'consume', 1)) {
    // The work takes longer than the interval of the commits.
    await new Promise(resolve => setTimeout(resolve, 500))
    producer.produce('shipments', null, value, value)
    await once(reports, 'delivered')
    consumer.offsetsStore([{ topic, partition, offset: offset + 1 }])
  }
