/** Tests the checker `members`: what proves good standing, and each cause that explains a removal or a second owner. */
import { describe, expect, it } from 'vitest'
import { membersChecker } from '../../../checkers/groups/members-checker.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { checkWith } from '../collections/recorded-history.ts'

/** An operation that completes at once. `outcome`: ok, rebalancing, info, or an error. */
type Step = readonly [ms: number, member: string, f: string, outcome?: string, fields?: { [key: string]: Json }]

function anomaliesOf(steps: readonly Step[]): readonly string[] {
  const history = steps.flatMap(([ms, member, f, outcome = 'ok', fields], place): Operation[] => {
    const common = { time: ms * 1_000, process: place, f }
    const value = { group: 'g', member, generation: 1, partitions: ['t-0'], ...fields }
    const completion =
      outcome === 'ok' || outcome === 'rebalancing'
        ? ({ type: 'ok', value: outcome } as const)
        : ({ type: outcome === 'info' ? 'info' : 'fail', value, error: outcome } as const)
    return [
      { ...common, index: 2 * place, type: 'invoke', value },
      { ...common, index: 2 * place + 1, ...completion },
    ]
  })
  return checkWith(membersChecker, history).findings.map(({ anomaly }) => anomaly)
}

describe.each(['classic', 'consumer'])('protocol %s', protocol => {
  const starts = (ms: number, member: string): Step => {
    return [ms, member, 'start-member', 'ok', { protocol, sessionTimeoutMs: 1_000, rebalanceTimeoutMs: 2_000 }]
  }
  const enters = (ms: number, member: string): Step[] => [
    starts(ms, member),
    [ms, member, 'join-group', 'ok', { generation: -1 }],
    ...(protocol === 'classic' ? [[ms, member, 'sync-group'] as const] : []),
  ]
  const owner: readonly Step[] = [...enters(0, 'a'), [0, 'a', 'assign']]
  const beats = (outcome: string, ...times: number[]): Step[] => times.map(ms => [ms, 'a', 'heartbeat', outcome])

  it.each<[string, readonly Step[], number, boolean]>([
    ['within its first session', [], 800, true],
    ['after heartbeats', beats('ok', 800, 1_600, 2_400), 3_000, true],
    ['early in a rebalance', beats('rebalancing', 800), 1_600, true],
    ['near the end of its session', [], 950, false],
    ['late in a rebalance', beats('rebalancing', 800, 1_600), 1_900, false],
    ['after a heartbeat that came too late', beats('ok', 1_200), 1_300, false],
    ['after it has left', [[100, 'a', 'leave-group']], 200, false],
    ['after a newer instance has started', [starts(100, 'a')], 200, false],
    ['after it was fenced as a static member', beats('FENCED_INSTANCE_ID', 100), 200, false],
    ['after a JoinGroup without a response', [[100, 'a', 'join-group', 'info']], 200, false],
    ['after a heartbeat without a response', beats('info', 100), 200, protocol === 'classic'],
    ['after a failover', beats('NOT_COORDINATOR', 100), 200, true],
  ])('good standing %s', (_, steps, ms, isGood) => {
    const removed = anomaliesOf([...owner, ...steps, [ms, 'a', 'heartbeat', 'UNKNOWN_MEMBER_ID']])
    expect(removed).toEqual(isGood ? ['removed-healthy-member'] : [])
    const shared = anomaliesOf([...owner, ...steps, ...enters(ms, 'b'), [ms, 'b', 'assign']])
    expect(shared).toEqual(isGood ? ['overlapping-ownership'] : [])
  })

  it.each<[string, readonly Step[]]>([
    ['was revoked', [[700, 'a', 'revoke'], ...enters(700, 'b')]],
    ['belongs to a deleted topic', [[700, '', 'delete-topic', 'ok', { topic: 't' }], ...enters(700, 'b')]],
    ['is taken by a member that may have been removed', enters(0, 'b')],
  ])('a partition that %s may get a second owner', (_, steps) => {
    expect(anomaliesOf([...owner, ...steps, ...beats('ok', 800), [1_000, 'b', 'assign']])).toEqual([])
  })

  it('an old generation or epoch is explained only by a request that may have changed it', () => {
    const isClassic = protocol === 'classic'
    const change: Step = isClassic ? [100, 'a', 'join-group'] : [100, 'a', 'heartbeat', 'COORDINATOR_NOT_AVAILABLE']
    const fenced = beats(isClassic ? 'ILLEGAL_GENERATION' : 'FENCED_MEMBER_EPOCH', 200)
    expect(anomaliesOf([...owner, ...fenced])).toEqual(['removed-healthy-member'])
    expect(anomaliesOf([...owner, change, ...fenced])).toEqual([])
  })
})

describe('the session of a classic member', () => {
  const settings = { protocol: 'classic', sessionTimeoutMs: 1_000, rebalanceTimeoutMs: 5_000 }
  const joins = (ms: number, member: string): Step[] => [
    [ms, member, 'start-member', 'ok', settings],
    [ms, member, 'join-group', 'ok', { generation: -1 }],
  ]
  const takes = (ms: number, member: string, generation: number): Step[] => [
    [ms, member, 'sync-group', 'ok', { generation }],
    [ms, member, 'assign'],
  ]
  const rejoins = (ms: number, generation: number): Step[] => [[ms, 'a', 'join-group'], ...takes(ms, 'a', generation)]

  it.each<[string, readonly Step[], number, boolean]>([
    ['counts from JoinGroup', takes(500, 'a', 1), 800, true],
    ['is not renewed by SyncGroup', takes(500, 'a', 1), 1_100, false],
    ['is renewed by a heartbeat after a long join', [...takes(2_000, 'a', 1), [2_100, 'a', 'heartbeat']], 2_900, true],
    ['is renewed by joining a new generation', [...takes(0, 'a', 1), ...rejoins(500, 2)], 1_100, true],
    ['is not renewed by joining the same generation', [...takes(0, 'a', 1), ...rejoins(500, 1)], 1_100, false],
    ['is unknown if it may have missed the rebalance', [...takes(0, 'a', 1), ...rejoins(6_000, 2)], 6_100, false],
  ])('%s', (_, steps, ms, isGood) => {
    const owner = [...joins(0, 'a'), ...steps]
    const generation = steps.findLast(([, , f]) => f === 'sync-group')![4]!
    const removed = anomaliesOf([...owner, [ms, 'a', 'heartbeat', 'UNKNOWN_MEMBER_ID', generation]])
    expect(removed).toEqual(isGood ? ['removed-healthy-member'] : [])
    const shared = anomaliesOf([...owner, ...joins(ms, 'b'), ...takes(ms, 'b', 3)])
    expect(shared).toEqual(isGood ? ['overlapping-ownership'] : [])
  })

  it('need not be known of a member that takes a partition in the same or a later generation', () => {
    const takenIn = (generation: number): readonly string[] =>
      anomaliesOf([...joins(0, 'b'), ...joins(2_000, 'a'), ...takes(2_000, 'a', 2), ...takes(2_100, 'b', generation)])
    expect(takenIn(3)).toEqual(['overlapping-ownership'])
    expect(takenIn(2)).toEqual(['overlapping-ownership'])
    expect(takenIn(1)).toEqual([])
  })
})
