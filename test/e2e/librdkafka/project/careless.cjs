/** Leaves the offsets to librdkafka, and ignores its delivery reports. At the first order it pauses, and seeks back. */
const CLIENT = require('./client.cjs')

const { KafkaConsumer, Producer } = require(CLIENT)

const servers = { 'bootstrap.servers': process.env.KAFKA_BROKERS }
const producer = new Producer({ ...servers, 'message.timeout.ms': 2_000 })
const consumer = new KafkaConsumer({ ...servers, 'group.id': 'invoices' }, { 'auto.offset.reset': 'earliest' })
let isFirst = true

consumer.on('data', order => {
  producer.produce('invoices', null, order.value, order.key)
  if (!isFirst) return
  isFirst = false
  consumer.pause([order])
  consumer.seek(order, 1_000, () => consumer.resume([order]))
})

producer.connect({}, error => {
  if (error) throw error
  producer.setPollInterval(100)
  consumer.connect({}, error => {
    if (error) throw error
    consumer.subscribe(['orders']).consume()
  })
})
