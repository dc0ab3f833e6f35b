/**
 * Tests timelines. The plan is that of KIP-101: broker-2 leads and crashes, broker-1 truncates a committed record as it
 * starts to follow broker-3, and becomes leader when broker-3 crashes, too.
 */
import { beforeAll, describe, expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { describeState } from '../../../reports/trace/timeline/state/describe-state.ts'
import type { Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { valueAt } from '../../../reports/trace/timeline/track.ts'
import { tracedPlan } from './traced-plan.ts'

let timeline: Timeline
beforeAll(async () => {
  timeline = (await tracedPlan('kip-101-truncation-to-high-watermark')).timeline
})

const CRASHES = [2_922_500, 3_992_500] as const
const TRUNCATION = 3_992_100

describe('the timeline of a run', () => {
  it('has its hosts in order, with what became of their processes', () => {
    expect(timeline.hosts.map(({ name }) => name)).toEqual([
      'client-1',
      'client-drain',
      'client-setup',
      'broker-1',
      'broker-2',
      'broker-3',
      'controller-101',
    ])
    const crashed = timeline.hosts.find(({ name }) => name === 'broker-2')!
    expect(valueAt(crashed.process, CRASHES[0] - 1)?.status).toBe('up')
    expect(valueAt(crashed.process, CRASHES[0])).toEqual({ status: 'down', why: 'killed' })
    expect(crashed.process.at(-1)![1].status).toBe('up')
    expect(valueAt(timeline.activeController, CRASHES[0])).toEqual({ host: 'controller-101', epoch: 1 })
  })

  it('has the faults with the hosts that they hit, and their events there', () => {
    expect(timeline.faults.map(({ hosts, from }) => [hosts, from])).toEqual([
      [['broker-2'], CRASHES[0]],
      [['broker-3'], CRASHES[1]],
    ])
    expect(timeline.events.filter(({ kind }) => kind === 'fault').map(({ host }) => host)).toEqual([
      'broker-2',
      'broker-3',
    ])
  })

  it('has what the controller registered', () => {
    const { registration } = timeline.partitions['orders-0']!
    expect(registration.map(([, now]) => now?.leader).filter((leader, i, all) => leader !== all[i - 1])).toEqual([
      'broker-2',
      'broker-3',
      'broker-1',
    ])
    expect(valueAt(registration, 5_200_000)).toEqual({
      leader: 'broker-1',
      epoch: 2,
      isr: ['broker-1'],
      elr: ['broker-3'],
      replicas: ['broker-2', 'broker-3', 'broker-1'],
    })
  })

  it('has every batch of every log, and how it left the log', () => {
    const { replicas, contents, records } = timeline.partitions['orders-0']!
    const lost = Object.entries(replicas).map(([host, { batches }]) => [
      host,
      batches[1]!.firstOffset,
      batches[1]!.gone,
    ])
    expect(lost).toEqual([
      ['broker-1', 1, { time: TRUNCATION, how: 'truncated' }],
      ['broker-2', 1, { time: 6_523_900, how: 'truncated' }],
      ['broker-3', 1, { time: 6_523_900, how: 'truncated' }],
    ])
    expect(replicas['broker-2']!.batches.map(({ isFirstCopy }) => isFirstCopy)).toEqual([true, true])
    const first = replicas['broker-2']!.batches[0]!
    expect(contents[first.crc]).toEqual([records[0]])
    expect(records[1]).toMatch(/^v1\b/)
  })

  it('has every message, with its partition and the message that led to it', () => {
    const { messages } = timeline
    const produce = messages.apis.indexOf('Produce') * 2
    const request = Array.from(messages.api).lastIndexOf(produce)
    const response = Array.from(messages.cause).indexOf(request)
    const hostAt = (index: number): string => timeline.hosts[index]!.name
    expect(hostAt(messages.from[request]!)).toBe('client-1')
    expect(hostAt(messages.to[request]!)).toBe('broker-2')
    expect(messages.partitions[messages.partition[request]!]).toBe('orders-0')
    expect(messages.arrivedAt[request]).toBeGreaterThan(messages.sentAt[request]!)
    expect(messages.api[response]).toBe(produce + 1)
    expect(messages.partition[response]).toBe(messages.partition[request])
    expect(messages.from[response]).toBe(messages.to[request])
    // Nothing arrives at a host that is down.
    const down = timeline.hosts.findIndex(({ name }) => name === 'broker-2')
    const late = Array.from(messages.arrivedAt).filter(
      (at, i) => messages.to[i] === down && at > CRASHES[0] && at < CRASHES[0] + 1_000_000,
    )
    expect(late).toEqual([])
  })

  it('has the events in words, each with the message that led to it', async () => {
    const { messages, events } = timeline
    const truncation = events.find(({ kind }) => kind === 'truncated')!
    expect(truncation).toMatchObject({ time: TRUNCATION, host: 'broker-1', about: ['orders-0'], weight: 2 })
    const { trace } = await tracedPlan('kip-101-truncation-to-high-watermark')
    const sent = trace.at(messages.row[truncation.message]!)
    expect(sent.type === 'frame' && [sent.from, sent.frame.apiKey]).toEqual(['controller-101', ApiKey.Fetch])
  })
})

describe('the state of the cluster', () => {
  const logsAt = (time: number): readonly string[] =>
    describeState(timeline, time)!.filter(line => /^ {2}broker-\d/.test(line) || line.startsWith('orders-0'))

  it('shows before a crash that every replica has the record', () => {
    expect(logsAt(CRASHES[0] - 1)).toEqual([
      'orders-0  leader broker-2, epoch 0, ISR broker-2, broker-3, broker-1',
      '  broker-1  follows broker-2, epoch 0  offsets 0-1 of epoch 0  high watermark 1',
      '  broker-2  leads, epoch 0             offsets 0-1 of epoch 0  high watermark 2',
      '  broker-3  follows broker-2, epoch 0  offsets 0-1 of epoch 0  high watermark 1',
    ])
  })

  it('shows after the truncation which replica lacks it', () => {
    expect(logsAt(TRUNCATION)).toEqual([
      'orders-0  leader broker-3, epoch 1, ISR broker-3, broker-1',
      '  broker-1  follows broker-3, epoch 1  offset 0 of epoch 0     high watermark 1',
      '  broker-2  is down                    offsets 0-1 of epoch 0  high watermark 2',
      '  broker-3  leads, epoch 1             offsets 0-1 of epoch 0  high watermark 1',
    ])
  })

  it('shows the new leader without the record, the faults and the hosts that are down', () => {
    expect(describeState(timeline, 5_200_000)).toEqual([
      'fault since 2.922500s: broker-2 crashes and restarts after 3.6 s',
      'fault since 3.992500s: broker-3 crashes and restarts after 2.53 s',
      'broker-1        up',
      'broker-2        down since 2.922500s: killed',
      'broker-3        down since 3.992500s: killed',
      'controller-101  up',
      'clients that are up: client-1, client-setup',
      'active controller controller-101, epoch 1',
      '',
      'orders-0  leader broker-1, epoch 2, ISR broker-1, ELR broker-3',
      '  broker-1  leads, epoch 2  offset 0 of epoch 0     high watermark 1',
      '  broker-2  is down         offsets 0-1 of epoch 0  high watermark 2',
      '  broker-3  is down         offsets 0-1 of epoch 0  high watermark 1',
    ])
  })

  it('shows one host, or the records of one partition', () => {
    expect(describeState(timeline, TRUNCATION, 'broker-1')).toContain(
      '  orders-0  follows broker-3, epoch 1  offset 0 of epoch 0  high watermark 1',
    )
    const records = describeState(timeline, TRUNCATION, 'orders-0')!.slice(-2)
    expect(records[0]).toMatch(/^ {2}1 {2}nothing +broker-1$/)
    expect(records[1]).toMatch(/^ +v1\S* \(epoch 0\) +broker-2, broker-3$/)
    expect(describeState(timeline, TRUNCATION, 'broker-9')).toBeUndefined()
  })
})
