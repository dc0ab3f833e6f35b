/** Tests committed offsets that plain commits and transactions write. */
import { expect, it } from 'vitest'
import { committedOffsetsChecker } from '../../../checkers/linearizability/committed-offsets-checker.ts'
import { h, checkWith } from '../collections/recorded-history.ts'

const SEND = '1 send-offset ["k",1] ok'
const END = '1 commit-transaction ["k",1] ok'
const PLAIN = '2 commit ["k",2] ok'
const stable = (offset: number | null): string => `3 fetch ["k",${offset}] ok`
const unstable = (offset: number | null): string => `4 fetch ["k",${offset}] ok`
const FIELDS: Readonly<Record<string, object>> = { 1: { transaction: 7 }, 3: { stable: true } }

it.each([
  ['a later plain commit wins', [SEND, PLAIN, END, stable(2)], 'valid'],
  ['the marker does not restore the older offset', [SEND, PLAIN, END, stable(1)], 'invalid'],
  ['a later transaction wins', [PLAIN, SEND, END, stable(1)], 'valid'],
  ['a stable fetch does not miss it', [PLAIN, SEND, END, stable(2)], 'invalid'],
  ['another fetch may come before the marker', [PLAIN, SEND, END, unstable(2), unstable(1)], 'valid'],
  ['but does not go back', [PLAIN, SEND, END, unstable(1), unstable(2)], 'invalid'],
  ['an open transaction is invisible', [SEND, unstable(1), END], 'invalid'],
  ['an aborted transaction leaves nothing', [SEND, stable(null)], 'valid'],
  ['and is invisible', [SEND, stable(1)], 'invalid'],
  ['an unknown outcome may be a commit', [SEND, END.replace('ok', 'info'), stable(1)], 'valid'],
  ['or an abort', [SEND, END.replace('ok', 'info'), stable(null)], 'valid'],
  ['a failed commit is invisible', [SEND, END.replace('ok', 'fail'), unstable(1)], 'invalid'],
])('%s', (_, lines, verdict) => {
  const history = h(...lines).map(operation => ({ ...operation, ...FIELDS[operation.process] }))
  expect(checkWith(committedOffsetsChecker, history).verdict).toBe(verdict)
})
