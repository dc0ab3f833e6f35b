/** Tests that a finding which may be an expected failure keeps no other check from running. */
import { describe, expect, it } from 'vitest'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { DOWN, DROP, faultAtRecord2, SIX } from './billing-services.ts'
import { memberOf, memberService } from './member-service.ts'
import { type Delivery, type Handler, idOf, type Model, verdictOf } from './model-service.ts'

/** Returns the anomaly and the sinks of each finding about record `n`, and whether the trial is unknown. */
async function reportOf(model: Model, deliveries: readonly Delivery[], n = 2) {
  const expectedFailures = [{ anomaly: 'never-handled', reason: 'SHOP-7' }]
  const { findings, whyPartlyChecked } = await verdictOf({ ...model, expectedFailures }, deliveries)
  const lines = findings.flatMap(finding => {
    const { id = idOf(n), missed, place = '' } = serviceEvidence(finding)
    return id === idOf(n) ? `${finding.anomaly} ${String(missed ?? place)}`.trim() : []
  })
  return [...lines, ...(whyPartlyChecked ? ['unknown'] : [])]
}

describe('beside a loss', () => {
  const handle: Handler = ({ id, fault }, world) => {
    world.put('bills', { key: id, cents: 5 })
    if (fault === 'resets') world.put('bills', { key: id, cents: 0 })
    if (fault !== undefined) return
    world.send('billed', { id })
    world.add('totals', 'all', 1)
  }

  it('a wrong row of the same record is found', async () => {
    expect(await reportOf({ handle }, faultAtRecord2('resets'))).toEqual([
      'never-handled topic billed',
      'wrong-state table bills',
    ])
  })

  it('nothing else is found if the record only lacks results', async () => {
    expect(await reportOf({ handle }, DOWN)).toEqual(['never-handled topic billed'])
    expect(await reportOf({ handle }, DROP)).toEqual(['never-handled'])
  })
})

describe('beside a violation without faults', () => {
  it('a record that is lost by overtaking is found', async () => {
    const service = memberService(({ n, id }, world) => {
      if (n % 2 === 1) return world.get('members', memberOf(n)) && world.put('devices', { key: id })
      world.put('members', { key: memberOf(n), id })
      for (const _ of [1, 2]) world.call('http://mail.test/welcome', {})
    }, false)
    const model = { ...service, sinks: { 'table members': {}, 'table devices': {}, 'host mail.test': {} } }
    expect(await reportOf(model, SIX, 0)).toEqual(['handled-twice POST http://mail.test/welcome'])
    expect(await reportOf(model, SIX, 1)).toContainEqual(expect.stringMatching(/^never-handled/))
  })

  it('a repeat that the baseline lacks is found', async () => {
    const handle: Handler = ({ n, id }, world) => {
      world.put('bills', { id })
      for (const _ of [1, 2]) world.call('http://mail.test/thanks', {})
      for (const _ of n < 20 ? [1] : [1, 2]) world.call('http://bank.test/fees', {})
    }
    expect(await reportOf({ handle }, [0, 21], 21)).toContain('handled-twice POST http://bank.test/fees')
  })

  it('a result that a fault takes from the same record is found', async () => {
    const model = memberService(({ n, id, fault }, world) => {
      if (fault === undefined) world.send('seen', { id })
      if (n % 2 === 0) world.put('members', { key: memberOf(n), id })
      else if (world.get('members', memberOf(n))) world.put('devices', { key: id })
    }, false)
    expect(await reportOf(model, SIX, 1)).not.toContain('never-handled topic seen')
    expect(await reportOf(model, [0, [1, 'down'], 2, 3], 1)).toContain('never-handled topic seen')
  })
})
