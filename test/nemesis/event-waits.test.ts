/** Tests which observations end the wait of a fault. */
import { expect, it } from 'vitest'
import { EventWaits } from '../../src/nemesis/event-waits.ts'
import type { TriggerEvent } from '../../src/nemesis/trigger.ts'
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'

/** Hosts, in order, whose Produce request ended the wait. */
function enders(on: TriggerEvent, hosts: readonly string[]): readonly (string | undefined)[] {
  const nodes: (string | undefined)[] = []
  const waits = new EventWaits((_delay, callback) => callback())
  waits.begin({ when: { on, nth: 1, after: 0 }, place: 0, proceed: happening => nodes.push(happening?.node) })
  for (const host of hosts)
    waits.happened('request-sent', { kind: 'request-sent', apiKey: ApiKey.Produce, to: 'b', correlationId: 0 }, host)
  return nodes
}

it('a wait may be for what one host reports', () => {
  const hosts = ['client-1', 'client-3', 'client-2']
  const on = { kind: 'request-sent', apiKey: ApiKey.Produce } as const
  expect(enders(on, hosts)).toEqual(['client-1'])
  expect(enders({ ...on, host: 'client-3' }, hosts)).toEqual(['client-3'])
  expect(enders({ ...on, host: 'client-4' }, hosts)).toEqual([])
})
