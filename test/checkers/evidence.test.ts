/** A user's `check` may give any JSON under any name, so readers must not take it for the evidence of our checks. */
import { expect, it } from 'vitest'
import { builtInEvidence, evidenceFor, evidenceOf } from '../../checkers/evidence/evidence.ts'
import { findingOf } from '../../workloads/user/scripts/finished-trial.ts'

const ofUser = {
  ...findingOf('orders', { anomaly: 'out-of-order', title: '', evidence: { id: 7 } }),
  isUsers: true,
} as const
const builtIn = { ...ofUser, isBuiltIn: true } as const

it('gives the type of an anomaly only to a finding of our own checks', () => {
  expect(evidenceFor('out-of-order', builtIn)?.id).toBe(7)
  expect(evidenceFor('never-handled', builtIn)).toBeUndefined()
  expect(evidenceFor('out-of-order', ofUser)).toBeUndefined()
  expect([builtIn, ofUser].map(one => builtInEvidence(one).id)).toEqual([7, undefined])
})

it.each([[null], ['text'], [[1, 2]]])('finds no fields in %j', evidence => {
  expect(evidenceOf({ evidence })).toStrictEqual({})
})
