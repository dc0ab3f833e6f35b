/** Hosts are shown with the names of their programs, and texts of the user stay as they are. */
import { expect, it } from 'vitest'
import { hostLabels, labelled } from '../../reports/host-labels.ts'

const WANTED = { 'client-1': { label: 'feeder-1' }, 'client-3': { label: 'billing-1', program: 'billing' } }
const shown = <T>(value: T, userTexts: string[] = [], taken: string[] = []): T =>
  labelled(value, hostLabels(WANTED, userTexts, new Set(taken)))

it('labels hosts in fields and sentences, but not in records, code or commands', () => {
  const kept = { contents: { 7: ['client-3'] }, code: { 'a.ts': { 1: '// client-3' } }, times: Int32Array.of(1) }
  const text = "client-3 (billing) reads from client-1, client-31 and client-3's group (client-3)."
  expect(shown({ events: [{ host: 'client-3', text }], ...kept })).toEqual({
    events: [
      { host: 'billing-1', text: "billing-1 reads from feeder-1, client-31 and billing-1's group (billing-1)." },
    ],
    ...kept,
  })
})

it.each([
  "INSERT INTO bills VALUES ('client-3')",
  '{"customer":"client-3"}',
  'https://example.com/client-3/bills',
  'bill for client-3 is paid',
  'client-3 is paid',
  'paid by client-3',
])('leaves %s as it is', text => {
  expect(shown(`client-3 (billing) logs: ${text}`, [text])).toBe(`billing-1 logs: ${text}`)
})

it('leaves a text of the user that was cut', () => {
  expect(shown('client-3 logs: for client-3 i…', ['for client-3 is paid'])).toBe('billing-1 logs: for client-3 i…')
})

it('keeps the id of a host that is also a whole text of the user', () => {
  expect(shown(['client-3', 'client-3 (billing) logs: client-3', 'client-1'], ['client-3'])).toEqual([
    'client-3',
    'client-3 (billing-1) logs: client-3',
    'feeder-1',
  ])
})

it('gives no host the name of a partition', () => {
  expect(shown('client-3 reads billing-1', [], ['billing-1'])).toBe('billing#1 reads billing-1')
})
