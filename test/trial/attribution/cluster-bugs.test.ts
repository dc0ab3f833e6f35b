/** Which findings are about the simulated servers alone, and what is left of the verdict without them. */
import { expect, it } from 'vitest'
import type { CheckResult, Finding } from '../../../checkers/contract.ts'
import { clusterNoteOf } from '../../../reports/cluster-bug-words.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { besideClusterBugs, markClusterBugs } from '../../../src/trial/attribution/cluster-bugs.ts'
import { sameReason } from '../../../src/trial/same-failure.ts'

const found = (checker: string, anomaly: string, more: Partial<Finding> = {}): Finding => ({
  checker,
  anomaly,
  status: 'bad',
  title: '',
  guarantee: null,
  evidence: null,
  steps: [],
  contradiction: '',
  ...more,
})

const MONITOR = found('reigns', 'reign-restarted', { key: 'orders-0' })
const LEADERLESS = found('liveness', 'no-progress', { key: 'orders-0' })
const STUCK = found('liveness', 'no-progress', { evidence: { client: 'client-1' } })
const lost = (key: string): Finding => found('kafka-log', 'lost-write', { key })
const unread = (...keys: string[]): Finding => found('liveness', 'no-progress', { evidence: { unread: keys } })

it.each([
  ['a monitor', MONITOR, []],
  ['a server that dies', found('broker-assertion', 'broker-assertion'), []],
  ['a partition that does not recover', LEADERLESS, []],
  ['a drain that waits for such a partition', unread('orders-0'), [LEADERLESS]],
  ['a loss where a monitor saw a violation', lost('orders-0'), [MONITOR]],
])('blames the cluster for %s', (_, finding, others) => {
  expect(markClusterBugs([finding, ...others], false)).toContainEqual({ ...finding, isClusterBug: true })
})

it.each([
  ['a check of the user, whatever its names', found('reigns', 'reign-restarted', { isUsers: true })],
  ['an error of a client', found('broker-assertion', 'client-error')],
  ['a client that never returns', STUCK],
  ['a drain that waits for another partition, too', unread('orders-0', 'orders-1')],
  ['a loss on another partition', lost('orders-1')],
  ['a duplicate', found('kafka-log', 'duplicate', { key: 'orders-0' })],
  ["the assignment of a client's assignor", found('single-owner', 'two-owners', { evidence: { protocol: 'classic' } })],
])('reports %s before cluster bugs, and fails', (_, finding) => {
  const findings = markClusterBugs([MONITOR, LEADERLESS, finding], false)
  expect(findings[0]).toEqual(finding)
  expect(besideClusterBugs({ findings, results: [], drained: true })).toBeUndefined()
  expect(clusterNoteOf(finding, findings, {} as Plan)).toContain(MONITOR.anomaly)
})

it('fails a served session whose clients lost a record', () => {
  expect(markClusterBugs([MONITOR, lost('orders-0')], true)[0]).toEqual(lost('orders-0'))
})

it('does not shrink a stuck client to a cluster bug of the same name', () => {
  expect(sameReason('own', STUCK, markClusterBugs([LEADERLESS], false)[0]!)).toBe(false)
})

it('is valid only if everything else was decided', () => {
  const findings = markClusterBugs([LEADERLESS], false)
  const verdictOf = (drained: boolean, more: Partial<CheckResult>): unknown => {
    const result = { checker: 'own', verdict: 'valid', findings: [], counts: {}, ...more } as const
    return besideClusterBugs({ findings, drained, results: [result] })?.verdict
  }
  expect(verdictOf(true, {})).toBe('valid')
  expect(verdictOf(false, {})).toBe('unknown')
  expect(verdictOf(true, { verdict: 'unknown', reason: 'no side effects' })).toBe('unknown')
  expect(verdictOf(true, { checker: 'liveness', findings, bad: { 'no-progress': 9 } })).toBe('unknown')
})
