/** Tests faults that are requested by kind and a few fields. */
import { describe, expect, it } from 'vitest'
import { fits } from '../../src/base/schema.ts'
import { askedFault } from '../../src/nemesis/asked-fault.ts'
import { describeAction } from '../../src/nemesis/describe-fault.ts'
import { CLUSTER_KINDS, actionSchema, UNTIL_HEALED } from '../../src/nemesis/fault.ts'
import { trialError } from '../trial-error.ts'

const HOSTS = ['broker-1', 'broker-2', 'client-shop']
const ask = (kind: string, fields: Readonly<Record<string, string>> = {}): unknown =>
  askedFault(kind, new Map(Object.entries(fields)), HOSTS)

/** What has no plain value. */
const NEEDED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'alter-config': { topic: 'orders', name: 'retention.ms', value: '1000' },
  'bad-requests': { topic: 'orders' },
  'alter-client-quota': { name: 'producer_byte_rate', value: '1000' },
}

describe('askedFault', () => {
  it('needs no more than the kind for nearly every fault', () => {
    for (const kind of CLUSTER_KINDS) {
      const action = ask(kind, NEEDED[kind])
      expect([kind, fits(actionSchema, action)]).toEqual([kind, true])
    }
    expect(() => ask('alter-config')).toThrow('alter-config needs topic')
  })

  it('reads times, hosts and roles', () => {
    expect(ask('crash', { target: 'broker-2', for: '5s', machine: 'true' })).toEqual({
      kind: 'crash',
      machine: true,
      target: { host: 'broker-2' },
      durationUs: 5_000_000,
    })
    expect(ask('slow', { topic: 'orders', extra: '20ms' })).toEqual({
      kind: 'slow',
      target: { role: 'leader', pick: 0, topic: 'orders', partition: 0 },
      extraUs: 20_000,
      durationUs: UNTIL_HEALED,
    })
    expect(ask('clock-step', { step: '-2m' })).toMatchObject({ stepMs: -120_000 })
  })

  it('takes a topic alone for its leader, but not at both ends of a path', () => {
    expect(ask('crash', { topic: 'orders' })).toMatchObject({ target: { role: 'leader', topic: 'orders' } })
    expect(ask('clog', { from: 'leader', topic: 'orders' })).toMatchObject({
      from: { role: 'leader', topic: 'orders' },
      to: { role: 'active-controller' },
    })
  })

  it('says until when an open fault lasts', () => {
    const clog = askedFault(
      'clog',
      new Map([
        ['from', 'broker-1'],
        ['to', 'client-shop'],
      ]),
      HOSTS,
    )
    expect(describeAction(clog)).toBe('messages from broker-1 to client-shop are held up until this is healed')
  })

  it('refuses unknown names with a suggestion', () => {
    expect(() => ask('crush')).toThrow(trialError('usage', 'fault', "'crush'"))
    expect(() => ask('crash', { target: 'broker-7' })).toThrow(trialError('usage', 'host', "'broker-7'"))
    expect(() => ask('crash', { fro: '5s' })).toThrow(trialError('usage', 'field', "'fro'"))
    expect(() => ask('crash', { for: 'long' })).toThrow(trialError('usage', 'for', 'time', "'long'"))
    expect(() => ask('outage', { scope: 'none' })).toThrow("scope cannot be 'none'")
  })
})
