/** The settings of the producer, from the properties of clients. */
import { expect, it } from 'vitest'
import { trialError } from '../../trial-error.ts'
import { settingLines } from '../../../src/formats/cluster/setting-syntax.ts'
import { assumedIn, read } from './cluster-files.ts'
import { combined } from './server-files.ts'

const readWith = (p: string) => read({ a: combined(1), p })

it.each<[string, object]>([
  ['acks=ALL\nbatch.size=1', { acks: -1, enableIdempotence: true }],
  ['acks=1', { acks: 1, enableIdempotence: false }],
  ['retries=0', { retries: 0, enableIdempotence: false }],
  ['spring.kafka.producer.acks=0', { acks: 0, enableIdempotence: false }],
  ['delivery.timeout.ms=30000', { deliveryTimeoutMs: 30_000, lingerMs: 0, enableIdempotence: true }],
  [
    'request.required.acks=-1\nmessage.timeout.ms=5000\nqueue.buffering.max.ms=0.5',
    { acks: -1, deliveryTimeoutMs: 5_000, lingerMs: 1, requestTimeoutMs: 4_999, enableIdempotence: false },
  ],
  ['group.id=g\nrequest.timeout.ms=1', { enableIdempotence: true }],
])('reads %j', (text, producer) => expect(readWith(text).producer).toEqual(producer))

it('assumes acks=all only if nothing gives acks', () => {
  expect(assumedIn(read({ a: combined(1) }))).toContain('producer')
  expect(assumedIn(readWith('bootstrap.servers=a:9092'))).toContain('producer')
  expect(assumedIn(read({ a: combined(1) }, { set: { acks: '1' } }))).not.toContain('producer')
})

it('notes transactions', () => {
  expect([readWith('transactional.id=t').hasTransactions, readWith('acks=all').hasTransactions]).toEqual([true, false])
})

it.each([
  'linger.ms=1\nacks=2',
  'enable.idempotence=true\nacks=1',
  'enable.idempotence=true\nmax.in.flight.requests.per.connection=6',
  'transactional.id=t\nenable.idempotence=false',
  'acks=all\ndelivery.timeout.ms=1000',
])('refuses %j', text => expect(() => readWith(text)).toThrow(trialError('input', 'p:2')))

it('refuses producers that differ, unless a flag decides', () => {
  const files = { a: combined(1), p: 'acks=all', q: 'acks=1', r: 'security.protocol=SSL' }
  expect(() => read(files)).toThrow(trialError('input', 'q:1', 'p:1'))
  expect(read(files, { set: { acks: '0' } }).producer.acks).toBe(0)
})

it('writes a setting with the prefix that the file of the producer uses', () => {
  const app = 'spring.kafka.producer.acks=1\n'
  const lines = settingLines(read({ app }, { brokers: 3 }).sources.producer, 'producer', { acks: 'all' })
  expect(read({ app: app + lines.join('\n') }, { brokers: 3 }).producer.acks).toBe(-1)
})
