// Sends a mail for each checked order. It fetches seldom, so that one answer holds several transactions.
import { Consumer, stringDeserializers } from '@platformatic/kafka'

const consumer = new Consumer({
  clientId: 'mailer',
  groupId: 'mailer',
  bootstrapBrokers: process.env.KAFKA_BROKERS.split(','),
  deserializers: stringDeserializers,
  minBytes: 1_000_000,
  maxWaitTime: 7_000,
})
const mail = ({ value }) => fetch('http://mail.example/send', { method: 'POST', body: value })

for await (const message of await consumer.consume({ topics: ['checked'], mode: 'earliest' })) {
  await mail(message)
}
