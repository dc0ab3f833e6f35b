/** Real processes under input variants: their batches, their place in a sweep, and a mistake that needs one. */
// @module-tag guard
import { describe, expect, it, vi } from 'vitest'
import { groupBy } from '../../../../src/base/group-by.ts'
import { isExperimentToken } from '../../../../src/base/names/token-form.ts'
import type { Experiment } from '../../../../src/plan/sweep/experiment.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import { partOf } from '../../../../src/service/definition/feeds/fed-records.ts'
import { seedsOf } from '../../../../src/service/definition/feeds/seeds.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { commandOf } from '../../../../src/service/hosting/workload/command-workload.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { ExperimentState } from '../../../../src/service/hosting/workload/experiment-state.ts'
import { runSubjects } from '../../../../src/campaign/subjects/core/run-subjects.ts'
import { allInputOf } from '../../../../src/trial/process/input-batches.ts'
import { wholeRunCandidate } from '../../../../src/campaign/subjects/process/shrink-candidates.ts'
import { experimentToken, readExperimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { ProcessSubject } from '../../../../src/campaign/subjects/process/process-subject.ts'
import type { SweepOptions } from '../../../../src/campaign/subjects/process/sweep-options.ts'
import { SweepRunner } from '../../../../src/campaign/subjects/process/sweep-runner.ts'
import { SweepVariants } from '../../../../src/campaign/subjects/process/variants/sweep-variants.ts'
import { variedBatches } from '../../../../src/campaign/subjects/process/variants/varied-batches.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { inVariant } from '../../../../workloads/in-variant.ts'
import { LONG } from '../../../long.ts'
import { ORDERS } from './stockroom.ts'
import { viewsOf } from '../../../../src/plan/conditions/list-views.ts'
import { ofCommand } from '../../../workloads/of-kind.ts'

const OPTIONS: SweepOptions = { seed: 'a', faults: [], switches: {} }
const MIXED = 'mixed:shared:value.sku+large-amounts'
const PAUSE: Experiment = [{ fault: 'pause', point: 'before postgres UPDATE stock (no id)' }]

const stock = ({ env, ...options }: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'stock',
    command: [process.execPath, '../../programs/real-stock.cjs'],
    env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}', ...env },
    feeds: [ORDERS],
    postgres: {
      migrations: `CREATE TABLE stock (sku text PRIMARY KEY, available int);
        CREATE TABLE orders (id text PRIMARY KEY, is_reserved boolean)`,
    },
    ...options,
  })

function inputOf(variant: string, options?: Partial<ServiceOptions>) {
  const service = commandOf(ofCommand(inVariant(stock(options), variant)))
  const batches = variedBatches(service, 'a', 3)
  const skuOf = (id: number): string =>
    /LAMP-\d+/.exec(JSON.stringify(partOf(service.definition.feeds[0]!, 'value', FIRST_ID + id, null)))![0]
  return { service, batches, skus: batches.map(({ records }) => records.map(({ id }) => skuOf(id))) }
}

describe('the batches of a variant', () => {
  it('have a racing entity in each experiment of the mixed input, and entities that last', () => {
    const { skus } = inputOf(MIXED)
    for (const own of skus.slice(2)) {
      expect(Math.max(...[...groupBy(own, sku => sku).values()].map(({ length }) => length))).toBe(5)
      expect(own.some(sku => skus[0]!.includes(sku))).toBe(true)
    }
    // Most runs skip the second batch.
    expect(skus[1]!.filter(sku => skus.toSpliced(1, 1).flat().includes(sku))).toEqual([])
  })

  it('are fed in their order, although their ids do not rise', () => {
    const { batches } = inputOf(MIXED)
    const state = new ExperimentState()
    const ids = batches.map(({ records }) => records.map(({ id }) => FIRST_ID + id))
    state.feedsInOrderOf(allInputOf(batches).map(({ id }) => FIRST_ID + id))
    state.feed(ids[2]!, false)
    expect(ids[1]!.map(id => state.isAsked(id).next().value)).not.toContain(true)
    expect(ids[3]!.map(id => state.isAsked(id).next().done)).not.toContain(true)
  })

  it('give each experiment its own small stock, also if the samples share a few rows', () => {
    const samples = { ...ORDERS.samples, ids: ['key', 'value.orderId'], shared: ['value.sku'] }
    const seed = { stock: [0, 1, 2].map(n => ({ sku: `LAMP-900000${n}`, available: 3000 })) }
    const { service, batches, skus } = inputOf('small-seeds', { feeds: [{ name: 'orders', samples }], seed })
    expect(new Set(skus.flat()).size).toBe(2 * batches.length)
    const rows = seedsOf(service.definition, allInputOf(batches))!.steps.flatMap(step =>
      'table' in step ? [step.row] : [],
    )
    for (const sku of skus.flat()) expect(rows.find(row => row['sku'] === sku)!['available']).toBeLessThanOrEqual(3)
  })

  it('are stored in a token with the name of the variant', () => {
    const input = inputOf(MIXED).batches
    const pinned = {
      workload: 'stock',
      anomaly: 'wrong-state',
      instances: 2,
      experiments: [PAUSE],
      input,
      variant: MIXED,
    }
    const token = experimentToken(pinned)
    expect([token.slice(0, 3), isExperimentToken(token), readExperimentToken(token)]).toEqual(['r5-', true, pinned])
  })
})

describe('a sweep', () => {
  const later: Experiment = [{ fault: 'kill', point: 'after Fetch' }]
  const singles = [PAUSE, later]

  it.each([
    { when: 'after its first tier', tried: ['small-seeds', MIXED] },
    { when: 'within its first tier', waiting: singles, tried: [] },
    { when: 'with few rounds', experiments: [PAUSE], tried: [] },
    { when: 'without time', deadline: 0, tried: [], untried: 'small-seeds' },
    { when: 'if no fault hits', finished: { isInjected: false }, tried: [], dropped: 'small-seeds' },
    { when: 'if the service stalls', verdict: 'unknown', finished: { stall: {} }, tried: [], checks: 2 },
    { when: 'before its end, with rare commits', commitMs: 30_000, tried: [] },
    { when: 'if one is rejected', rejects: 'small-seeds', tried: [MIXED, 'shared:value.orderId'] },
  ])('tries the variants $tried $when', async one => {
    const { waiting = [later], experiments = singles, deadline = Infinity, commitMs = 0, rejects } = one
    const plain = Object.assign(new SweepRunner(ofCommand(stock()), OPTIONS), { baseline: { commitMs } })
    const id = FIRST_ID + 1
    const sink = 'table stock'
    const row = { sink: sink, text: `LAMP-${id}`, key: ['sku'], row: { sku: `LAMP-${id}` } }
    const observed = {
      steps: [{ id, source: 'orders' }],
      state: [row],
      writes: [{ sink, ids: new Set([id]), overwrites: true }],
    }
    const { verdict = 'valid', finished = { isInjected: true }, checks = 0, dropped = rejects } = one
    const run = { result: { verdict, findings: [], results: [] }, finished: [finished] }
    const check = vi.fn(async () => {})
    vi.spyOn(plain, 'baselineReference', 'get').mockReturnValue(observed as never)
    vi.spyOn(plain, 'whyVariantRejected').mockImplementation(async name => (name === rejects ? 'a reason' : undefined))
    vi.spyOn(plain, 'forVariant').mockReturnValue({ start: async () => run } as never)
    const variants = new SweepVariants(plain, OPTIONS)
    const scheduler = { waiting, deadline, failures: 0, shard: { index: 0 } }
    await variants.tryIfDue({ singles, experiments, firstTier: [PAUSE] }, scheduler as never, check)
    const { runs, droppedVariants, untriedVariants } = viewsOf(variants.list.entries)
    expect([runs.map(({ variant }) => variant), Object.keys(droppedVariants!)[0]]).toEqual([one.tried, dropped])
    expect([check.mock.calls.length, untriedVariants?.find(name => name === 'small-seeds')]).toEqual([
      checks,
      one.untried,
    ])
  })
})

describe.skipIf(process.platform === 'win32')('a real process', LONG, () => {
  async function sweep(env: Record<string, string>, options: Partial<SweepOptions>) {
    const subject = new ProcessSubject(ofCommand(stock({ env })), { ...OPTIONS, ...options })
    const [result] = await runSubjects([subject], {})
    return { ...result!, subject, run: subject.runs.at(-1)! }
  }
  const only = { experiments: [PAUSE], instances: 2, variant: 'small-seeds' }

  it('oversells a small stock, also in its recording, and its twin passes the token', async () => {
    const { subject, run } = await sweep({ MISTAKE: 'oversells' }, { only })
    expect(subject.failures.confirmed[0]?.finding.anomaly).toBe('wrong-state')
    const replayed = await runTrial(run.plan, subject.workload)
    expect([replayed.verdict, replayed.digests]).toEqual(['invalid', run.result.digests])
    const token = experimentToken({ ...wholeRunCandidate(run), workload: 'stock', anomaly: 'wrong-state' })
    const twin = await sweep({}, { only: readExperimentToken(token) })
    expect([twin.verdict, twin.run.plan.variant], twin.reason).toEqual(['valid', 'small-seeds'])
  })

  it('passes with the mixed input', async () => {
    const { verdict, reason, run } = await sweep({}, { variant: MIXED, scenario: PAUSE })
    expect([verdict, run.plan.variant], reason).toEqual(['valid', MIXED])
  })

  it('does not fail for a variant that it rejects without faults', async () => {
    await expect(sweep({ SOLD_OUT: 'skips' }, { variant: 'small-seeds' })).rejects.toMatchObject({ code: 'config' })
  })
})
