/** The definitions of faults: what the compiler finds missing, and what is derived from their list. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { count, fits } from '../../src/base/schema.ts'
import { drawAction } from '../../src/nemesis/draw-action.ts'
import {
  costOf,
  definitionOf,
  FAULT_FAMILIES,
  FAULT_KINDS,
  type FaultFamily,
  faultSchema,
  MOMENTARY_KINDS,
  retarget,
  targetsOf,
  uncleanStops,
} from '../../src/nemesis/fault.ts'
import { defineFault, HARMLESS } from '../../src/nemesis/faults/define-fault.ts'
import { targetSchema } from '../../src/nemesis/target.ts'
import { drawOne, rootOf } from '../../src/plan/seed-random.ts'

const BOUNDS = { topics: [{ name: 'a', partitions: 2 }], maxOutageUs: 2_000_000, machineCrashes: true }

describe('a definition', () => {
  const fields = { target: targetSchema, durationUs: count }
  const whole = {
    family: 'crash',
    needs: ['process'],
    summary: 'a host sleeps',
    describe: () => 'it sleeps',
    schedule: 'apart',
    weight: 1,
    draw: () => ({ target: fc.constant({ host: 'broker-1' }), durationUs: fc.constant(5) }),
    inject: () => ({ hosts: [] }),
    cost: () => HARMLESS,
  } as const

  it('is complete, or does not compile', () => {
    expect(defineFault('sleep', fields, whole)).toEqual({ kind: 'sleep', fields, ...whole })
    for (const part of [
      'family',
      'needs',
      'summary',
      'describe',
      'schedule',
      'weight',
      'draw',
      'inject',
      'cost',
    ] as const) {
      const { [part]: _, ...rest } = whole
      // @ts-expect-error One part is missing.
      defineFault('sleep', fields, rest)
    }
    defineFault('sleep', fields, { ...whole, inject: ({ world }) => ({ hosts: [], heal: world.process('a').resume }) })
    // @ts-expect-error The fault has not declared that it needs disks.
    defineFault('sleep', fields, { ...whole, inject: ({ world }) => ({ hosts: world.disks('a')[0]!.files() }) })
    // @ts-expect-error There is no such family.
    defineFault('sleep', fields, { ...whole, family: 'night' })
    // @ts-expect-error No duration is drawn.
    defineFault('sleep', fields, { ...whole, draw: () => ({ target: fc.constant({ host: 'broker-1' }) }) })
    // @ts-expect-error An action has no depth.
    defineFault('sleep', fields, { ...whole, describe: ({ depth }) => `it sleeps ${depth}` })
  })
})

describe('the kinds', () => {
  it('have the order that seeds and tokens depend on: new ones come last in their family', () => {
    const first = {
      partition: ['partition', 'clog', 'swizzle'],
      network: ['slow', 'break', 'half-open'],
      crash: ['crash', 'pause', 'restart', 'outage'],
      disk: [
        'replace-disk',
        'disk-full',
        'fsync-error',
        'disk-slow',
        'bit-flip',
        'misdirected-write',
        'bad-sector',
        'log-dir-error',
        'log-dir-full',
        'replace-log-dir',
      ],
      clock: ['clock-step', 'clock-drift', 'clock-strobe'],
      membership: ['remove-voter', 'replace-voter'],
      rolling: ['rolling-restart'],
      config: ['alter-config', 'alter-client-quota', 'move-replica'],
    }
    expect(Object.keys(FAULT_FAMILIES).slice(0, 8)).toEqual(Object.keys(first))
    for (const [family, kinds] of Object.entries(first))
      expect(FAULT_FAMILIES[family as FaultFamily].slice(0, kinds.length)).toEqual(kinds)
    expect(new Set(FAULT_KINDS).size).toBe(FAULT_KINDS.length)
  })

  it('are drawn with all their fields, and a plan file must have each of them', () => {
    const { random } = rootOf('definitions')
    for (const kind of FAULT_KINDS) {
      const action = drawOne(drawAction(kind, BOUNDS), random)
      const read = (changed: object): boolean =>
        fits(faultSchema, JSON.parse(JSON.stringify({ id: 0, when: { at: 0 }, action: changed })))
      expect(read(action), kind).toBe(true)
      for (const field of Object.keys(action))
        // Earlier plans have swizzles without this field.
        expect(read({ ...action, [field]: undefined }), `${kind} without ${field}`).toBe(field === 'inTurn')
      for (const field of Object.keys(definitionOf(kind).fields))
        expect(read({ ...action, [field]: [] }), `${kind} with a wrong ${field}`).toBe(false)
    }
  })

  it('have targets that can be exchanged', () => {
    const from = { host: 'a' }
    const to = { host: 'b' }
    const other = { host: 'c' }
    const clog = { kind: 'clog', from, to, durationUs: 1 } as const
    expect(targetsOf(clog)).toEqual([from, to])
    expect(retarget(clog, () => other)).toEqual({ ...clog, from: other, to: other })
    expect(targetsOf({ kind: 'swizzle', hosts: 2, pick: 0, spacingUs: 1, durationUs: 1 })).toEqual([])
  })

  it('last, unless they have no duration', () => {
    expect([...MOMENTARY_KINDS]).toEqual(expect.arrayContaining(['break', 'half-open', 'move-replica']))
    expect([MOMENTARY_KINDS.has('pause'), MOMENTARY_KINDS.has('clog')]).toEqual([false, false])
  })

  it('cost data and unclean stops', () => {
    const target = { host: 'broker-1' }
    const costs = Object.fromEntries(
      FAULT_KINDS.map(kind => {
        const { losesData, uncleanStops: stops } = costOf({ kind, target, machine: false } as never)
        return [kind, `${losesData ? 'data, ' : ''}${stops}`]
      }),
    )
    const costly = Object.entries(costs).filter(([, cost]) => cost !== 'none')
    expect(Object.fromEntries(costly)).toEqual({
      crash: 'one',
      outage: 'all',
      'disk-full': 'one',
      'fsync-error': 'one',
      'log-dir-error': 'one',
      'log-dir-full': 'one',
      'index-write-error': 'one',
      'replace-disk': 'data, one',
      'bit-flip': 'data, one',
      'misdirected-write': 'data, one',
      'bad-sector': 'data, one',
      'replace-log-dir': 'data, one',
    })
    expect(costOf({ kind: 'crash', machine: true, target, durationUs: 1 }).losesData).toBe(true)
    expect(uncleanStops({ kind: 'outage', scope: 'all', pick: 0, machine: true, durationUs: 1 }, 5)).toBe(5)
  })
})

describe('a fault of a plan file', () => {
  const fault = { id: 0, when: { at: 0 }, action: { kind: 'break', target: { host: 'broker-1' } } }

  it.each([
    [true, fault],
    [true, { ...fault, when: { on: { kind: 'isr-committed' }, nth: 1, after: 0, since: 2, within: 5 } }],
    [false, { ...fault, when: { on: { kind: 'isr-committed' }, nth: 1, after: 0, within: 'soon' } }],
    [false, { ...fault, until: { at: 5 } }],
    [false, { ...fault, permanent: 'yes' }],
    [false, { ...fault, action: { ...fault.action, lateUs: -1 } }],
    [false, { ...fault, action: { ...fault.action, kind: 'toString' } }],
    [false, { ...fault, action: { ...fault.action, kind: ['break'] } }],
    [false, { ...fault, action: { ...fault.action, target: { role: 'leader', topic: 5, pick: 0 } } }],
    [false, { ...fault, action: null }],
  ])('is taken: %s', (isTaken, value) => {
    expect(fits(faultSchema, value)).toBe(isTaken)
  })
})
