/**
 * Tests shrinking with predicates that have a known minimal plan. Shrinking finds it within the allowed executions,
 * never enlarges the plan, and reports as needed only elements that are needed.
 */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { elementsOf, isByItself, keepElements } from '../../../src/plan/shrink/elements.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { describeElement } from '../../../src/plan/shrink/describe-element.ts'
import { type Shrunk, shrink } from '../../../src/plan/shrink/shrink.ts'
import { SMALL, drawn } from '../fixture.ts'
import { LONG } from '../../long.ts'

const BIG: Plan = {
  ...drawn(0, { operations: 120, faultRate: 'high', brokers: 4 }),
  choices: {
    mode: 'explicit',
    fired: Array.from({ length: 30 }, (_, index) => ({ key: `delay:${index}`, value: index })),
  },
}

interface Needs {
  readonly operations: readonly number[]
  readonly faults: readonly number[]
  readonly choices: readonly string[]
  readonly hosts: readonly string[]
}

/**
 * Ids of the faults that are still carried out. Of a fault with `isMoment`, only its time is left, for faults that
 * start after it.
 */
const done = (plan: Plan): number[] => plan.faults.filter(({ isMoment }) => isMoment !== true).map(({ id }) => id)

/** Fails as long as all these elements are left, so the minimal failing plan is known. */
function needing(needs: Partial<Needs>): (plan: Plan) => boolean {
  return plan => {
    const operations = new Set(plan.operations.map(({ id }) => id))
    const faults = new Set(done(plan))
    const choices = new Set(plan.choices.mode === 'explicit' ? plan.choices.fired.map(({ key }) => key) : [])
    const hosts = new Set(plan.cluster.servers.map(({ host }) => host))
    return (
      (needs.operations ?? []).every(id => operations.has(id)) &&
      (needs.faults ?? []).every(id => faults.has(id)) &&
      (needs.choices ?? []).every(key => choices.has(key)) &&
      (needs.hosts ?? []).every(host => hosts.has(host))
    )
  }
}

const contents = ({ plan }: Shrunk) => ({
  operations: plan.operations.map(({ id }) => id),
  faults: done(plan),
  choices: plan.choices.mode === 'explicit' ? plan.choices.fired.map(({ key }) => key) : [],
})

const subsetOf = (all: readonly number[], max: number): fc.Arbitrary<number[]> =>
  fc.subarray([...all], { maxLength: max })

describe('shrinking', () => {
  it('finds exactly what is needed', LONG, async () => {
    const operations = BIG.operations.filter(({ f }) => f === 'send').map(({ id }) => id)
    const faults = BIG.faults.map(({ id }) => id)
    await fc.assert(
      fc.asyncProperty(
        subsetOf(operations, 4),
        subsetOf(faults, 3),
        subsetOf([0, 7, 15, 29], 2),
        async (ids, faultIds, choiceIds) => {
          const needs = { operations: ids, faults: faultIds, choices: choiceIds.map(id => `delay:${id}`) }
          const shrunk = await shrink(BIG, { budget: 10_000, fails: needing(needs) })
          expect(contents(shrunk)).toEqual(needs)
          expect(shrunk.cutShort).toBe(false)
          // Left are a controller, as many brokers as a write needs, and no unused partitions.
          expect(shrunk.plan.cluster.servers.length).toBeLessThanOrEqual(
            1 + Math.max(...BIG.topics.map(({ configs }) => Number(configs['min.insync.replicas']))),
          )
          expect(new Set(shrunk.plan.clients.map(({ host }) => host))).toEqual(
            new Set(shrunk.plan.operations.map(({ client }) => client)),
          )
        },
      ),
      { seed: 11, numRuns: 25 },
    )
  })

  it('of 120 operations, 20 faults and 30 choices to three takes few executions', async () => {
    const fault = BIG.faults.length - 1
    const shrunk = await shrink(BIG, {
      budget: 10_000,
      fails: needing({ operations: [5], faults: [fault], choices: ['delay:12'] }),
    })
    expect(contents(shrunk)).toEqual({ operations: [5], faults: [fault], choices: ['delay:12'] })
    expect(shrunk.executions).toBeLessThan(100)
    const others = BIG.faults.filter(({ id }) => id !== fault)
    expect(shrunk.removed).toEqual(others.map(({ id }) => describeElement(BIG, { kind: 'fault', id })))
  })

  it('never grows down to three faults: what fails is smaller each time, and each candidate is part of what failed last', async () => {
    const counts: number[] = []
    let last = new Set(elementsOf(BIG).map(element => JSON.stringify(element)))
    const fails = needing({ operations: [3, 40, 80], faults: [1, 2, 4] })
    const shrunk = await shrink(BIG, {
      budget: 10_000,
      progress: kept => counts.push(kept),
      fails: candidate => {
        const elements = elementsOf(candidate).map(element => JSON.stringify(element))
        expect(elements.every(element => last.has(element))).toBe(true)
        expect(elements.length).toBeLessThan(last.size)
        if (!fails(candidate)) return false
        last = new Set(elements)
        return true
      },
    })
    expect(counts.length).toBeGreaterThan(3)
    expect(counts).toEqual([...new Set(counts)].sort((a, b) => b - a))
    expect(counts.at(-1)).toBe(shrunk.kept.filter(Boolean).length)
  })

  it('leaves of a fault the moment from which another one counts, where nothing else of it is needed', async () => {
    const needed = new Set([0, 1, 2])
    const plan: Plan = {
      ...BIG,
      faults: BIG.faults.slice(0, 3).map((fault, index) => ({
        ...fault,
        when: {
          on: { kind: 'isr-committed' },
          nth: 1,
          after: 0,
          ...(index === 0 ? {} : { since: BIG.faults[index - 1]!.id }),
        },
      })),
    }
    const shrunk = await shrink(plan, {
      budget: 10_000,
      fails: candidate =>
        candidate.faults.filter(({ id }) => needed.has(id)).length === 3 && done(candidate).includes(2),
    })
    expect(shrunk.plan.faults.map(({ id, isMoment }) => [id, isMoment])).toEqual([
      [0, true],
      [1, true],
      [2, undefined],
    ])
    expect(shrunk.remaining.map(({ text }) => text)).toContain('only the time of fault 1: other faults count from it')
    // Shrinking again changes nothing. A fault of which only the time is left goes once no other fault starts after it.
    expect(
      (await shrink(shrunk.plan, { budget: 10_000, fails: candidate => candidate.faults.length === 3 })).plan.faults,
    ).toEqual(shrunk.plan.faults)
    expect(
      (await shrink(shrunk.plan, { budget: 10_000, fails: candidate => done(candidate).includes(2) })).plan.faults.map(
        ({ id }) => id,
      ),
    ).toEqual([2])
  })

  it('keeps to its executions, and answers with the smallest that failed so far', async () => {
    for (const budget of [0, 1, 7, 20]) {
      let executions = 0
      let smallest = BIG
      const fails = needing({ operations: [3, 40, 80], faults: [1, 2] })
      const shrunk = await shrink(BIG, {
        budget,
        fails: candidate => {
          executions++
          if (fails(candidate)) smallest = candidate
          return fails(candidate)
        },
      })
      expect([executions, shrunk.executions]).toEqual([budget, budget])
      expect(shrunk.cutShort).toBe(true)
      expect(shrunk.plan).toEqual(smallest)
      expect(fails(shrunk.plan)).toBe(true)
    }
  })

  it('tells which of what is left is needed', async () => {
    const shrunk = await shrink(SMALL, {
      budget: 1_000,
      fails: needing({ operations: [1, 3], faults: [1], hosts: ['broker-1', 'broker-2'] }),
    })
    expect(shrunk.remaining.map(({ text, without }) => `${text}: ${without}`)).toEqual([
      'client-1: send #1: passes',
      'client-1: send #3: passes',
      '15 µs into the fault phase, broker-2 crashes and restarts after 1 ms: passes',
      'server broker-1: passes',
      'server broker-2: passes',
      // Without the controller there is no valid plan to test.
      'server controller-101: not tested',
      'partition a-1: passes',
      'partition b-0: passes',
    ])
  })

  it('says that a plan passes without an element only if a run has shown it', async () => {
    const { remaining } = await shrink(SMALL, {
      budget: 1_000,
      fails: needing({ operations: [1], faults: [1], hosts: ['broker-1', 'broker-2'] }),
      isGoneWithout: ({ kind }) => kind !== 'fault',
    })
    expect(remaining.slice(0, 2).map(({ without }) => without)).toEqual(['passes', 'not tested'])
  })

  it('ends where no single element can go, even if the predicate is not monotone', async () => {
    // Fails with both faults or with neither, and with an even number of operations.
    const fails = (plan: Plan): boolean =>
      plan.faults.length !== 1 && plan.operations.length % 2 === 0 && plan.operations.length > 0
    const { plan } = await shrink({ ...SMALL, choices: { mode: 'explicit', fired: [] } }, { budget: 1_000, fails })
    expect(fails(plan)).toBe(true)
    expect(plan.operations).toHaveLength(2)
    const elements = elementsOf(plan)
    const smaller = elements.map((_, index) =>
      keepElements(
        plan,
        elements,
        elements.map((element, other) => other !== index && isByItself(plan, element)),
      ),
    )
    // Removing a partition below another partition number gives the same plan, which does not count.
    expect(
      smaller.filter(each => each !== undefined && fails(each) && JSON.stringify(each) !== JSON.stringify(plan)),
    ).toEqual([])
    expect(smaller.filter(each => each !== undefined).length).toBeGreaterThan(3)
  })

  it('leaves a local minimum: two faults go for one that had gone before', LONG, async () => {
    // Shrinking removes the last faults first. Without exchanges it would stop at faults 0 to 4, each of which is then
    // needed.
    const enough = [
      [0, 1, 2, 3, 4],
      [0, 1, 2, 6],
    ].map(faults => needing({ operations: [5], faults }))
    const fails = (plan: Plan): boolean => enough.some(each => each(plan))
    const shrunk = await shrink(BIG, { budget: 10_000, fails })
    expect(contents(shrunk)).toEqual({ operations: [5], faults: [0, 1, 2, 6], choices: [] })
    expect(shrunk.remaining.filter(({ element }) => element.kind === 'fault').map(({ without }) => without)).toEqual([
      'passes',
      'passes',
      'passes',
      'passes',
    ])
  })

  it('leaves a local minimum of three faults only if that is more than a few', async () => {
    const plan: Plan = { ...BIG, faults: [0, 1, 2, 6].map(id => ({ ...BIG.faults[0]!, id, when: { at: id } })) }
    const enough = [
      [0, 1, 2],
      [0, 6],
    ].map(faults => needing({ operations: [5], faults }))
    const fails = (candidate: Plan): boolean => enough.some(each => each(candidate))
    expect(contents(await shrink(plan, { budget: 10_000, fails })).faults).toEqual([0, 1, 2])
    expect(contents(await shrink(plan, { budget: 10_000, fails, fewFaults: 2 })).faults).toEqual([0, 6])
  })

  it('says of a local minimum that nothing more can go, even if there was no budget to leave it', async () => {
    const fails = needing({ operations: [5], faults: [0, 1, 2, 3, 4] })
    const shrunk = await shrink(BIG, { budget: 150, fails })
    expect(shrunk.executions).toBe(150)
    expect(shrunk.cutShort).toBe(false)
    expect(contents(shrunk).faults).toEqual([0, 1, 2, 3, 4])
  })

  it('draws latencies anew where one more fault can go for that', async () => {
    const all = needing({ operations: [5], faults: [0, 1, 2, 3, 4] })
    const some = needing({ operations: [5], faults: [0, 1, 3] })
    const fails = (plan: Plan): boolean => all(plan) || (plan.redraw === 2 && some(plan))
    const shrunk = await shrink(BIG, { budget: 10_000, fails })
    expect(contents(shrunk)).toEqual({ operations: [5], faults: [0, 1, 3], choices: [] })
    expect(shrunk.plan.redraw).toBe(2)
    expect(fails(shrunk.plan)).toBe(true)
    // Shrinking the result again keeps the redrawn latencies.
    expect((await shrink(shrunk.plan, { budget: 10_000, fails })).plan).toEqual(shrunk.plan)
  })

  it('lets a fault be over earlier where another one can go for that', async () => {
    const plan: Plan = {
      ...BIG,
      faults: [1, 2, 3, 4, 5].map(id => ({
        id,
        when: { at: id },
        action: { kind: 'pause', target: { host: 'broker-1' }, durationUs: 1_000 * id },
      })),
    }
    const isHalved = (candidate: Plan): boolean => candidate.faults.find(({ id }) => id === 3)?.isHalved === true
    const fails = (candidate: Plan): boolean =>
      needing({ operations: [5], faults: isHalved(candidate) ? [1, 2, 3, 5] : [1, 2, 3, 4, 5] })(candidate)
    const shrunk = await shrink(plan, { budget: 10_000, fails })
    expect(contents(shrunk)).toEqual({ operations: [5], faults: [1, 2, 3, 5], choices: [] })
    expect(shrunk.remaining.slice(1, 5).map(({ text, without }) => `${text}: ${without}`)).toEqual([
      '1 µs into the fault phase, broker-1 is paused for 1 ms: passes',
      '2 µs into the fault phase, broker-1 is paused for 2 ms: passes',
      '3 µs into the fault phase, broker-1 is paused for 1.5 ms: passes',
      '5 µs into the fault phase, broker-1 is paused for 5 ms: passes',
    ])
    // Shrinking the result again keeps the shortened fault.
    expect((await shrink(shrunk.plan, { budget: 10_000, fails })).plan).toEqual(shrunk.plan)
  })

  it('draws anew where operations matter only by when they come', async () => {
    const sends = BIG.operations.filter(({ f }) => f === 'send').map(({ id }) => id)
    const needs = [needing({ operations: sends.slice(0, 30) }), needing({ operations: sends.slice(0, 2) })]
    const fails = (plan: Plan): boolean => needs[0]!(plan) || ((plan.redraw ?? 0) % 7 === 6 && needs[1]!(plan))
    const shrunk = await shrink(BIG, { budget: 10_000, fails })
    expect(contents(shrunk)).toEqual({ operations: sends.slice(0, 2), faults: [], choices: [] })
    expect(shrunk.cutShort).toBe(false)
  })

  it('does not try every exchange when dozens of faults and choices are needed', async () => {
    const choices = Array.from({ length: 20 }, (_, index) => `delay:${index}`)
    const shrunk = await shrink(BIG, { budget: 10_000, fails: needing({ faults: [0, 1, 2, 3, 4], choices }) })
    expect(shrunk.executions).toBeLessThan(500)
    expect(shrunk.cutShort).toBe(false)
  })

  it('waits for predicates that take their time', async () => {
    const fails = needing({ operations: [2] })
    const shrunk = await shrink(SMALL, {
      budget: 1_000,
      fails: candidate => new Promise(resolve => setImmediate(() => resolve(fails(candidate)))),
    })
    expect(contents(shrunk).operations).toEqual([2])
  })

  it('keeps everything when nothing smaller fails', async () => {
    const shrunk = await shrink(SMALL, { budget: 1_000, fails: () => false })
    expect(shrunk.plan).toEqual(SMALL)
    expect(shrunk.cutShort).toBe(false)
    expect(shrunk.executions).toBeGreaterThanOrEqual(elementsOf(SMALL).length)
  })
})

describe('an element in words', () => {
  it('says what it is, known to the plan or not', () => {
    expect(elementsOf(SMALL).map(element => describeElement(SMALL, element))).toEqual([
      'client-2: consume #0',
      'client-1: send #1',
      'client-1: send #2',
      'client-1: send #3',
      'client-3: list-offsets #4',
      'client-2: rewind #5',
      'client-3: create-topic #6',
      'client-3: delete-topic #7',
      expect.stringContaining('broker-1 is paused'),
      expect.stringContaining('broker-2 crashes'),
      'choice delay:x',
      'choice break:y',
      'server broker-1',
      'server broker-2',
      'server controller-101',
      'partition a-0',
      'partition a-1',
      'partition b-0',
      expect.stringContaining('broker-1 is paused for 500 µs'),
      expect.stringContaining('broker-2 crashes'),
    ])
    expect(describeElement(SMALL, { kind: 'operation', id: 99 })).toBe('operation 99')
    expect(describeElement(SMALL, { kind: 'fault', id: 99 })).toBe('fault 99')
  })
})
