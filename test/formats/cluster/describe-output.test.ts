/** Topics and brokers from the output of `kafka-topics --describe`. */
import { expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { trialError } from '../../trial-error.ts'
import { assumedIn, doubtsIn, layoutOf, read } from './cluster-files.ts'
import { described } from './server-files.ts'

const CLEAN = described('orders', ['1,2', '2,0'], 'cleanup.policy=compact,delete,min.insync.replicas=2,segment.ms=5')
const INTERNAL_TOPICS = ['__consumer_offsets', '__transaction_state']
const ORDERS = {
  name: 'orders',
  partitions: 2,
  replicationFactor: 2,
  configs: { 'min.insync.replicas': '2' },
  replicas: [
    [1, 2],
    [2, 0],
  ],
}

it.each([
  ['tabs', CLEAN],
  ['spaces', CLEAN.replaceAll('\t', '   ')],
  [
    'the columns of old releases',
    CLEAN.replace(/^.*Configs: /, 'Topic:orders\tPartitionCount:2\tReplicationFactor:2\tConfigs:'),
  ],
  ['the columns of new releases', CLEAN.replace(/Isr.*/g, '$&\tElr: \tLastKnownElr: N/A')],
  ['prompts', `me@host:~$ kafka-topics.sh --describe \\\n  --bootstrap-server a:9092\n${CLEAN}me@host:~$ `],
  ['a reassignment', CLEAN.replace('2,0\tIsr: 2,0', '2,0,9\tIsr: 2,9\tAdding Replicas: 0\tRemoving Replicas: 9')],
])('reads output with %s', (_, t) => {
  const cluster = read({ t })
  expect(cluster.topics).toEqual([ORDERS])
  expect(layoutOf(cluster).slice(0, 4)).toEqual(['broker-0', 'broker-1', 'broker-2', 'controller-101'])
  expect(assumedIn(cluster)).toEqual(expect.arrayContaining(['brokers', 'controllers', 'metadata', 'broker-settings']))
})

it('doubts only the topics with observers or uneven replicas', () => {
  const placed = described('placed', ['1,2'], 'confluent.placement.constraints={"version":1,"replicas":[]}')
  const { doubts, topics } = read({ t: CLEAN + placed + described('uneven', ['1,2', '1']) })
  expect(doubts.map(doubt => doubt.topics)).toEqual([INTERNAL_TOPICS, ['uneven'], ['placed']])
  expect(topics.at(-1)).toMatchObject({ partitions: 1, replicationFactor: 1, replicas: [[1]] })
})

it.each([
  ['a missing partition', CLEAN.replace(/.*\n$/, ''), 't:1'],
  ['a missing header', CLEAN.replace(/.*\n/, ''), 't:1'],
  ['a line that is cut off', CLEAN.replace(/,0\tIsr.*/, ''), 't:3'],
  ['a wrapped line', CLEAN.replace('min.in', 'min.in\n'), 't:2'],
  ['a broker twice', CLEAN.replace('1,2', '1,1'), 't:2'],
  ['two descriptions', CLEAN + CLEAN.replace('replicas=2', 'replicas=1'), 't:4'],
])('refuses %s', (_, t, place) => expect(() => read({ t })).toThrow(trialError('input', place)))

it('reads 2 000 topics of 12 partitions in little time', LONG, () => {
  const lists = Array.from({ length: 12 }, (_, index) => [0, 10, 18].map(step => index + step).join())
  const t = Array.from({ length: 2_000 }, (_, index) => described(`t${index}`, lists, 'min.insync.replicas=2')).join('')
  const before = process.cpuUsage()
  expect(read({ t }).topics).toHaveLength(2_000)
  expect(process.cpuUsage(before).user).toBeLessThan(3_000_000)
})

it('leaves the internal topics open if no file shows their replicas', () => {
  const orders = described('orders', ['1,2,3'])
  expect(doubtsIn(read({ orders }))).toEqual(['internal-topics'])
  expect(doubtsIn(read({ orders: orders + described('__consumer_offsets', ['1,2,3']) }))).toEqual([])
})
