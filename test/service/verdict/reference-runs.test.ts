/** Tests which reference and control runs the verdict makes, since each costs as much as a trial, and what they prove. */
import { expect, it } from 'vitest'
import { Sinks } from '../../../src/service/definition/sinks.ts'
import { learnBaseline } from '../../../src/service/verdict/baseline/baseline.ts'
import { isDoneBefore } from '../../../src/service/verdict/baseline/commit-order.ts'
import type { ReferenceRuns } from '../../../src/service/verdict/baseline/reference-runs.ts'
import { compareRun } from '../../../src/service/verdict/compare-run.ts'
import { ControlRuns } from '../../../src/service/verdict/exemptions/control-runs.ts'
import { relayedSinks } from '../../../src/service/verdict/ids/changed-sinks.ts'
import { type Handler, idOf, type Model, recordAt, runModel, upTo, verdictOf } from './model-service.ts'

const bills: Handler = ({ id }, world) => world.put('bills', { key: id })
/** The baseline has twelve records, so it cannot replace a reference run of these. */
const FOURTEEN = upTo(14)

async function baselineOf(model: Model) {
  const { definition, runs, paces } = runModel(model, upTo(4))
  const baseline = await runs.baseline()
  const sinks = new Sinks(definition, learnBaseline(definition, [baseline], []))
  return { definition, baseline, runs, paces, sinks }
}

it('the baseline replaces the reference run if it has all steps of the trial', async () => {
  const pacesOf = async (deliveries: readonly number[]) => (await verdictOf({ handle: bills }, deliveries)).paces
  expect([await pacesOf(upTo(4)), await pacesOf(FOURTEEN)]).toEqual([[], ['quick']])
})

it.each([
  ['full', 0],
  ['unconfirmed', 1],
] as const)('with the state check %s, the reference run begins with record %i', async (stateCheck, first) => {
  const { definition, trial, runs } = runModel({ handle: bills }, [1, 0, ...FOURTEEN.slice(2)])
  const firstIds: number[] = []
  const serial: ReferenceRuns['serial'] = (steps, ...rest) => {
    firstIds.push(steps[0]!.id)
    return runs.serial(steps, ...rest)
  }
  await compareRun(definition, trial, { ...runs, serial, plannedIds: FOURTEEN.map(idOf) }, stateCheck)
  expect(firstIds).toEqual([idOf(first)])
})

it('no further order is tried once an order has explained the state', async () => {
  const handle: Handler = ({ id, n, fault }, world) => {
    world.claim('bills', id)
    if (fault === 'killed') return
    world.wrote('table first', id)
    if (world.get('first', 'order') === undefined) world.put('first', { key: 'order', n })
  }
  // The commits begin with 0, 1, 2, the first writes to the table with 1, 0, 2, and its last writes with 0, 2, 1.
  const { outcome, paces } = await verdictOf({ handle }, [[0, 'killed'], 1, 0, 2, 1])
  expect([outcome, paces.filter(pace => pace === 'quick').length]).toEqual(['valid', 2])
})

it('equal records need no patient run if `times` expects that many', async () => {
  const handle: Handler = (record, world) => {
    bills(record, world)
    for (const _ of upTo(2)) world.send('mails', 'billed')
  }
  const feeds = [{ name: 'orders', times: { 'topic mails': 2 } }]
  const { outcome, paces } = await verdictOf({ handle, feeds }, FOURTEEN)
  expect([outcome, paces.includes('patient')]).toEqual(['valid', false])
})

it('a feed that is not checked needs no control run', async () => {
  const feeds = [{ name: 'orders' }, { name: 'refunds', checked: false }]
  const handle: Handler = (record, world) => {
    if (record.n % 2 === 0) bills(record, world)
    else world.add('totals', 'refunds', 1)
  }
  const { outcome, paces } = await verdictOf({ handle, feeds }, FOURTEEN)
  expect([outcome, paces.filter(pace => pace.startsWith('control'))]).toEqual(['valid', []])
})

it('one control run shows that a step misses a sink which no timer writes', async () => {
  const handle: Handler = (record, world) => {
    bills(record, world)
    if (record.n !== 3) world.add('totals', 'all', 1)
  }
  const { baseline, runs, sinks, paces } = await baselineOf({ handle })
  expect([await relayedSinks(baseline, runs, sinks), paces]).toEqual([new Set(), ['control of the baseline']])
})

it.each([
  [false, 'different'],
  [true, 'unknown'],
])('if a control run is stuck (%s), the state without its steps is %s', async (isStuck, state) => {
  const { baseline, runs, sinks } = await baselineOf({ handle: (_, world) => world.add('totals', 'all', 1) })
  const control: ReferenceRuns['control'] = async (...given) => ({ ...(await runs.control(...given)), isStuck })
  const controls = new ControlRuns(baseline, { ...runs, control }, sinks)
  expect(await controls.effectOf(baseline.steps.slice(0, 2))).toMatchObject({ state })
})

it('the baseline does not use a table that only has seeded rows', async () => {
  const { definition, baseline } = await baselineOf({ handle: bills })
  const effects = [...baseline.effects, { sink: 'table rates', text: 'EUR' }]
  expect(learnBaseline(definition, [{ ...baseline, effects }], []).used).toEqual(['table bills'])
})

it.each([
  [10, true],
  [11, false],
])('a step with its commit at %i is done before one that arrives at 10: %s', (committedAt, isDone) => {
  expect(isDoneBefore({ ...recordAt(0), committedAt }, { ...recordAt(1), deliveries: [10] })).toBe(isDone)
})
