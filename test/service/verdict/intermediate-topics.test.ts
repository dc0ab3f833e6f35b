/** Tests the verdict on topics that the service also reads, and on topics that only get records after a fault. */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import { type Delivery, type Handler, idOf, type Model, outcomeOf, requestOf, verdictOf } from './model-service.ts'

const FAULT: readonly Delivery[] = [0, 1, [2, 'down'], 3]

/** Stores each vote and publishes it. After a fault, it does this instead of the send. */
const votes = (instead?: Handler): Model => ({
  reads: ['votes', 'votes-failed'],
  writes: [{ name: 'votes' }, { name: 'votes-failed' }],
  handle(record, world) {
    world.claim('votes', record.id)
    if (record.fault === 'down') instead?.(record, world)
    else world.send('votes', record.id)
  },
})

describe('a topic that the service writes and reads', () => {
  const outcome = (model: Model, deliveries = FAULT) => outcomeOf(model, deliveries)

  it('must get every record, unless its role is bookkeeping', async () => {
    expect(await verdictOf(votes(), FAULT)).toMatchObject({
      evidence: { id: idOf(2), missed: ['topic votes'], accept: '' },
      counts: { places: [{}, { place: 'topic votes', isRequired: true, absent: { lost: 1 } }, { isRequired: false }] },
    })
    expect(await outcome({ ...votes(), sinks: { 'topic votes': { role: 'bookkeeping' } } })).toBe('valid')
  })

  it('may have repeats, unless `sinks` lists it', async () => {
    expect(await outcome(votes(), [0, 1, 1])).toBe('valid')
    expect(await outcome({ ...votes(), sinks: { 'topic votes': {} } }, [0, 1, 1])).toBe('handled-twice')
  })

  it('does not replace the later result, even if all records have lost it', async () => {
    const handle: Handler = ({ id, fault }, world) => (world.send('votes', id), fault ?? world.claim('votes', id))
    expect(await outcome({ ...votes(), handle }, [[0, 'down']])).toBe('never-handled')
  })

  it('reveals a request without a response that has written only its row or only its record', async () => {
    const model: Model = { ...votes(), hasRequests: true, step: n => n === 2 && requestOf(n, undefined) }
    expect([await outcome(model), await outcome(model, [0, [2, 'drop']])]).toEqual(['never-handled', 'valid'])
    const sendsFirst: Handler = ({ id, fault }, world) => (world.send('votes', id), fault ?? world.claim('votes', id))
    expect(await outcome({ ...model, handle: sendsFirst })).toBe('never-handled')
  })

  it('may get a record late, from an outbox', async () => {
    const end: Model['end'] = (world, isLate) => isLate && world.memory.forEach(id => world.send('votes', id))
    expect(await outcome({ ...votes(({ id }, world) => world.memory.push(id)), end })).toBe('valid')
  })

  it('may lack a record because of a filter that the baseline has not triggered', async () => {
    const handle: Handler = ({ id, n }, world) => (world.claim('votes', id), n < 20 && world.send('votes', id))
    expect(await outcome({ ...votes(), handle }, [0, 21])).toBe('valid')
  })

  it('may get only the latest record of each key in a batch', async () => {
    const batching = (keyOf: (n: number) => string | null): Model => ({
      ...votes(),
      handle({ id, n, fault }, world) {
        world.claim('votes', id)
        if (fault === undefined || n === 3) world.send('votes', id, keyOf(n))
      },
    })
    expect(await outcome(batching(() => 'total'))).toBe('valid')
    expect(
      await outcome(
        batching(() => 'total'),
        FAULT.slice(0, 3),
      ),
    ).toBe('never-handled')
    for (const keyOf of [String, () => null]) expect(await outcome(batching(keyOf))).toBe('unknown')
  })

  it('may lack a record if it is internal to Kafka Streams', async () => {
    expect(await outcome({ ...votes(), trial: { uncheckable: ['topic votes'] } })).toBe('valid')
  })

  it('may lack a record that went to the failure topic of a saga, if that is a dead-letter topic', async () => {
    const saga = votes(({ id }, world) => world.send('votes-failed', id))
    expect(await outcome(saga)).toBe('unknown')
    expect(await outcome({ ...saga, sinks: { 'topic votes-failed': { role: 'dead-letter' } } })).toBe('valid')
  })
})

it('a loss in a topic that the service reads is reported, even if its results have no ids', async () => {
  const handle: Handler = ({ id, fault }, world) => {
    world.add('totals', 'all', 1)
    if (fault !== 'down') world.send('votes', id)
  }
  expect(await outcomeOf({ ...votes(), handle }, [0, 1])).toBe('valid')
  expect((await verdictOf({ ...votes(), handle }, FAULT)).evidence).toMatchObject({ missed: ['topic votes'] })
})

describe('a service that only writes a topic which it reads', () => {
  const model: Model = { hasRequests: true, reads: ['settings'], handle: ({ id }, world) => world.send('settings', id) }

  it('has its writes checked, with a warning about the reader', async () => {
    const warnings = [{ kind: 'sink', sink: 'topic settings' }]
    expect(await verdictOf(model, [0, 1, 1])).toMatchObject({ outcome: 'valid', warnings })
    expect(await outcomeOf(model, [0, [1, 'drop']])).toBe('never-handled')
  })

  it.each<[string, Partial<Model>]>([
    ['a database', { mongodb: {} }],
    ['records as its input, which it may all have rejected', { hasRequests: false }],
    ['another result', { sinks: { 'host pay.test': {} } }],
    ['another topic', { writes: [{ name: 'settings' }, { name: 'applied' }] }],
    ['an error for each record', { handle: (one, world) => (model.handle(one, world), world.logError('bad value')) }],
  ])('is unknown if it has %s', async (_, more) => {
    expect(await outcomeOf({ ...model, ...more }, [0, 1])).toBe('unknown')
  })
})

describe('a topic that only gets records after a fault', () => {
  const handle: Handler = ({ id, fault }, world) =>
    fault === 'down' ? world.send('later', id) : world.claim('badges', id)

  it('leaves the trial unknown until it has a role', async () => {
    expect(await verdictOf({ handle }, FAULT)).toMatchObject({
      outcome: 'unknown',
      whyPartlyChecked: { reason: expect.stringMatching(/^add 'topic later': \{ role: 'dead-letter' \}/) },
      counts: { places: [{ absent: { unexplained: 1 } }, { reached: 1 }] },
    })
    expect(await outcomeOf({ handle }, [...FAULT, 2])).toBe('unknown')
  })

  it('hides no other loss', async () => {
    expect((await verdictOf({ handle }, [...FAULT, [4, 'drop']])).findings).toMatchObject([
      { evidence: { id: idOf(4) } },
    ])
  })

  it('needs no role if it is for retries that succeed, and excuses no loss if the definition names it', async () => {
    const retries = { handle, reads: ['later'] }
    expect([await outcomeOf(retries, [...FAULT, 2]), await outcomeOf(retries, FAULT)]).toEqual(['valid', 'unknown'])
    expect(await outcomeOf({ ...retries, writes: [{ name: 'later' }] }, FAULT)).toBe('never-handled')
  })

  it('needs no role if the same input also reaches it without faults', async () => {
    const rare: Handler = ({ id, n, fault }, world) => (
      n > 20 && world.send('later', id),
      fault ?? world.claim('badges', id)
    )
    expect(await outcomeOf({ handle: rare }, [0, [21, 'down']])).toBe('never-handled')
  })
})

it('a real process fails if it loses a result before any fault', async () => {
  const realTime = { faultFree: new Set([0, 2].map(idOf)), uncommitted: new Set<number>(), unknownReason: undefined }
  expect(await outcomeOf({ ...votes(), reads: [], trial: { realTime } }, FAULT)).toBe('never-handled')
})
