/** A dead-lettered record may have changed some sinks and not others, and the writes do not always show which. */
import { expect, it } from 'vitest'
import { type Delivery, type Model, outcomeOf, upTo } from './model-service.ts'

/** Charges each record, and then enters its amount in a ledger, where no id shows which record has written the row. */
const LEDGER: Model = {
  strict: true,
  sinks: { 'topic failed': { role: 'dead-letter' } },
  handle({ id, n, fault }, world) {
    world.put('charges', { key: id })
    if (fault !== 'fails before the entry') world.put('ledger', { amount: fault === 'wrong amount' ? 7 : 10 + n })
    if (fault?.startsWith('fails')) world.send('failed', { id })
  },
}

const [BEFORE, AFTER] = ['fails before the entry', 'fails after the entry']
const DEAD_LETTERS = { 2: BEFORE, 5: AFTER, 8: BEFORE, 9: AFTER }

const withFaults = (faults: Readonly<Record<number, string>>): readonly Delivery[] =>
  upTo(12).map(n => (faults[n] === undefined ? n : [n, faults[n]]))

it('a trial is valid if two of four dead letters lack their row in a table without ids', async () => {
  expect(await outcomeOf(LEDGER, withFaults(DEAD_LETTERS))).toBe('valid')
})

it('a wrong row of another record does not pass among such dead letters', async () => {
  const faults = { ...DEAD_LETTERS, 10: 'wrong amount' }
  expect(await outcomeOf(LEDGER, withFaults(faults))).not.toBe('valid')
})

/** Enters the same amount for each record, so only the transactions show which records have written the rows. */
const inTransactions = (transactionOf: (id: number) => readonly number[]): Model => ({
  ...LEDGER,
  handle({ id, fault }, world) {
    world.transaction = transactionOf(id)
    world.put('charges', { key: id })
    if (fault !== BEFORE && fault !== 'loss') world.put('ledger', { amount: 10 })
    if (fault?.startsWith('fails')) world.send('failed', { id })
  },
})

it.each([
  { 3: BEFORE, 7: AFTER, 8: AFTER, 11: 'loss' },
  { 1: AFTER, 7: BEFORE, 10: 'loss' },
  { 1: AFTER, 10: 'loss' },
])('a lost row is not put down to dead letters whose transactions have written theirs: %j', async faults => {
  const model = inTransactions(id => [id])
  expect(await outcomeOf(model, withFaults(faults as Record<number, string>))).not.toBe('valid')
})

it.each<[string, (id: number) => readonly number[]]>([
  ['one record', id => [id]],
  ['two records', id => [id - (id % 2), id - (id % 2) + 1]],
])('dead letters may lack their row if each transaction has %s', async (_, transactionOf) => {
  expect(await outcomeOf(inTransactions(transactionOf), withFaults(DEAD_LETTERS))).toBe('valid')
})

it.each<[string, Model['handle']]>([
  [
    'a send whose transaction was aborted',
    ({ id, fault }, world) => {
      if (fault === undefined) return world.send('out', { id, sequence: world.memory.push(id) })
      world.wrote('topic out', { id })
      world.send('failed', { id })
    },
  ],
  [
    'the first of two writes to a total',
    ({ id, n, fault }, world) => {
      world.transaction = id
      world.put('orders', { key: id })
      world.add('accounts', 'ada', 0)
      if (fault !== undefined) return world.send('failed', { id })
      world.add('accounts', 'ada', 10 + n)
    },
  ],
])('a correct service passes if a dead letter has made only %s', async (_, handle) => {
  expect(await outcomeOf({ ...LEDGER, handle }, withFaults({ 5: 'fails' }))).toBe('valid')
})
