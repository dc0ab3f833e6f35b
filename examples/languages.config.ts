/**
 * The examples that run as real processes: each as it should be, and with two planted mistakes. Build one as its README
 * says, then: `npx trial run --config examples/languages.config.ts python-commit-before-write`.
 */
import { defineConfig, defineService, type ServiceOptions } from 'kafka-trial'

const order = (id: number) => ({ orderId: id, customer: 'ada', cents: 12 })

/** @param variable by which the service is told its mistake */
const withMistakes = (service: ServiceOptions, mistakes: readonly string[], variable = 'MISTAKE') => [
  defineService(service),
  ...mistakes.map(mistake =>
    defineService({ ...service, name: `${service.name}-${mistake}`, env: { ...service.env, [variable]: mistake } }),
  ),
]

const python: ServiceOptions = {
  name: 'python',
  cwd: './python-invoices',
  command: ['.venv/bin/python', 'main.py'],
  feeds: [{ name: 'orders', value: id => ({ order_id: id, customer: 'ada', cents: 12 }) }],
  postgres: { migrations: './python-invoices/schema.sql' },
}

const go: ServiceOptions = {
  name: 'go',
  cwd: './go-webhooks',
  command: ['./webhooks'],
  env: { PARTNER_URL: 'http://partner.example' },
  feeds: [{ name: 'orders', value: order }],
}

const spring: ServiceOptions = {
  name: 'spring',
  cwd: './spring-shipping',
  command: ['java', '-jar', 'target/shipping.jar'],
  feeds: [{ name: 'orders', headers: { __TypeId__: 'com.example.shipping.Order' }, value: order }],
  // It promises at least once.
  sinks: { 'topic shipments': { allowed: ['handled-twice'] } },
}

const streams: ServiceOptions = {
  name: 'streams',
  cwd: './streams-numbering',
  command: ['java', '-jar', 'target/numbering.jar'],
  env: { STATE_DIR: '{disk}' },
  feeds: [{ name: 'orders', value: order }],
  sinks: { 'topic numbered-orders': {} },
  // This check states the whole promise: one number for each order, without gaps.
  defaultCheck: false,
  *check({ log }) {
    const recordsOf = (topic: string) =>
      Object.entries(log).flatMap(([partition, records]) => (partition.startsWith(`${topic}-`) ? records : []))
    const numbered = recordsOf('numbered-orders').map(({ value }) => JSON.parse(value!))
    for (const { value, record } of recordsOf('orders')) {
      const { orderId } = JSON.parse(value!)
      const { length } = numbered.filter(one => one.orderId === orderId)
      const anomaly = length === 0 ? 'never-numbered' : 'numbered-twice'
      if (length !== 1) yield { anomaly, title: `Order ${orderId} got ${length} numbers.`, records: [record!] }
    }
    const last = new Map<string, number>()
    for (const { orderId, customer, number } of numbered) {
      const expected = (last.get(customer) ?? 0) + 1
      if (number !== expected)
        yield { anomaly: 'wrong-number', title: `Order ${orderId} got ${number}, not ${expected}.` }
      last.set(customer, number)
    }
  },
}

const confluent: ServiceOptions = {
  name: 'confluent',
  cwd: './node-receipts',
  command: ['node', 'main.js'],
  feeds: [{ name: 'orders', value: order }],
  // It promises at least once.
  sinks: { 'topic receipts': { allowed: ['handled-twice'] } },
}

export default defineConfig({
  run: { maxFailures: 1 },
  workloads: [
    ...withMistakes(python, ['commit-before-write', 'check-then-insert']),
    ...withMistakes(go, ['error-only-logged', 'commit-on-shutdown']),
    ...withMistakes(spring, ['send-not-awaited', 'acks-1'], 'SPRING_PROFILES_ACTIVE'),
    ...withMistakes(streams, ['at-least-once', 'no-changelog']),
    ...withMistakes(confluent, ['commit-before-send', 'send-not-awaited']),
  ],
})
