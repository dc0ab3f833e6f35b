/** Tests that the faults of a shrunk plan are described as they fired in the run, not as they were planned. */
import { expect, it } from 'vitest'
import { asInjected } from '../../src/replay/element-text.ts'
import { SMALL } from '../plan/fixture.ts'

it('a fault is told as it fired, or that it did not fire; other elements keep their texts', () => {
  const remaining = [
    { element: { kind: 'fault', id: 0 }, text: 'planned 0', without: 'passes' },
    { element: { kind: 'fault', id: 1 }, text: 'planned 1', without: 'still fails' },
    { element: { kind: 'operation', id: 1 }, text: 'client-1: send #1', without: 'not tested' },
  ] as const
  // The run ended before the planned duration had passed.
  const injected = [{ id: 0, text: 'broker-1 pauses for 0.4 ms', effect: 'broker-1 pauses', hosts: ['broker-1'] }]
  expect(asInjected(remaining, SMALL, injected)).toEqual([
    { ...remaining[0], text: 'broker-1 pauses for 0.4 ms' },
    { ...remaining[1], text: expect.stringMatching(/^(?!planned).+ \(it did not fire\)$/) },
    remaining[2],
  ])
  // Now fault 1 has the id of the operation, which keeps its text.
  const all = [...injected, { id: 1, text: 'fired 1', effect: 'fired 1', hosts: [] }]
  expect(asInjected(remaining, SMALL, all).map(({ text }) => text)).toEqual([
    'broker-1 pauses for 0.4 ms',
    'fired 1',
    'client-1: send #1',
  ])
})
