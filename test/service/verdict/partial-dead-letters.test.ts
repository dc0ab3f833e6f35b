/** A dead-lettered record may have changed some sinks and not others, and the writes do not always show which. */
import { expect, it } from 'vitest'
import { type Delivery, idOf, type Model, outcomeOf, upTo, verdictOf } from './model-service.ts'
import type { World } from './model-world.ts'

/** Charges each record, and then enters its amount in a ledger, where no id shows which record has written the row. */
const LEDGER: Model = {
  sinks: { 'topic failed': { role: 'dead-letter' } },
  handle({ id, n, fault }, world) {
    world.put('charges', { key: id })
    if (fault !== 'fails before the entry') world.put('ledger', { amount: fault === 'wrong amount' ? 7 : 10 + n })
    if (fault?.startsWith('fails')) world.send('failed', { id })
  },
}

const BEFORE = 'fails before the entry'
const AFTER = 'fails after the entry'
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

type Write = (world: World, id: number, fault: string | undefined) => void

/** Makes the writes of each record in a transaction that names it, unless `transactionOf` says otherwise. */
const writing = (write: Write, transactionOf = (n: number): readonly number[] => [n]): Model => ({
  ...LEDGER,
  handle({ id, n, fault }, world) {
    world.transaction = transactionOf(n).map(idOf)
    world.put('charges', { key: id })
    if (fault !== BEFORE && fault !== 'loss') write(world, id, fault)
    if (fault?.startsWith('fails')) world.send('failed', { id })
  },
})

const doubleEntry: Write = world => {
  world.put('ledger', { amount: -10 })
  world.put('ledger', { amount: 10 })
}
const transfer: Write = (world, _, fault) => {
  world.add('accounts', 'ada', -10)
  world.add('accounts', fault === 'fails and refunds' ? 'ada' : 'bob', 10)
}
const totalWithLastId: Write = (world, last) =>
  world.put('accounts', { key: 'ada', total: Number(world.get('accounts', 'ada')?.['total'] ?? 0) + 10, last })
const addition: Write = (world, _, fault) => world.add('accounts', 'ada', fault?.endsWith('adds nothing') ? 0 : 10)

it.each<[string, Model, string]>([
  ['two rows', writing(doubleEntry), 'never-handled'],
  ['two totals', writing(transfer), 'wrong-state'],
  ['a total and its id', writing(totalWithLastId), 'wrong-state'],
  ['a total, and two others share a transaction', writing(addition, n => (n > 9 ? [10, 11] : [n])), 'wrong-state'],
])('a dead letter does not make up for a lost record if each writes %s', async (_, model, anomaly) => {
  expect(await outcomeOf(model, withFaults({ 1: AFTER, 6: 'loss' }))).toBe(anomaly)
  expect(await outcomeOf(model, withFaults({ 1: AFTER, 6: BEFORE }))).toBe('valid')
})

it.each<[string, Write]>([
  ['two rows', doubleEntry],
  ['one addition', addition],
  ['two additions', world => [10, 3].forEach(amount => world.add('accounts', 'ada', amount))],
])('a dead letter does not pass for an allowed repeat beside a lost record if each makes %s', async (_, write) => {
  const repeats = { allowed: ['handled-twice'] } as const
  const table = write === doubleEntry ? 'table ledger' : 'table accounts'
  const model = { ...writing(write), sinks: { ...LEDGER.sinks, [table]: repeats } }
  expect(await outcomeOf(model, withFaults({ 1: AFTER, 6: 'loss' }))).toMatch(/^(never-handled|wrong-state)$/)
  expect(await outcomeOf(model, withFaults({ 1: AFTER, 6: BEFORE }))).toBe('valid')
})

it.each([{ 1: 'fails and adds nothing' }, { 1: AFTER, 6: 'adds nothing' }])(
  'the verdict is unknown if a total lacks one update, and all records have written it: %j',
  async faults => {
    const { outcome, state } = await verdictOf(writing(addition), withFaults(faults as Record<number, string>))
    expect([outcome, state?.unknown?.code]).toEqual(['unknown', 'indeterminate-step'])
  },
)

const opensAccount: Write = (world, _, fault) => {
  if (world.get('accounts', 'ada') === undefined) world.add('accounts', 'ada', 0)
  if (fault === undefined) world.add('accounts', 'ada', 10)
}
const assignsSeat: Write = (world, key, fault) =>
  world.put('orders', { key, seat: fault === undefined ? world.memory.push(key) : null })

it.each<[string, Write, Record<number, string>]>([
  ['has undone its write', transfer, { 5: 'fails and refunds' }],
  ['has only created a row that a later record needs', opensAccount, { 0: 'fails' }],
  ['has only noted its failure in its own row', assignsSeat, { 5: 'fails' }],
])('a correct service passes if a dead letter %s', async (_, write, faults) => {
  expect(await outcomeOf(writing(write), withFaults(faults))).toBe('valid')
})

// A correct service that computes the total from the charges makes the same writes, and ends with the same total.
it('a repeated update that makes up for the missing one of a dead letter leaves the trial unknown', async () => {
  const repeating = writing((world, id, fault) => {
    addition(world, id, fault)
    if (fault === 'repeat') addition(world, id, fault)
  })
  expect(await outcomeOf(repeating, withFaults({ 3: BEFORE, 10: 'repeat' }))).toBe('unknown')
})
