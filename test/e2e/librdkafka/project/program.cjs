/** What the generated programs of both APIs share: their random choices, and the lines of their results. */
const PATIENT_MS = 60_000
const BRIEF_MS = 300
const TIMESTAMP = Date.UTC(2026, 0, 1)
const SERVERS = { 'bootstrap.servers': process.env.KAFKA_BOOTSTRAP_SERVERS, 'reconnect.backoff.max.ms': 200 }
const LOGINS = [
  {},
  { 'security.protocol': 'sasl_plaintext', 'sasl.mechanisms': 'PLAIN', 'sasl.username': 'a', 'sasl.password': 'b' },
]

const sleep = ms => new Promise(resolve => setTimeout(resolve, ms))
const shown = ({ code, message, isFatal, isRetriable, isTxnRequiresAbort }) => ({
  error: [code, message, isFatal, isRetriable, isTxnRequiresAbort],
})

async function until(holds) {
  for (const end = Date.now() + PATIENT_MS; !(await holds()); await sleep(20))
    if (Date.now() > end) throw new Error('has waited in vain')
}

/** These fields name brokers, members and epochs, which the cluster chooses. */
const VARYING =
  /^(?:leader(?:Epoch|Node)?|replicas|isrs?|(?:replica|isr)Nodes|coordinator|topicId|memberId|clientHost|orig_broker_\w+|brokers)$/

function withoutVarying(key, value) {
  if (VARYING.test(key)) return typeof value
  if (value instanceof Error) return shown(value)
  return value?.type === 'Buffer' ? `0x${Buffer.from(value).toString('hex')}` : value
}

class Program {
  lines = []
  written = 0

  constructor(seed, index) {
    this.state = seed * 1_000 + index
    this.topic = `t${index}`
    this.at = { topic: this.topic, partition: 0 }
    this.isTransactional = this.below(3) === 0
  }

  below(count) {
    this.state = (Math.imul(this.state ^ (this.state >>> 15), 0x2c1b3c6d) + 0x9e3779b9) >>> 0
    return (this.state >>> 8) % count
  }

  pick(...choices) {
    return choices[this.below(choices.length)]
  }

  async record(name, call) {
    const result = await (async () => call())().catch(shown)
    this.lines.push(`${this.topic} ${name} ${JSON.stringify(result, withoutVarying)}`)
  }

  async recordSome(count, calls) {
    for (let done = 0; done < count; done++) {
      const name = this.pick(...Object.keys(calls))
      await this.record(name, calls[name])
    }
  }
}

module.exports = { BRIEF_MS, LOGINS, PATIENT_MS, Program, SERVERS, shown, sleep, TIMESTAMP, until }
