/** Tests the state comparison of text that has a random part. */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import { type Delivery, type Model, outcomeOf, upTo, verdictOf } from '../model-service.ts'

interface Values {
  readonly total: number
  readonly random: number
  readonly n: number
  readonly id: number
  readonly attempt: number
  /** The deliveries for this account, and those since the start of the process. */
  readonly calls: number
  readonly sequence: number
}
type Format = (values: Values) => string

const CITIES = ['Oslo', 'Rome', 'Bern', 'Riga', 'Graz']
const centsOf = (n: number): number => 2 + (n % 5)
const value = (n: number): string => JSON.stringify({ cents: centsOf(n), quantity: 1, city: CITIES[n % 5] })
const token = (random: number): string => random.toString(5).replaceAll('0', '-').replaceAll('1', ' x')

/** Keeps a note for each account. Only the faulty ledger adds a redelivered record to the total again. */
const ledger = (format: Format, accounts: number, isFaulty = false): Model => ({
  value,
  handle({ id, n, fault }, world) {
    world.claim('seen', id)
    world.memory.push(n)
    const own = world.memory.filter(other => other % accounts === n % accounts)
    const total = (isFaulty ? own : [...new Set(own)]).reduce((sum, one) => sum + centsOf(one), 0)
    const [attempt, sequence] = fault === 'restart' ? [2, 1] : [1, world.memory.length]
    const note = format({ total, random: world.random(), n, id, attempt, calls: own.length, sequence })
    world.put('accounts', { key: `a${n % accounts}`, note })
  },
})
const REDELIVERED: Delivery[] = [...upTo(8), [7, 'restart']]
const statement: Format = v => `${v.total} cents, statement ${v.random.toString(16)}`
const beside =
  (format: Format): Format =>
  v =>
    `${statement(v)}, ${format(v)}`
const dateOf = ({ n, attempt }: Values) => new Date(Date.UTC(2026, 0, 3 * n + attempt, attempt, 7 * n + attempt))

describe.each([1, 3, 100])('the comparison of text with a random part, for %i accounts,', accounts => {
  it.each<[string, Format]>([
    ['before a random token', statement],
    ['after a token of varying shape', v => `${token(v.random)} ${v.total}`],
    ['between such tokens', v => `${token(v.random)} total=${v.total} ${token(v.random * 7)}`],
    ['joined to a random number', v => `${v.random}-${v.total}`],
    ['with a currency', v => `${v.total}.00EUR ${v.random}`],
    ['in a larger unit', v => `EUR ${(v.total / 100).toFixed(2)} (ref ${v.random.toString(36)})`],
    ['that is computed and negative', v => `balance ${v.total * -119.5} ref ${v.random}`],
    ['beside the amount', beside(v => `added ${centsOf(v.n)}`)],
    ['beside a count of attempts', beside(v => `attempt ${v.attempt}`)],
    ['beside the attempts of the account', beside(v => `attempts ${v.calls + 100}`)],
    ['beside a counter of the process', beside(v => `event ${v.random}-${v.sequence}`)],
    ['after words that only a retry adds', v => `${v.attempt > 1 ? '2nd try: ' : ''}${statement(v)}`],
    ['beside a duration with jitter', beside(v => `took ${(v.random % 2) + 500 * v.attempt}`)],
    ['beside the duration of a slow start', beside(v => `took ${v.sequence === 1 ? 300 : 1}`)],
    ['beside a duration that follows the input', beside(v => `took ${100 * v.n * v.attempt} ms`)],
    ['beside an ISO time', beside(v => dateOf(v).toISOString())],
    ['beside a time in words', beside(v => dateOf(v).toUTCString())],
    ['beside a Unix time', beside(v => `due ${dateOf(v).getTime()}`)],
    ['beside the id of an instance', beside(v => `by worker-${(v.n + v.attempt) % 2} on host${v.attempt}`)],
  ])('passes a correct total and reports a wrong one %s', async (_, format) => {
    expect(await outcomeOf(ledger(format, accounts), REDELIVERED)).toBe('valid')
    expect(await outcomeOf(ledger(format, accounts, true), REDELIVERED)).toBe('wrong-state')
  })

  it('does not take attempts for the sum of a quantity of one', async () => {
    const model = ledger(v => `${v.calls} attempts ${v.random}`, accounts)
    expect(await outcomeOf(model, REDELIVERED)).toBe('valid')
  })
})

it.each<[string, Format]>([
  ['word of the input', v => `in ${CITIES[v.n % 5]} ${v.random}`],
  ['id', v => `after ${v.id} ${v.random}`],
])('a stale %s in a text with a random part is reported', async (_, format) => {
  expect(await outcomeOf(ledger(format, 2), REDELIVERED)).toBe('valid')
  expect(await outcomeOf(ledger(format, 2), [...upTo(8), 1])).toBe('wrong-state')
})

it.each([
  ['a duration without a unit', 1000, 'valid'],
  ['the same number if the steps take no such time', 0, 'wrong-state'],
])('a changed number in a text passes only if it may be a duration: %s', async (_, usPerUnit, outcome) => {
  const handle: Model['handle'] = ({ n, id, fault }, world) => {
    const took = 30 * n + (fault === 'slow' ? 500 : 0)
    world.now += took * usPerUnit
    world.put('jobs', { key: id, note: `ref ${world.random()} elapsed=${took}` })
  }
  expect(await outcomeOf({ value, handle }, [...upTo(5), [5, 'slow']])).toBe(outcome)
})

it('the finding for a wrong text shows the row and both texts', async () => {
  const { evidence } = await verdictOf(ledger(statement, 3, true), REDELIVERED)
  const values = [{ column: 'note', expected: expect.stringMatching(/^13 /), actual: expect.stringMatching(/^17 /) }]
  expect(evidence).toMatchObject({ row: { key: 'a1' }, values })
})

it('a wrong total in euros is reported if the input has cents', async () => {
  const inCents = (n: number): string => JSON.stringify({ cents: 100 * centsOf(n) })
  const model = { ...ledger(v => `EUR ${v.total}.00 ref ${v.random}`, 100, true), value: inCents }
  expect(await outcomeOf(model, REDELIVERED)).toBe('wrong-state')
})

it.each<[Partial<Model>, string]>([
  [{ sinks: { 'table accounts': { ignore: ['note'] } } }, 'valid'],
  [{ sinks: { 'table accounts': { allowed: ['handled-twice'] } } }, 'valid'],
  [{ sinks: { 'table accounts': { allowed: ['never-handled'] } } }, 'wrong-state'],
  [{ allowed: ['handled-twice'] }, 'wrong-state'],
])('a total that is too high in a text, with the settings %j, is %s', async (settings, outcome) => {
  expect(await outcomeOf({ ...ledger(statement, 3, true), ...settings }, REDELIVERED)).toBe(outcome)
})

it.each([
  ['total', centsOf],
  ['count', () => 1],
])('a wrong %s in the text of a cached topic without ids is reported', async (_, amountOf) => {
  const model: Model = {
    value,
    trial: { realTime: { faultFree: new Set(), uncommitted: new Set(), unknownReason: undefined } },
    handle({ n, fault }, world) {
      const total = (world.memory[n % 2] = (world.memory[n % 2] ?? 0) + amountOf(n))
      if (fault !== 'batch' || n >= 4)
        world.send('totals', { currency: 'EUR', note: `${total} ref ${world.random()}` }, `k${n % 2}`)
    },
  }
  expect(await outcomeOf(model, [0, [1, 'batch'], 2, 3, 4, 5])).toBe('valid')
  expect(await outcomeOf(model, [0, [1, 'batch'], [1, 'batch'], 2, 3, 4, 5])).toBe('wrong-state')
  expect(await outcomeOf(model, [0, [1, 'drop'], 2, 3, 4, 5])).toBe('wrong-state')
})
