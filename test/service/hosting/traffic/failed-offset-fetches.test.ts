/** When a failed OffsetFetch counts as librdkafka's issue 5586, and which stalls that explains. */
import { expect, it } from 'vitest'
import type { Finding } from '../../../../checkers/contract.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import { ConnectionTap } from '../../../../src/kafka/wire/tap/tap.ts'
import { Blockages } from '../../../../src/service/hosting/traffic/client-stalls.ts'
import type { InstalledClient } from '../../../../src/service/record/traffic-record.ts'
import { ClientBugs } from '../../../../src/service/verdict/client-bugs.ts'
import type { Frame } from '../../../../src/simulator/api/network.ts'

function cluster() {
  const blockages = new Blockages()
  const clock = { seconds: 0 }
  const names = { partition: ({ name, partition }: { name: string; partition: number }) => `${name}-${partition}` }
  function start(node: string) {
    const process = { node, peekNow: () => clock.seconds * 1e6 }
    const tap = new ConnectionTap().subscribe(undefined, blockages.offsetFetches.follow('main', process, names))
    const exchange = (apiKey: number, request: object, response: object): void => {
      tap.request({ apiKey, correlationId: 1, body: request } as Frame)
      tap.response({ apiKey, correlationId: 1, body: response } as Frame)
    }
    return {
      asks(errorCode: number, groupId = 'g') {
        const groups = [{ groupId, topics: [{ name: 'orders', partitionIndexes: [0] }] }]
        exchange(ApiKey.OffsetFetch, { groups }, { groups: [{ errorCode }] })
      },
      beatsAt(seconds: number) {
        clock.seconds = seconds
        exchange(ApiKey.Heartbeat, { groupId: 'g' }, { errorCode: ErrorCode.NONE })
      },
    }
  }
  return { blockages, start }
}

function stalled() {
  const { blockages, start } = cluster()
  const member = start('client-1')
  member.asks(ErrorCode.NOT_COORDINATOR)
  member.beatsAt(12)
  return { blockages, start, member }
}

it('needs a member that goes on long after the error', () => {
  const { blockages, start } = cluster()
  const member = start('client-1')
  member.asks(ErrorCode.NOT_COORDINATOR)
  member.beatsAt(3)
  expect(blockages.all).toEqual([])
  member.beatsAt(12)
  expect(blockages.all).toEqual([{ sight: 'offsets not fetched again', program: 'main', logs: new Set(['orders-0']) }])
})

it.each<[string, (given: ReturnType<typeof stalled>) => void, number]>([
  ['the member asks again', ({ member }) => member.asks(ErrorCode.NONE), 0],
  ['another member gets the partition', ({ start }) => start('client-2').asks(ErrorCode.NONE), 0],
  ['the process restarts in a new group', ({ start }) => start('client-1').asks(ErrorCode.NONE, 'h'), 0],
  ['another group reads the partition', ({ start }) => start('client-2').asks(ErrorCode.NONE, 'h'), 1],
])('is over or not when %s', (_, goOn, count) => {
  const given = stalled()
  goOn(given)
  expect(given.blockages.all).toHaveLength(count)
})

it('explains a stall only of its own partitions, and only with librdkafka', () => {
  const statusOf = (name: InstalledClient['name'], ...logs: string[]): string => {
    const installed = new Map([['main', [{ name, version: '1' }]]])
    const seen = { installed, sights: new Map(), blockages: stalled().blockages.all, abortedIds: new Map() }
    const unread = logs.map(log => ({ log, programs: [], text: log }))
    const finding = { anomaly: 'no-progress', status: 'bad', contradiction: '' } as Finding
    const { status, contradiction } = new ClientBugs(seen).ofStall(finding, {
      unread,
      failedPrograms: [],
      wasRebalancing: false,
    })
    return `${status}${contradiction.includes('issues/5586') ? ' 5586' : ''}`
  }
  expect(statusOf('node-rdkafka', 'orders-0')).toBe('known 5586')
  expect(statusOf('node-rdkafka', 'orders-0', 'orders-1')).toBe('bad 5586')
  expect(statusOf('kafkajs', 'orders-0')).toBe('bad')
})
