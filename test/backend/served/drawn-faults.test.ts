/** Faults that are drawn part after part while real clients work. */
import { describe, expect, it } from 'vitest'
import { DEFAULT_SERVER_CONFIG } from '../../../src/config/cluster.ts'
import { faultSchema } from '../../../src/nemesis/fault.ts'
import { type DrawnFaults, drawFaults, partUs, USUAL_FAMILIES } from '../../../src/backend/served/drawn-faults.ts'
import { LONG } from '../../long.ts'
import { fits } from '../../../src/base/schema.ts'

const SITUATION = { server: DEFAULT_SERVER_CONFIG, voters: 3, topics: [{ name: 'orders', partitions: 2 }] }
const usual: DrawnFaults = { families: USUAL_FAMILIES, rate: 'normal', seed: '7' }
const parts = (faults: DrawnFaults, count = 40) =>
  Array.from({ length: count }, (_, part) => drawFaults(faults, part, SITUATION))

describe('drawFaults', () => {
  it('draws each part from the seed and its number', LONG, () => {
    expect(parts(usual)).toEqual(parts(usual))
    expect(new Set(parts(usual).map(part => JSON.stringify(part))).size).toBe(40)
    expect(parts({ ...usual, seed: '8' })).not.toEqual(parts(usual))
  })

  it('draws valid faults of the families that were asked for, within their part', () => {
    const drawn = parts(usual).flat()
    expect(drawn.every(one => fits(faultSchema, one))).toBe(true)
    expect(drawn.every(({ when }) => !('at' in when) || when.at <= 2 * partUs(DEFAULT_SERVER_CONFIG))).toBe(true)
    expect(new Set(drawn.map(({ action }) => action.kind)).size).toBeGreaterThan(10)
    const kinds = parts({ ...usual, families: ['crash'] })
      .flat()
      .map(({ action }) => action.kind)
    expect(new Set(kinds)).toEqual(new Set(['crash', 'pause', 'restart', 'outage']))
  })

  it('stops no clients and steps no clocks', LONG, () => {
    const drawn = parts({ ...usual, rate: 'high' }, 100).flat()
    expect(drawn.filter(({ action }) => action.kind.startsWith('clock'))).toEqual([])
    const stops = drawn.filter(({ action }) => action.kind === 'crash' || action.kind === 'pause')
    expect(stops.length).toBeGreaterThan(20)
    expect(JSON.stringify(stops)).not.toContain('any-client')
  })
})
