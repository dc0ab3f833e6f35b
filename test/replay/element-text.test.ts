/** Tests that the faults of a shrunk plan are described as they fired in the run, not as they were planned. */
import { expect, it } from 'vitest'
import { asInjected } from '../../src/replay/element-text.ts'
import { operationText } from '../../src/replay/operation-name.ts'
import { storeData } from '../../workloads/user/input/stored-data.ts'
import { SMALL } from '../plan/fixture.ts'

it('a fault is told as it fired, or that it did not fire, and a send by its record', () => {
  const remaining = [
    { element: { kind: 'fault', id: 0 }, text: 'planned 0', without: 'passes' },
    { element: { kind: 'fault', id: 1 }, text: 'planned 1', without: 'still fails' },
    { element: { kind: 'operation', id: 1 }, text: 'client-1: send #1', without: 'not tested' },
  ] as const
  // The run ended before the planned duration had passed.
  const injected = [{ id: 0, text: 'broker-1 pauses for 0.4 ms', effect: 'broker-1 pauses', hosts: ['broker-1'] }]
  expect(asInjected(remaining, { plan: SMALL, result: { faults: injected } })).toEqual([
    { ...remaining[0], text: 'broker-1 pauses for 0.4 ms' },
    { ...remaining[1], text: expect.stringMatching(/^(?!planned).+ \(it did not fire\)$/) },
    { ...remaining[2], text: 'client-1: send record 1 to a' },
  ])
  // Now fault 1 has the id of the operation, which is still a send.
  const all = [...injected, { id: 1, text: 'fired 1', effect: 'fired 1', hosts: [] }]
  expect(
    asInjected(remaining, { plan: SMALL, result: { faults: all }, userCode: { firstId: 100 } }).map(({ text }) => text),
  ).toEqual(['broker-1 pauses for 0.4 ms', 'fired 1', 'client-1: send record 101 to a'])
})

it.each([
  [{ f: 'write', topic: 'register', value: 1 }, 'client-1: write 1'],
  [{ f: 'read', topic: 'register' }, 'client-1: read'],
  [{ f: 'request', route: 'POST /orders' }, 'client-1: request 102, POST /orders'],
  [
    {
      f: 'request',
      route: 'wallet-2',
      isOfModule: true,
      input: { data: storeData({ value: { f: 'add', value: 1 } }), seed: 0 },
    },
    'wallet-2: add 1',
  ],
] as const)('an operation has the name that the story gives it: %j', (operation, text) => {
  expect(operationText({ id: 2, at: 0, client: 'client-1', ...operation }, 100)).toBe(text)
})
