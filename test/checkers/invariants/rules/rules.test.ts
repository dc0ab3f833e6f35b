/** Tests every rule with messages that break it and with a near miss, and which trials the rules watch. */
import { describe, expect, it } from 'vitest'
import { RULE_BOOKS } from '../../../../checkers/invariants/rules/rule-books.ts'
import { SERVER_TIMEOUTS } from '../../../../checkers/invariants/rules/server-timeouts.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import { readPlanFile } from '../../../../src/stored/plans/plan-file.ts'
import { runPlan } from '../../../../src/trial/run-plan.ts'
import { produceConsume } from '../../../../workloads/produce-consume.ts'
import { CLIENT_CASES } from './cases-clients.ts'
import { FURTHER_CASES, HELD_STATE_CASES, TIMERS } from './cases-held-state.ts'
import { FURTHER_ORDER_AND_PROGRESS_CASES, ORDER_AND_PROGRESS_CASES } from './cases-order-and-progress.ts'
import { SERVER_CASES } from './cases-servers.ts'
import { TIMEOUT_CASES } from './cases-timeouts.ts'
import { Wire } from './wire-fixture.ts'

const CASES = { ...SERVER_CASES, ...CLIENT_CASES, ...HELD_STATE_CASES, ...ORDER_AND_PROGRESS_CASES }
const RULES = RULE_BOOKS.flatMap(({ name, anomaly, rules }) => rules.map(({ id }) => [id, name, anomaly] as const))

function findingsOf(rule: string, isBad: boolean, { client = 'node-2', run = CASES[rule]! } = {}): object[] {
  const wire = Object.assign(new Wire(), { client })
  run(wire, isBad)
  return wire.findings.filter(({ evidence }) => (evidence as { rule: string }).rule === rule)
}

describe('the rules', () => {
  it('have one case each', () => expect(Object.keys(CASES).sort()).toEqual(RULES.map(([id]) => id).sort()))

  it.each(RULES)('%s fires, and not for a near miss', (rule, checker, anomaly) => {
    expect(findingsOf(rule, true)).toMatchObject([{ checker, anomaly, status: 'bad' }])
    expect(findingsOf(rule, false)).toEqual([])
  })

  it.each([...FURTHER_CASES, ...FURTHER_ORDER_AND_PROGRESS_CASES, ...TIMEOUT_CASES])(
    '%s fires when %s, and not for a near miss',
    (rule, _situation, run) => {
      expect(findingsOf(rule, true, { run })).toMatchObject([{ status: 'bad' }])
      expect(findingsOf(rule, false, { run })).toEqual([])
    },
  )

  it.each(TIMERS)('%s fires at the end of a trial if it is overdue by then', (rule, start, end) => {
    const findingsAfter = (ms: number, isBad: boolean): object[] => {
      const run = (wire: Wire): void => {
        start(wire)
        if (!isBad) end(wire)
        wire.wait(ms).settle()
      }
      return findingsOf(rule, isBad, { run })
    }
    expect(findingsAfter(100_000, true)).toMatchObject([{ status: 'bad' }])
    expect([...findingsAfter(100_000, false), ...findingsAfter(100, true)]).toEqual([])
  })

  it('include those that the table of timeouts names', () => {
    const named = Object.values(SERVER_TIMEOUTS).flatMap(check => ('rule' in check ? check.rule : []))
    expect(RULES.map(([id]) => id)).toEqual(expect.arrayContaining(named))
  })

  it.each([
    [1, 1],
    [2, 0],
  ])('find in the retries of %i clients of one process %i that does not back off', (clients, expected) => {
    const wire = Object.assign(new Wire(), { client: 'client-1' })
    for (let attempt = 0; attempt < 12; attempt++) {
      wire.clientId = `client ${attempt % clients}`
      wire.wait(45).exchange('EndTxn', {}, { errorCode: ErrorCode.CONCURRENT_TRANSACTIONS })
    }
    const rules = wire.findings.map(({ evidence }) => (evidence as { rule: string }).rule)
    expect(rules.filter(rule => rule === 'backs-off')).toHaveLength(expected)
  })

  it('leave the requests of the stray client alone', () => {
    expect(findingsOf('continues-fetch-session', true, { client: 'stray' })).toEqual([])
  })
})

describe('in a trial', () => {
  const { plan } = readPlanFile('test/corpus/kafka-7128-isr-below-epoch-start.trial.json')
  const checkers = RULE_BOOKS.map(({ name }) => name)

  it('the rules see the messages, and change no digest', () => {
    const watched = runPlan(plan, produceConsume, { checkers })
    expect(watched.checkers).toEqual(checkers)
    expect(watched.findings.map(({ evidence }) => (evidence as { rule: string }).rule)).toContain('follows-fetches')
    expect(watched.digests).toEqual(runPlan(plan, produceConsume, { checkers: [] }).digests)
  })

  it('of a workload that does not ship they do not run', () => {
    expect(runPlan(plan, { ...produceConsume }, { checkers }).checkers).toEqual([])
  })
})
