/** Writes an invoice for each order in flowing mode, with the installed client. `STYLE` says when and how it commits. */
const CLIENT = require('./client.cjs')

const { KafkaConsumer, Producer } = require(CLIENT)

const { KAFKA_BROKERS, STYLE, SETTINGS = '{}' } = process.env
const common = { 'bootstrap.servers': KAFKA_BROKERS, ...JSON.parse(SETTINGS) }
if (common['sasl.mechanisms'] === 'OAUTHBEARER' && CLIENT !== 'node-rdkafka')
  common.oauthbearer_token_refresh_cb = async () => ({ tokenValue: 'a', lifetime: Date.now() + 1e6, principal: 'b' })
const producer = new Producer({ ...common, dr_cb: true, 'enable.idempotence': true, 'compression.codec': 'zstd' })
const consumer = new KafkaConsumer(
  { ...common, 'group.id': 'invoices', 'enable.auto.commit': false },
  { 'auto.offset.reset': 'earliest' },
)

consumer.on('data', order => {
  if (STYLE === 'commit-first') consumer.commitMessage(order)
  producer.produce('invoices', null, order.value, order.key, null, order)
})

producer.on('delivery-report', (error, { opaque: order }) => {
  if (error) throw error
  if (STYLE === 'blocking') consumer.commitMessageSync(order)
})

if (common['sasl.mechanisms'] === 'OAUTHBEARER' && CLIENT === 'node-rdkafka')
  for (const client of [producer, consumer]) client.setOauthBearerToken('a')

producer.connect({}, error => {
  if (error) throw error
  producer.setPollInterval(100)
  consumer.connect({}, error => {
    if (error) throw error
    consumer.subscribe(['orders']).consume()
  })
})

process.once('SIGTERM', () => consumer.disconnect(() => producer.flush(5_000, () => producer.disconnect())))
