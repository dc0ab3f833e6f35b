/** A reference run leaves out dead-lettered records, so it has the later ones at other offsets than the trial. */
import { describe, expect, it } from 'vitest'
import { type Delivery, type Model, outcomeOf, upTo, verdictOf, type World } from './model-service.ts'

type Store = (world: World, partition: number, offset: number, id: number) => void

const STORES: Readonly<Record<string, Store>> = {
  'one row for each partition': (world, partition, offset) => world.put('positions', { key: `p${partition}`, offset }),
  'one row for each record': (world, partition, offset) => world.put('positions', { partition, offset }),
  'the row of a total': (world, partition, offset) => {
    const total = Number(world.get('positions', `p${partition}`)?.['total'] ?? 0) + 5
    world.put('positions', { key: `p${partition}`, offset, total })
  },
  'an output record': (world, _, offset, id) => world.send('out', { id, offset }),
}

const storing = (store: Store): Model => ({
  strict: true,
  sinks: { 'topic failed': { role: 'dead-letter' } },
  handle({ id, n, offset = 0, fault }, world) {
    if (fault === 'error') return world.send('failed', { id })
    store(world, n % 2, fault === 'wrong offset' ? offset + 7 : fault === 'stale' ? offset - 1 : offset, id)
    world.put('bills', { key: id, cents: fault === 'wrong bill' ? 1 : 5 })
  },
})

/** Partition 0 begins with dead letters, and partition 1 ends with some. */
const DEAD_LETTERS: readonly Delivery[] = upTo(12).map(n => ([0, 2, 3, 4, 9, 11].includes(n) ? [n, 'error'] : n))

describe.each(Object.entries(STORES))('offsets in %s', (_, store) => {
  const model = storing(store)

  it('pass after dead letters, which do not count as partly handled', async () => {
    const { outcome, risks } = await verdictOf(model, DEAD_LETTERS)
    expect(outcome).toBe('valid')
    expect(risks.map(({ limit }) => limit)).toEqual(['deadLetters'])
  })

  it('leave the other values compared', async () => {
    expect(await outcomeOf(model, [...DEAD_LETTERS, [12, 'wrong bill']])).toBe('wrong-state')
  })

  it('do not pass if one is wrong', async () => {
    expect(await outcomeOf(model, [...DEAD_LETTERS, [12, 'wrong offset']])).not.toBe('valid')
  })

  it('do not pass if one is stale in a partition without dead letters', async () => {
    expect(await outcomeOf(model, [[0, 'error'], ...upTo(11).slice(1), [11, 'stale']])).not.toBe('valid')
  })
})
