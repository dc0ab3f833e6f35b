/**
 * Tests how reference runs (the input of a trial without faults) of real processes are reused or shortened, and how
 * much time is reserved for them.
 */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { defineService } from '../../../../src/index.ts'
import { chooseNetwork } from '../../../../src/service/hosting/process/network/choose-network.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { commandOf } from '../../../../src/service/hosting/workload/command-workload.ts'
import { generateBatches } from '../../../../src/trial/process/input-batches.ts'
import type { InputBatch } from '../../../../src/plan/sweep/candidate.ts'
import type { ProcessBaseline } from '../../../../src/trial/process/traffic/process-baseline.ts'
import { ReferenceCache } from '../../../../src/trial/process/reference-cache.ts'
import { type ReferenceInput, type ReferenceRun, runReference } from '../../../../src/trial/process/run-reference.ts'
import type { FinishedExperiment } from '../../../../src/trial/process/experiments/running-experiment.ts'
import { TimeReserve } from '../../../../src/campaign/subjects/process/time-reserve.ts'
import { LONG } from '../../../long.ts'
import { ofCommand } from '../../../workloads/of-kind.ts'

const TOTALS = fileURLToPath(new URL('../../../service/programs/real-totals.cjs', import.meta.url))

const inputOf = (ids: readonly number[], endsAt = 0): ReferenceInput => ({
  steps: ids.map(id => ({ id: FIRST_ID + id, partition: 0, at: 0 })),
  stepUs: 0,
  commitUs: 0,
  quietUs: 0,
  followsRows: true,
  skipsGeneratedKeys: false,
  stopsAtOnce: false,
  endsAt,
})

describe('a cached reference run', () => {
  const run = { observation: { endedAt: 12 } } as ReferenceRun
  const withKeys = (keys: string) =>
    [{ records: [...keys].map((key, at) => ({ id: at + 1, key })), trailers: [] }] as unknown as InputBatch[]

  it.each<[string, boolean, string, ReferenceInput, boolean]>([
    ['other records that are not sent', false, 'abx', inputOf([1, 2], 11), true],
    ['other seeded rows', true, 'abx', inputOf([1, 2], 10), false],
    ['another record', false, 'axc', inputOf([1, 2], 10), false],
    ['another order', false, 'abc', inputOf([2, 1], 10), false],
    ['a much longer trial', false, 'abc', inputOf([1, 2], 20), false],
    ['records that come at once', false, 'abc', { ...inputOf([1, 2], 10), stepUs: undefined }, false],
    ['a shorter idle time', false, 'xyz', inputOf([], 5), true],
    ['a longer idle time', false, 'abc', inputOf([], 13), false],
  ])('is reused for a request with %s: %s', (_, hasSeeds, keys, wanted, isReused) => {
    const cache = new ReferenceCache(hasSeeds)
    for (const ids of [[1, 2], []]) cache.add(withKeys('abc'), inputOf(ids, 10), run)
    expect(cache.get(withKeys(keys), wanted) === run).toBe(isReused)
  })
})

it('the time reserve covers the next experiment, and the check of all experiments of its run', () => {
  let now = 0
  const reserve = new TimeReserve(() => now)
  const start = (): void => {
    reserve.enter('starting')
    now += 5_000
    reserve.enter('baseline')
  }
  const experiment = { seconds: 2 } as FinishedExperiment
  start()
  reserve.addExperiment(experiment)
  reserve.enter('checking')
  now += 8_000
  reserve.endRun()
  expect(reserve.reservedMs).toBe(2 * 5_000 + 2_000 + 3_000)
  start()
  expect(reserve.reservedMs).toBe(0)
  reserve.addExperiment(experiment)
  reserve.addExperiment(experiment)
  expect(reserve.reservedMs).toBe(5_000 + 2_000 + 3 * 3_000)
})

describe.skipIf(process.platform === 'win32')('a reference run of a service that commits rarely', LONG, () => {
  it.each([
    ['flushes', true],
    ['commits', false],
  ])('has the whole result if the service %s at SIGTERM', async (atStop, isSentAtStop) => {
    const feeds = [{ name: 'orders' }]
    const command = [process.execPath, TOTALS]
    const workload = ofCommand(defineService({ name: 'totals', command, feeds, env: { AT_STOP: atStop } }))
    const service = commandOf(workload)
    const baselineWrites = new Map([['orders', ['after Produce totals (no id)']]])
    const baseline = { commitMs: 10_000, writeDelayMs: 10_000, baselineWrites } as unknown as ProcessBaseline
    const network = await chooseNetwork(service, {}, () => {})
    const source = { seed: 'a', feeds, network, baseline, batches: generateBatches(service, 'a', 0) }
    const { state, writes, endedAt } = (await runReference(workload, source, inputOf([1, 2, 3]))).observation
    expect(state).toMatchObject([{ fields: { key: 'all', value: '3' } }])
    expect(writes[0]!.time > endedAt).toBe(isSentAtStop)
  })
})
