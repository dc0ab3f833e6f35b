// A verifiable producer with a mistake: it reports a send that has failed as a success.
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const flag = name => process.argv[process.argv.indexOf(`--${name}`) + 1]
const kafka = new Kafka({ brokers: flag('bootstrap-server').split(','), logLevel: logLevel.NOTHING })
const producer = kafka.producer({ retry: { retries: 0 } })
const topic = flag('topic')

async function main() {
  await producer.connect()
  let last
  for (let number = 0; ; number++) {
    const value = `${flag('value-prefix')}.${number}`
    const [sent] = await producer.send({ topic, messages: [{ value }] }).catch(() => [])
    if (sent) last = { partition: sent.partition, offset: Number(sent.baseOffset) }
    if (last) console.log(JSON.stringify({ name: 'producer_send_success', topic, ...last, value }))
    await sleep(50)
  }
}

process.on('SIGTERM', () => process.exit(0))
main().catch(() => process.exit(1))
