import { describe, expect, it } from 'vitest'
import type { FaultAction } from '../../../src/nemesis/fault.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { at, fault, MS, SmallWorld } from '../../nemesis/small-world.ts'

const durationUs = 50 * MS

/** Injects one fault, and lists what the trace says of it: `time host {effect}`, with times in milliseconds. */
function effects(action: FaultAction, o: { beyond?: boolean; disks?: number } = {}): readonly string[] {
  const trace = new ColumnarTrace()
  const world = new SmallWorld([fault(action, { id: 7 })], {
    trace,
    budget: { beyond: o.beyond ?? false },
    ...(o.disks === undefined ? {} : { disks: o.disks }),
  })
  world.settle()
  world.nemesis.activate()
  world.run(200)
  expect(world.nemesis.skipped).toEqual([])
  return [...trace].flatMap(event => {
    if (event.type !== 'observation' || !('fault' in event.event) || event.event.kind === 'fault') return []
    const { kind, fault: id, ...rest } = event.event
    expect(id).toBe(7)
    return [`${Math.round(event.time / MS) - 10} ${event.node} ${kind} ${Object.values(rest).join(' ')}`]
  })
}

describe('the trace has what a fault changes and when, for', () => {
  it.each<[FaultAction, readonly string[]]>([
    [
      { kind: 'clog', from: at('broker-1'), to: at('broker-2'), durationUs },
      ['0 broker-1 link-cut broker-1 broker-2', '50 broker-1 link-restored broker-1 broker-2'],
    ],
    [
      { kind: 'pause', target: at('broker-1'), durationUs },
      ['0 broker-1 host-disturbed paused', '50 broker-1 host-disturbed resumed'],
    ],
    [
      { kind: 'crash', machine: true, target: at('broker-1'), durationUs },
      ['0 broker-1 host-disturbed power-cut', '50 broker-1 host-disturbed started'],
    ],
    [
      { kind: 'replace-disk', target: at('broker-1'), durationUs },
      ['0 broker-1 host-disturbed killed', '0 broker-1 disk-replaced 1', '50 broker-1 host-disturbed started'],
    ],
    [
      { kind: 'disk-slow', target: at('broker-1'), extraUs: 9, durationUs },
      ['0 broker-1 disk-disturbed 1 slow 9', '50 broker-1 disk-disturbed 1 works-again 0'],
    ],
    [
      { kind: 'fsync-error', target: at('broker-1'), durationUs },
      ['0 broker-1 disk-disturbed 1 fsync-fails 0', '50 broker-1 disk-disturbed 1 works-again 0'],
    ],
    [
      { kind: 'clock-step', target: at('broker-1'), stepMs: -300, durationUs },
      ['0 broker-1 clock-disturbed -300 0', '50 broker-1 clock-disturbed 0 0'],
    ],
    [
      // A clock that runs a tenth too fast gains 5 ms in 50 ms, and keeps them.
      { kind: 'clock-drift', target: at('broker-1'), driftPpm: 100_000, durationUs },
      ['0 broker-1 clock-disturbed 0 100000', '50 broker-1 clock-disturbed 5 0'],
    ],
    [
      { kind: 'alter-config', topic: 't', name: 'segment.bytes', value: '400', former: null, durationUs },
      ['0  change-requested segment.bytes of t = 400', '50  change-requested segment.bytes of t = default'],
    ],
  ])('%o', (action, expected) => {
    expect(effects(action)).toEqual(expected)
  })

  it('a partition that lets messages of one host out, but not in', () => {
    const action = { kind: 'partition', shape: 'one', direction: 'in', target: at('broker-1'), durationUs } as const
    const seen = effects(action)
    const others = ['broker-2', 'broker-3', 'controller-101', 'controller-102']
    expect(seen.filter(text => text.includes('link-cut')).sort()).toEqual(
      others.map(other => `0 ${other} link-cut ${other} broker-1`).sort(),
    )
    expect(seen.filter(text => text.startsWith('50') && text.includes('link-restored')).length).toBe(others.length)
  })
})
