/** The faults for "away and back", `hold-message` and `move-leader`, and what their chains need of the nemesis. */
import { describe, expect, it } from 'vitest'
import type { FaultAction, Role } from '../../src/nemesis/fault.ts'
import { at, fault, MS, SmallWorld } from './small-world.ts'
import { SKIPPED } from './skip-reasons.ts'

const hold: FaultAction = {
  kind: 'hold-message',
  target: at('broker-1'),
  isSender: true,
  peers: 'clients',
  apiKeys: [0],
  isResponse: true,
  durationUs: 1_000 * MS,
}
const move = (role: Role): FaultAction => ({
  kind: 'move-leader',
  target: { role, topic: 't', partition: 0, pick: 0 },
  scope: 'partition',
})

function started(...faults: ConstructorParameters<typeof SmallWorld>[0]): SmallWorld {
  const world = new SmallWorld(faults)
  world.settle()
  world.nemesis.activate()
  return world
}

describe('hold-message', () => {
  it('holds one response to the named peers', () => {
    const world = started(fault(hold))
    const pings = ['broker-2', 'client-1', 'client-1'].map(from => world.ping(from, 'broker-1'))
    expect(pings).toEqual([4, undefined, 4])
  })

  it('ends at an event that counts only from a later fault on', () => {
    const until = { on: { kind: 'broker-unfenced' }, nth: 1, after: 0, since: 1 } as const
    const world = started(fault(hold, { until }), fault(move('isr-follower'), { id: 1, when: { at: 20 * MS } }))
    for (let turn = 0; turn < 2; turn++) {
      world.run(15)
      world.rejoin(1)
    }
    world.run(1)
    expect(world.faults.filter(line => line.includes('stop'))).toEqual(['40 stop 0'])
  })
})

describe('move-leader', () => {
  it.each([
    ['former-leader', 'broker-1 broker-2 broker-3'],
    ['third-replica', 'broker-3 broker-1 broker-2'],
  ] as const)('puts the %s first', (role, order) => {
    const world = started(fault(move(role)))
    for (const leader of [-1, 2]) world.partition({ leader })
    world.run(1)
    expect(world.configChanges).toEqual([`controller-101: t-0 on ${order}`])
  })

  it.each([
    ['broker-1', 't', SKIPPED.noFollower],
    ['broker-1', 'other', SKIPPED.leadsNone],
    ['broker-2', 't', SKIPPED.leadsNone],
  ])('says why nothing moves away from %s for the topic %s', (host, topic, why) => {
    const world = started(fault({ kind: 'move-leader', target: at(host), scope: 'away', topic }))
    world.partition({ leader: 1, isr: [1] })
    world.run(1)
    expect(world.nemesis.skipped).toEqual([{ id: 0, why }])
  })

  it('elects no replica outside the ISR', () => {
    const world = started(fault(move('out-of-isr')))
    world.partition({ isr: [1, 2] })
    world.run(1)
    expect([world.configChanges, world.nemesis.skipped]).toEqual([[], [{ id: 0, why: SKIPPED.notInSync }]])
  })
})
