/** Tests the condition `awkwardTexts`: which texts it replaces, and that only a service that they block fails. */
import { expect, it } from 'vitest'
import { planConditions } from '../../../src/plan/conditions/plan-conditions.ts'
import { withFreeTexts } from '../../../src/service/definition/feeds/free-texts.ts'
import { LONG } from '../../long.ts'
import { collector } from './collector.ts'
import { runUnder } from './run-under.ts'
import { ofService } from '../../workloads/of-kind.ts'

const accept = (): void => {}

it('replaces only texts of several words that hold no id', () => {
  const kept = { id: 'order no 1000001', kind: 'created', at: '2026-01-01 10:00:00', 'a name': 1, json: '{"a b":1}' }
  expect(withFreeTexts({ ...kept, to: { name: 'Ada Lovelace' } }, '\0', accept)).toEqual({
    ...kept,
    to: { name: '\0' },
  })
  expect(withFreeTexts('{"note":"at the door"}', '', accept)).toBe('{"note":""}')
  expect(withFreeTexts(kept, '', accept)).toBeUndefined()
})

it('sends no text that the schema refuses', () => {
  expect(withFreeTexts({ note: 'at the door' }, '', () => JSON.parse('too short'))).toBeUndefined()
})

it('is probed beside other conditions, and only for input with a free text', () => {
  const [plain, worded] = [collector('none', { feeds: [{ name: 'events' }] }), collector('none')]
    .map(ofService)
    .map(({ facts }) => planConditions(facts, { points: [] }, { runtime: 'entry', faults: [] }))
  const isProbed = ({ probes } = plain!) => probes.some(({ conditions }) => 'awkwardTexts' in conditions)
  expect([isProbed(plain), isProbed(worded), 'awkwardTexts' in worded!.required]).toEqual([false, true, false])
  expect(worded!.probes).toHaveLength(plain!.probes.length)
})

it('stops a service that trusts its texts, and passes one that skips what it cannot encode', LONG, async () => {
  const faulty = await runUnder(collector('trusts-texts'), { awkwardTexts: 1 })
  expect(faulty.findings[0]?.anomaly).toBe('no-progress')
  expect(await runUnder(collector('none'), { awkwardTexts: 1 })).toMatchObject({ verdict: 'valid', findings: [] })
})
