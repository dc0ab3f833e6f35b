/** An API passes only if a read could have contradicted a write. These tests give the verdict its calls directly. */
import { expect, it } from 'vitest'
import { callsIn } from '../../../../checkers/consistency/calls.ts'
import type { ExpectedFailure } from '../../../../src/config/expected-failure.ts'
import type { Operation } from '../../../../src/history/operation.ts'
import type { ApiDefinition } from '../../../../src/service/hosting/api/definition.ts'
import { copyOf } from '../../../../src/service/hosting/api/item-addresses.ts'
import { resolveService } from '../../../../src/service/definition/resolve-service.ts'
import { checkApi } from '../../../../src/service/verdict/api-verdict.ts'
import type { CheckedTrial } from '../../../../src/service/verdict/check.ts'
import { REGISTER } from './services.ts'
import { newServiceState, serviceRecordOf } from '../../records.ts'

/** `w:1` writes 1, `r:1` reads it, and `0:1` reads it from the item of call 0. A value from 400 is a failed status. */
function callsOf(text: string) {
  const history = (text.match(/\S+/g) ?? []).flatMap((word, id): Operation[] => {
    const [kind, given] = word.split(':')
    const f = kind === 'w' ? 'write' : 'read'
    const value = JSON.parse(given!)
    const item = /\d/.test(kind!) && { item: Number(kind), final: { round: 1, isOverdue: true } }
    const call = { caller: 1, f, key: 'a', value: f === 'write' ? value : null, host: 'client-1', ...item }
    const invoked = { index: 2 * id, time: id, process: 1, type: 'invoke', f: 'request', value: [f, id], call } as const
    const completed = { ...invoked, index: 2 * id + 1 }
    return value >= 400
      ? [invoked, { ...completed, type: 'fail', error: `status ${value}` }]
      : [invoked, { ...completed, type: 'ok', value: [f, id, 200, value] }]
  })
  return callsIn(history)
}

function verdictOf(
  calls: string,
  baseline: string,
  more: Partial<ApiDefinition> = {},
  expectedFailures: readonly ExpectedFailure[] = [],
) {
  const operations = { ...REGISTER.operations, read: { ...REGISTER.operations.read, outcome: () => undefined } }
  const api = { ...REGISTER, operations, consistency: 'linearizable', ...more } as const
  return checkApi({
    definition: resolveService({ name: 'notes', feeds: [], api, expectedFailures }),
    run: { calls: callsOf(calls) },
    context: { guarantees: {} },
    trial: serviceRecordOf(newServiceState()),
    references: { baselineCalls: callsOf(baseline) },
  } as CheckedTrial)
}

function outcomeOf(...trial: Parameters<typeof verdictOf>) {
  const { findings = [], whyPartlyChecked } = verdictOf(...trial)
  return findings[0]?.anomaly ?? (whyPartlyChecked === undefined ? 'valid' : 'unknown')
}

it.each([
  ['one value in all writes', 'unknown', 'w:1 w:1 r:1', 'w:1'],
  ['one value in a shrunk plan', 'valid', 'w:0 w:0 r:0', 'w:1'],
  ['a discarded 404 before any write', 'valid', 'r:404 w:1 w:2 r:2', ''],
  ['a discarded 404 after a write', 'unknown', 'w:1 r:404 w:2 r:2', ''],
  ['items that stay', 'valid', 'w:1 w:2 w:3 r:3 0:1 1:2', ''],
  ['a lost item', 'nonlinearizable', 'w:1 w:2 w:3 r:3 0:null 1:2', ''],
  ['an item with a later value', 'valid', 'w:1 w:2 w:3 r:3 0:3 1:3', ''],
  ['an item with an earlier value', 'nonlinearizable', 'w:1 w:2 w:3 r:3 0:1 1:1', ''],
  ['a missing item from before a removal', 'valid', 'w:1 w:null w:2 w:3 r:3 0:null 2:2', ''],
  ['a missing item from after a removal', 'nonlinearizable', 'w:1 w:null w:2 w:3 r:3 0:1 2:null', ''],
  ['an item that cannot be read', 'unknown', 'w:1 w:2 r:2 0:403', ''],
  ['items that are always replaced', 'valid', 'w:1 w:2 r:2 0:410', 'w:1 w:2 0:410'],
  ['an item that a crash has left behind', 'valid', 'w:1 w:2 w:3 r:3 0:null 1:2', 'w:1 w:2 0:null'],
  ['items that stay only without faults', 'nonlinearizable', 'w:1 w:2 r:2 0:null', 'w:1 w:2 0:1'],
])('a trial with %s is %s', (_, expected, calls, baseline) => {
  expect(outcomeOf(calls, baseline)).toBe(expected)
})

it.each([
  ['linearizable', 'w:1 w:2 r:1 r:2 w:3 r:3', [2]],
  ['linearizable', 'w:1 w:2 r:1 r:2 w:3 r:null', [2, 5]],
  ['linearizable', 'w:1 w:2 w:3 r:3 0:null 1:null', [4, 5]],
  ['read-your-writes', 'w:1 w:2 r:1 r:2 w:3 r:null', [2, 5]],
] as const)('with expected failures, finds each call that is not %s in %s', (consistency, calls, ids) => {
  const { findings } = verdictOf(calls, '', { consistency, keepsItems: true }, [
    { anomaly: 'nonlinearizable', reason: 'SHOP-7' },
  ])
  expect(findings).toMatchObject(ids.map(id => ({ evidence: { id } })))
})

it('counts a discarded 404 as a stale read', () => {
  expect(verdictOf('w:1 r:404 w:2 r:2', '').counts!.api!.staleness).toMatchObject({ reads: 2, staleReads: 1 })
})

it('lets `keepsItems` decide whether older items must stay', () => {
  expect(outcomeOf('w:1 w:2 r:2 0:null', '', { keepsItems: true })).toBe('nonlinearizable')
  expect(outcomeOf('w:1 w:2 w:3 r:3 0:null 1:2', '', { keepsItems: false })).toBe('valid')
})

it('copies the ids that callers share, beside values that cannot be cloned', () => {
  const shared = { ids: new Map([['a', [1]]]), format: String }
  const copy = copyOf(shared)
  shared.ids.get('a')!.push(2)
  expect(copy).toEqual({ ids: new Map([['a', [1]]]), format: String })
})
