/** Tests entities of a request and a record about it, whose results have only the request's id or the entity's key. */
import { describe, expect, it } from 'vitest'
import { type Delivery, idOf, type Model, requestOf, upTo, verdictOf, worstReportOf } from './model-service.ts'

const keyOf = (n: number): string => `room-${n >> 1}`

/** An even step books a room, and the next step pays for it. */
function rooms(nameOf: (request: number) => string | number, changes: Partial<Model> = {}, always?: string): Model {
  return {
    hasRequests: n => n % 2 === 0,
    source: n => (n % 2 === 0 ? 'POST /' : 'deposits'),
    origin: n => n % 2 === 1 && { follows: idOf(n - 1) },
    value: n => JSON.stringify({ id: idOf(n), booking: nameOf(n - 1) }),
    keyOf,
    sinks: { 'topic parked': { role: 'dead-letter' } },
    handle({ n, id, fault = always }, world) {
      const booking = nameOf(n - (n % 2))
      if (fault === 'park') return world.send('parked', { id, booking })
      const status = n % 2 === 0 ? 'held' : 'paid'
      if (fault !== 'no row') world.put('bookings', { key: booking, status })
      if (fault !== 'no event') world.send('events', { booking, status })
      if (fault === 'twice') world.send('events', { booking, status })
      if (status === 'paid' && fault !== 'no mail') world.call('http://mail.test/', { booking })
    },
    ...changes,
  }
}

const withFault = (at: number, fault: string, count = 6): Delivery[] =>
  upTo(count).map(n => (n === at ? [n, fault] : n))

describe.each([
  ['the id of its request', idOf],
  ['its key', keyOf],
])('an entity that is followed by %s', (_, nameOf) => {
  it('passes, and its requests are checked by their ids', async () => {
    const { outcome, counts } = await verdictOf(rooms(nameOf), upTo(6))
    expect(outcome).toBe('valid')
    expect(counts.steps).toEqual({ checked: 3, 'without-id': 3 })
  })

  it.each([
    [2, 'no event', 'never-handled'],
    [2, 'twice', 'handled-twice'],
    [3, 'drop', 'never-handled'],
    [3, 'no row', 'wrong-state'],
    [3, 'no event', 'never-handled'],
    [3, 'no mail', 'never-handled'],
    [3, 'twice', 'handled-twice'],
    [3, 'park', 'deadLetters'],
  ])('with step %i and the mistake "%s" gives %s', async (at, fault, expected) => {
    expect(await worstReportOf([rooms(nameOf), withFault(at, fault)])).toBe(expected)
  })

  it('fails if it repeats each event even without faults', async () => {
    expect(await worstReportOf([rooms(nameOf, {}, 'twice'), upTo(6)])).toBe('handled-twice')
  })

  it('does not let the event of a record stand for one that its request lacks even without faults', async () => {
    const model = rooms(nameOf)
    const handle: Model['handle'] = (step, world) =>
      model.handle(step.n === 2 ? { ...step, fault: 'no event' } : step, world)
    expect(await worstReportOf([{ ...model, handle }, upTo(6)])).toBe('never-handled')
  })

  it('does not let the dead letter of a record excuse the loss of its request', async () => {
    expect(await worstReportOf([rooms(nameOf), [0, 1, [2, 'drop'], [3, 'park']]])).toBe('never-handled')
  })

  it.each([
    [500, '', 'nothing'],
    [undefined, '', 'nothing'],
    [500, 'no event', 'exceeds partialRequests'],
    [undefined, 'no event', 'never-handled'],
  ])(
    'ends at a request with the status %s, which needs only its own results: "%s"',
    async (status, fault, expected) => {
      const model = rooms(nameOf, { step: n => n === 4 && requestOf(n, status, keyOf(n)) })
      expect(await worstReportOf([model, withFault(4, fault, 5)])).toBe(expected)
    },
  )
})

describe('an event with the key of an entity, whose random id has digits like those of a step', () => {
  const handle: Model['handle'] = ({ n, fault }, world) => {
    const booking = keyOf(n)
    const status = n % 2 === 0 ? 'held' : 'paid'
    const event = fault === 'digits' ? 'd1241926' : `e${world.random()}`
    world.put('bookings', { key: booking, status })
    world.send('events', fault === 'no key' ? { event: 'd1241926', status } : { event, booking, status })
  }

  it.each([
    [200, 'digits', 'nothing'],
    [500, 'digits', 'nothing'],
    [undefined, 'digits', 'nothing'],
    [200, 'no key', 'never-handled'],
    [500, 'no key', 'exceeds partialRequests'],
    [undefined, 'no key', 'never-handled'],
  ])('is found for a request with the status %s: "%s" gives %s', async (status, fault, expected) => {
    const model = rooms(keyOf, { handle, step: n => n === 4 && requestOf(n, status, keyOf(n)) })
    expect(await worstReportOf([model, withFault(4, fault, 5)])).toBe(expected)
  })
})

describe('events with only the id of a request, in a sink whose rows cannot be compared', () => {
  const inBatches: Model['handle'] = ({ n, id, fault }, world) => {
    world.put('steps', { key: id })
    world.memory.push(idOf(n - (n % 2)))
    if (fault === 'batch' && n < 5) return
    const bookings = world.memory.splice(0)
    world.send('events', { bookings })
    if (fault === 'twice') world.send('events', { bookings })
  }

  it.each([
    ['', 'nothing'],
    ['twice', 'unknown'],
  ])('with the mistake "%s" give %s', async (fault, expected) => {
    const deliveries: Delivery[] = [0, [1, 'batch'], [2, fault], 3, 4, 5]
    expect(await worstReportOf([rooms(idOf, { handle: inBatches }), deliveries])).toBe(expected)
  })
})
