/** ZooKeeper by itself under random operations and faults. `ZOOKEEPER_SEEDS=1000` runs more seeds. */
import { describe, expect, it } from 'vitest'
import { bytesFrameCodec } from '../../../../src/kafka/protocol/frame-codec.ts'
import { LONG } from '../../../long.ts'
import { divergedServers } from './ensemble.ts'
import { randomRun } from './random-run.ts'

const SEEDS = Number(process.env['ZOOKEEPER_SEEDS'] ?? 40)
const MAX_RUNS = 60

function expectValid(seeds: readonly number[]): string[] {
  return seeds.flatMap(seed => {
    const { anomalies, ensemble, occurred } = randomRun(seed)
    expect({ seed, anomalies, diverged: divergedServers(ensemble) }).toEqual({ seed, anomalies: [], diverged: [] })
    return [...occurred]
  })
}

describe('ZooKeeper with the fix of ZOOKEEPER-4785', () => {
  it('is valid in a few runs', () => {
    expect(expectValid([1, 2])).toEqual(expect.arrayContaining(['DIFF', 'multi OK', 'setData CONNECTIONLOSS']))
  })

  it(`is valid in ${SEEDS} runs, which reach every path`, { ...LONG, timeout: SEEDS * 2_000 }, () => {
    const occurred = new Set(expectValid(Array.from({ length: SEEDS }, (_, at) => 100 + at)))
    const expected = [
      ['3 servers', '5 servers', 'DIFF', 'TRUNC', 'SNAP', 'zk-session-expired', 'machine-crash-loss', 'lost response'],
      ['created', 'deleted', 'data-changed', 'children-changed'],
      ['setData BADVERSION', 'multi OK', 'multi BADVERSION', 'create NODEEXISTS', 'delete OK'],
    ].flat()
    expect(expected.filter(name => !occurred.has(name))).toEqual([])
  })

  it('runs the same when its frames are encoded', LONG, () => {
    const [objects, bytes] = [{}, { codec: bytesFrameCodec }].map(options => randomRun(1, options).ensemble.simulation)
    expect(bytes!.digest.events).toBe(objects!.digest.events)
  })
})

describe.each([
  ['zab-without-fsync', 'not-linearizable'],
  ['zab-without-stored-epoch', 'not-linearizable'],
  ['lost-watch', 'lost-watch'],
] as const)('the mutation %s', (defect, anomaly) => {
  it.each([10_000, 20_000, 30_000, 40_000, 50_000])('is caught by the sessions from base seed %i', LONG, base => {
    const seeds = Array.from({ length: MAX_RUNS }, (_, at) => base + at)
    const first = seeds.find(seed => randomRun(seed, { defects: new Set([defect]) }).anomalies.includes(anomaly))
    expect(first).toBeDefined()
  })
})
