/** Tests every rule with messages that break it and with a near miss, and which trials the rules watch. */
import { describe, expect, it } from 'vitest'
import { RULE_BOOKS } from '../../../../checkers/invariants/rules/rule-books.ts'
import { runPlan } from '../../../../src/trial/run-plan.ts'
import { produceConsume } from '../../../../workloads/produce-consume.ts'
import { UNHARMED } from '../../../trial/follow/unharmed-plan.ts'
import { CLIENT_CASES } from './cases-clients.ts'
import { SERVER_CASES } from './cases-servers.ts'
import { Wire } from './wire-fixture.ts'

const CASES = { ...SERVER_CASES, ...CLIENT_CASES }
const RULES = RULE_BOOKS.flatMap(({ name, anomaly, rules }) => rules.map(({ id }) => [id, name, anomaly] as const))

function findingsOf(rule: string, isBad: boolean, client = 'node-2'): object[] {
  const wire = Object.assign(new Wire(), { client })
  CASES[rule]!(wire, isBad)
  return wire.findings.filter(({ evidence }) => (evidence as { rule: string }).rule === rule)
}

describe('the rules', () => {
  it('have one case each', () => expect(Object.keys(CASES).sort()).toEqual(RULES.map(([id]) => id).sort()))

  it.each(RULES)('%s fires, and not for a near miss', (rule, checker, anomaly) => {
    expect(findingsOf(rule, true)).toMatchObject([{ checker, anomaly, status: 'bad' }])
    expect(findingsOf(rule, false)).toEqual([])
  })

  it('leave the requests of the stray client alone', () => {
    expect(findingsOf('continues-fetch-session', true, 'stray')).toEqual([])
  })
})

describe('in a trial', () => {
  const names = RULE_BOOKS.map(({ name }) => name)
  const watched = runPlan({ ...UNHARMED, defects: ['reads-beyond-high-watermark'] }, produceConsume, {
    checkers: names,
  })

  it('the rules see the messages, and change no digest', () => {
    expect(watched.findings).toContainEqual(
      expect.objectContaining({ evidence: expect.objectContaining({ rule: 'shows-committed' }) }),
    )
    const unwatched = runPlan({ ...UNHARMED, defects: ['reads-beyond-high-watermark'] }, produceConsume, {
      checkers: [],
    })
    expect(watched.digests).toEqual(unwatched.digests)
  })

  it("of a user's workload they do not run", () => {
    expect(watched.checkers).toEqual(names)
    expect(runPlan(UNHARMED, { ...produceConsume }, { checkers: names }).checkers).toEqual([])
  })
})
