/**
 * Provides small model services that write one bill for each record, and lists of six deliveries in which record 2 is
 * dropped, meets a fault, or comes twice.
 */
import type { ObservedStep } from '../../../src/service/verdict/observation/observation.ts'
import { type Delivery, type Handler, type Model, requestOf, upTo } from './model-service.ts'

export const SIX = upTo(6)
export const faultAtRecord2 = (fault: string): readonly Delivery[] => SIX.map(n => (n === 2 ? [n, fault] : n))
export const DROP = faultAtRecord2('drop')
export const DOWN = faultAtRecord2('down')
export const TWICE = [...SIX, 2]
/** Record 2 comes a second time, and meets a fault then. */
export const CHANGED: readonly Delivery[] = [...SIX, [2, 'down']]

export const bills: Handler = ({ id }, world) => world.put('bills', { id })
/** Returns the service `bills`, with these changes to what is observed about step 2. */
export const billing = (step: Partial<ObservedStep>): Model => ({ handle: bills, step: n => n === 2 && step })
/** Marks each record as seen and bills it. After a fault, it does this instead of the bill. */
export const billsOrElse =
  (instead: Handler = () => {}): Handler =>
  (record, world) => (world.claim('seen', record.id), (record.fault === undefined ? bills : instead)(record, world))
const toDeadLetters: Handler = ({ id }, world) => world.send('dlq', { id })
/** Dead-letters the invalid record 20, and any record that meets a fault. */
export const rejects20: Handler = (one, world) => (one.n === 20 || one.fault ? toDeadLetters : bills)(one, world)
export const DEAD = {
  handle: rejects20,
  value: n => (n === 20 ? 'invalid' : ''),
  feeds: [{ name: 'orders', filtered: ({ value }) => value === 'invalid' }],
  sinks: { 'topic dlq': { role: 'dead-letter' } },
} as const satisfies Model
/** The steps are requests, and request 2 gets this status, or no response. */
export const requests = (status?: number): Model => ({
  ...billing(requestOf(2, status)),
  handle: billsOrElse(),
  hasRequests: true,
})
/** Bills each record at most once. */
export const claims: Handler = ({ id }, world) => world.claim('bills', id)

const flush: NonNullable<Model['end']> = world => {
  const { length } = world.memory.splice(0)
  if (length > 0) world.send('counts', { count: length, version: 1 })
}
/** Sends one count for each batch. */
export const BATCHING: Model = {
  handle: ({ n, fault }, world) => (world.memory.push(n), fault ?? flush(world, true)),
  end: flush,
}
