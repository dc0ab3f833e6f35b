/** Tests losses in intermediate topics that the ids do not show, and the advice for records that end there. */
import { describe, expect, it } from 'vitest'
import { type Delivery, type Handler, idOf, type Model, outcomeOf, verdictOf } from './model-service.ts'

const TOPIC = 'topic events'
const withFault = (fault: string): readonly Delivery[] => [0, 1, [2, fault], 3]
const modelOf = (handle: Handler): Model => ({ reads: ['events'], writes: [{ name: 'events' }], handle })

const publish: Handler = ({ id, fault }, world) => {
  if (fault === 'refused') world.refuse(TOPIC, id)
  if (fault === 'killed') world.refuse('table audit', id)
  if (fault === 'refused' || fault === 'killed') world.memory.push(id)
  else world.send('events', { id, state: 'done' })
}

describe.each<[string, Handler]>([
  ['after a filter', (record, world) => record.n % 2 === 0 && publish(record, world)],
  [
    'after another record of the same step',
    (record, world) => (world.send('events', record.id), publish(record, world)),
  ],
])('a record that is missing in an intermediate topic %s', (_, send) => {
  const model = modelOf((record, world) => (world.claim('orders', record.id), send(record, world)))

  it('is unknown if the service gave up a refused send', async () => {
    expect(await verdictOf(model, withFault('refused'))).toMatchObject({
      outcome: 'unknown',
      shortfalls: [{ id: idOf(2), topic: TOPIC, wasRefused: true }],
    })
  })

  it('is unknown even if only a statement was refused', async () => {
    expect(await verdictOf(model, withFault('killed'))).toMatchObject({
      outcome: 'unknown',
      shortfalls: [{ wasRefused: false }],
    })
  })

  it('fails once `sinks` lists the topic, and passes if the topic is bookkeeping', async () => {
    const listed: Model = { ...model, sinks: { [TOPIC]: { optional: true, allowed: ['handled-twice'] } } }
    expect(await outcomeOf(listed, withFault('refused'))).toBe('never-handled')
    expect(await outcomeOf(listed, [...withFault('refused'), 2])).toBe('valid')
    const unchecked: Model = { ...model, sinks: { [TOPIC]: { role: 'bookkeeping' } } }
    expect(await outcomeOf(unchecked, withFault('refused'))).toBe('valid')
  })

  it('passes if a retry or late work sends it', async () => {
    const end: Model['end'] = (world, isLate) => isLate && world.memory.forEach(id => world.send('events', id))
    const passed = { outcome: 'valid', warnings: [] }
    expect(await verdictOf(model, [...withFault('refused'), 2])).toMatchObject(passed)
    expect(await verdictOf({ ...model, end }, withFault('refused'))).toMatchObject(passed)
  })
})

it('the role dead-letter is suggested for a topic that the service reads, unless it retries from there', async () => {
  const model = modelOf(({ id, fault }, world) => {
    if (fault === undefined) return world.claim('orders', id)
    world.refuse('table orders', id)
    if (fault === 'first') world.send('events', id)
  })
  const offer = { accept: "'topic events': { role: 'dead-letter' }" }
  expect((await verdictOf(model, withFault('first'))).evidence).toMatchObject(offer)
  expect((await verdictOf(model, [...withFault('first'), [2, 'again']])).evidence).not.toMatchObject(offer)
})
