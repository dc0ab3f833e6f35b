/** Tests that a timer's write does not count for the step during which it happens, and so hides no dropped step. */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import { stepWrites } from '../../../src/service/verdict/observation/step-writes.ts'
import { compareRun } from '../../../src/service/verdict/compare-run.ts'
import { runModel, type Handler, idOf, type Model, outcomeOf, upTo, verdictOf } from './model-service.ts'
import type { World } from './model-world.ts'

const TWELVE = upTo(12)
const isView = (n: number): boolean => n % 3 === 2
const heartbeat = (world: World): void => world.put('workers', { key: 'plans', seen: world.random() })
/** Only a run with twelve steps lasts long enough for the second value. */
const uptime = (world: World): void => world.put('uptime', { key: 'plans', hours: Number(world.now > 1_200) })
const ignoresViews: Handler = ({ id, n }, world) => void (isView(n) || world.put('plans', { key: id }))

const filtered = (handle: Handler): Model => ({
  handle,
  feeds: [{ name: 'orders', filtered: ({ value }) => value.type === 'viewed' }],
  value: n => JSON.stringify({ id: idOf(n), type: isView(n) ? 'viewed' : 'created' }),
})

const unfiltered = (handle: Handler): Model => ({ ...filtered(handle), feeds: [{ name: 'orders' }] })

const betweenSteps = (handle: Handler): Model => ({
  ...filtered(handle),
  timer: (world, count) => void (count % 5 === 0 && heartbeat(world)),
})

/** As in a real process that commits rarely, nothing shows that a step was over when the timer wrote. */
const withinSteps = (handle: Handler): Model =>
  filtered((record, world) => {
    handle(record, world)
    if (world.memory.push(record.n) % 5 === 1) heartbeat(world)
  })

describe.each([
  ['between steps', betweenSteps],
  ['only within steps', withinSteps],
])('in a service with a timer that writes %s', (_, modelOf) => {
  it('an ignored type of record is valid', async () => {
    const { outcome, exceptions } = await verdictOf(modelOf(ignoresViews), TWELVE)
    expect([outcome, exceptions.ignored?.[idOf(2)]]).toEqual(['valid', 'filtered'])
  })

  it('an ignored type of record is lost unless the feed has `filtered`', async () => {
    expect(await outcomeOf({ ...modelOf(ignoresViews), feeds: [{ name: 'orders' }] }, TWELVE)).toBe('never-handled')
  })

  it('a record that is dropped while equal ones are counted is lost, even in a shared total', async () => {
    const handle: Handler = (record, world) => {
      ignoresViews(record, world)
      if (record.n !== 7) world.add('totals', 'all', 1)
    }
    expect(await outcomeOf(modelOf(handle), TWELVE)).toBe('never-handled')
  })

  it("a step whose only write is to the timer's table is checked", async () => {
    const handle: Handler = (record, world) =>
      isView(record.n) ? world.add('workers', 'views', 1) : ignoresViews(record, world)
    expect(await verdictOf(modelOf(handle), TWELVE)).toMatchObject({
      outcome: 'valid',
      counts: { steps: { 'without-id': 4 } },
    })
    expect(await outcomeOf(modelOf(handle), [...upTo(11), [11, 'drop']])).toBe('wrong-state')
  })
})

it('a write at the start of the service is not taken for a timer, so a dropped record is lost', async () => {
  const handle: Handler = (record, world) => {
    ignoresViews(record, world)
    if (isView(record.n) && record.n !== 8) world.add('totals', 'views', 1)
  }
  const model: Model = { ...unfiltered(handle), start: world => world.add('totals', 'views', 0) }
  expect(await outcomeOf(model, TWELVE)).toBe('never-handled')
})

it.each([
  ['a step that the service got late', 20, 1],
  ['no step that it got in time and committed late', 5, 0],
])('a write after the wait for a step belongs to %s', (_, deliveredAt, count) => {
  const { steps, writes } = runModel({ handle: (_record, world) => heartbeat(world) }, [0]).trial
  const step = { ...steps[0]!, deliveries: [deliveredAt], committedAt: 30 }
  const run = { steps: [step], intervals: [{ id: step.id, from: 0, until: 10 }] }
  expect(stepWrites(run, [{ ...writes[0]!, time: 25 }]).of(step)).toHaveLength(count)
})

it.each([
  ['a step that has waited for a slow one', [40, 50, 60], [0, 1, 0]],
  ['a batch that has waited for a slow step', [40, 50, 50], [0, 1, 1]],
  ['a step that has waited for a part of its time', [19, 50, 60], [0, 1, 0]],
  ['none of the steps that a timer commits together', [12, 50, 50], [0, 0, 0]],
])('a write between two commits belongs to %s', (_, commits, counts) => {
  const { trial } = runModel({ handle: (_record, world) => heartbeat(world) }, upTo(3))
  const steps = trial.steps.map((step, n) => ({
    ...step,
    sample: n,
    deliveries: [10 * n + 1],
    committedAt: commits[n],
  }))
  const intervals = steps.map(({ id }, n) => ({ id, from: 10 * n, until: 10 * n + 10 }))
  const written = stepWrites({ steps, intervals }, [{ ...trial.writes[0]!, time: 45 }])
  expect(steps.map(step => written.of(step).length)).toEqual(counts)
})

describe("a type of record that is counted in a timer's table", () => {
  const counts = (isCounted: (n: number, world: World) => boolean): Model => ({
    ...unfiltered((record, world) => {
      ignoresViews(record, world)
      if (isView(record.n) && isCounted(record.n, world)) world.add('totals', 'views', 1)
    }),
    end: world => world.put('totals', { key: 'beat' }),
  })

  it.each([
    ['its id', counts(n => n !== 8)],
    ['the number of earlier records', counts((n, world) => world.memory.push(n) !== 3)],
  ])('is lost if one is dropped because of %s', async (_, model) => {
    const { findings } = await verdictOf(model, TWELVE)
    expect(findings).toContainEqual(expect.objectContaining({ evidence: expect.objectContaining({ id: idOf(8) }) }))
  })

  const end = (world: World) => upTo(1 + (world.random() % 50)).forEach(key => world.put('totals', { key }))

  it('is lost if one is dropped, and the table cannot be compared', async () => {
    expect(await outcomeOf({ ...counts(n => n !== 8), end }, TWELVE)).toBe('never-handled')
  })

  it('is not lost if the timer writes the count', async () => {
    const flush = (world: World) => world.put('totals', { key: 'seen', total: world.memory.length })
    const model = filtered((record, world) => {
      ignoresViews(record, world)
      if (world.memory.push(record.n) % 5 === 1) flush(world)
    })
    expect(await outcomeOf({ ...model, end: flush }, TWELVE)).toBe('valid')
  })
})

describe('a second feed, in a service whose relay sends no ids,', () => {
  const relay = (world: World): void => world.memory.splice(0).forEach(n => world.send('out', { n }))
  const withRefunds = (refund: Handler, period = 5): Model => ({
    feeds: [{ name: 'orders' }, { name: 'refunds' }],
    handle(record, world) {
      if (record.n % 2 === 1) return refund(record, world)
      world.put('plans', { key: record.id })
      world.memory.push(record.n)
    },
    timer: (world, count) => void ((count + 1) % period === 0 && relay(world)),
    end: relay,
    onIdle() {},
  })

  it.each([2, 5, 100])('is lost if it is ignored, and the relay runs every %i steps', async period => {
    const model = withRefunds(() => {}, period)
    expect(await outcomeOf(model, TWELVE)).toBe('never-handled')
  })

  it('is lost if it is ignored, and the relay writes before each of its commits', async () => {
    const model = withRefunds((_, world) => relay(world), 100)
    expect(await outcomeOf(model, TWELVE)).toBe('never-handled')
  })

  it('is lost if it is ignored, and the relay sends only after the end of the run without it', async () => {
    const end = (world: World) => relay(Object.assign(world, { now: world.now + world.memory.length * 500_000 }))
    expect(await outcomeOf({ ...withRefunds((_, world) => relay(world), 100), end }, TWELVE)).toBe('never-handled')
  })

  it("is lost if it is ignored, and a timer's value depends on the length of the run", async () => {
    const end = (world: World): void => {
      relay(world)
      uptime(world)
    }
    expect(await outcomeOf({ ...withRefunds(() => {}), end }, TWELVE)).toBe('never-handled')
  })

  it.each<[string, Handler]>([
    ['the relay sends its results', ({ n }, world) => void world.memory.push(n)],
    ['its handler writes a total', (_, world) => world.add('totals', 'refunds', 1)],
    ['each of its records changes a value that is not compared', (_, world) => heartbeat(world)],
  ])('is valid, and needs no control run for each trial, if %s', async (_, refund) => {
    const { outcome, warnings, paces } = await verdictOf({ ...withRefunds(refund), start: heartbeat }, TWELVE)
    expect([outcome, warnings, paces.includes('control')]).toEqual(['valid', [], false])
  })

  it('is valid if the other feed would create its rows too', async () => {
    const sinks = { 'table customers': { optional: true } }
    const handle: Handler = ({ id, n }, world) => {
      world.claim('customers', ((n + 1) >> 1) % 6)
      if (n % 2 === 0) world.put('plans', { key: id })
    }
    expect(await verdictOf({ ...withRefunds(handle), handle, sinks }, TWELVE)).toMatchObject({
      outcome: 'valid',
      warnings: [],
    })
  })

  describe.each<[string, Handler]>([
    ['an inbox', ({ id }, world) => void world.claim('inbox', id)],
    ['a cache in memory', ({ n }, world) => void Object.assign(world, { rate: n })],
  ])('that fills only %s', (_, refund) => {
    const model: Model = { ...withRefunds(refund), sinks: { 'table inbox': { role: 'bookkeeping' } } }

    it('is lost', async () => expect(await outcomeOf(model, TWELVE)).toBe('never-handled'))

    it('passes with `checked: false`', async () => {
      const feeds = [{ name: 'orders' }, { name: 'refunds', checked: false }]
      expect(await verdictOf({ ...model, feeds }, TWELVE)).toMatchObject({
        outcome: 'valid',
        counts: { unchecked: ['refunds'] },
      })
    })
  })

  it.each<[string, Partial<Model>]>([
    ['both feeds are ignored', { feeds: [{ name: 'orders' }, { name: 'refunds' }], handle() {}, end: uptime }],
    ['only an unchecked feed has results', { feeds: [{ name: 'orders', checked: false }, { name: 'refunds' }] }],
    [
      'the ignored input is a route',
      { feeds: [{ name: 'orders' }], hasRequests: n => n % 2 === 1, source: n => (n % 2 === 1 ? 'POST /' : 'orders') },
    ],
  ])('is lost if %s', async (_, changes) => {
    expect(await outcomeOf({ ...withRefunds(() => {}), ...changes }, TWELVE)).toBe('never-handled')
  })

  it('is unknown if a timer writes only its rate', async () => {
    const end = (world: World) =>
      world.put('stats', { plans: world.rows.length, rate: world.memory.length / world.now })
    const model = { ...withRefunds(({ n }, world) => void world.memory.push(n), 100), end }
    expect(await outcomeOf(model, TWELVE)).toBe('unknown')
  })
})

it("the only feed is lost if it is ignored, and a timer's value depends on the length of the run", async () => {
  expect(await outcomeOf({ handle() {}, end: uptime }, TWELVE)).toBe('never-handled')
})

it('an ignored type of record needs no reference run in the order of the trial', async () => {
  const { definition, trial, runs, paces } = runModel(filtered(ignoresViews), [1, 0, 3, 2, 5, 4])
  const { exceptions } = (await compareRun(definition, trial, { ...runs, plannedIds: upTo(6).map(idOf) }))!
  expect([exceptions.ignored?.[idOf(2)], paces]).toEqual(['filtered', ['quick']])
})
