/** Generates small model services from parts, and runs of them with or without one loss, repeat or stale write. */
import fc from 'fast-check'
import { type Delivery, type Handler, idOf, type Model, upTo } from './model-service.ts'
import { World } from './model-world.ts'
import type { ModelTrial } from './whole-verdict.ts'

const PARTS = ['insert', 'upsert', 'sum', 'call', 'batch', 'outbox'] as const
type Part = (typeof PARTS)[number]

const SINKS: Readonly<Record<Part, readonly string[]>> = {
  insert: ['table payments'],
  upsert: ['table accounts'],
  sum: ['table totals'],
  call: ['host bank.test'],
  batch: ['topic batches'],
  outbox: ['table outbox', 'topic events'],
}

const sometimes = <T>(value: fc.Arbitrary<T>) => fc.oneof(fc.constant(undefined), fc.constant(undefined), value)
/** Generates a number with which `pick` selects an item from a list of any length. */
const choice = fc.noBias(fc.nat(59))

/** Each case describes a service, its input, and the damage that its faulty version does. */
export const CASES = fc.record({
  parts: fc.shuffledSubarray([...PARTS], { minLength: 1, maxLength: 3 }),
  /** All but `given` are input variants. The last two have entities, whose steps have ids of their own or none. */
  input: fc.constantFrom('given', 'varied', 'named', 'unnamed'),
  /** There are two partitions, so the steps of three entities race. */
  entities: fc.constantFrom(2, 3),
  /** The baseline has the records below 12. */
  first: fc.constantFrom(0, 10),
  /** The partition of each delivery after the first. */
  partitions: fc.array(fc.nat(1), { minLength: 3, maxLength: 7 }),
  /** Some records skip the second part, or the service ignores or rejects a value that only a variant has. */
  filter: sometimes(fc.constantFrom('part', 'ignores', 'rejects')),
  batchSize: fc.integer({ min: 1, max: 3 }),
  isRelayLate: fc.boolean(),
  deadLetter: sometimes(choice),
  /** The record that the fault hits. A correct service tries it again. */
  target: choice,
  /** What a faulty service does instead, in one of its parts or in all. */
  damage: fc.record({ kind: fc.constantFrom('loss', 'repeat', 'stale'), part: fc.option(choice, { freq: 2 }) }),
  alert: sometimes(fc.constantFrom('undeclared', 'bookkeeping')),
  logs: fc.boolean(),
  duplicate: sometimes(fc.record({ of: choice, allowedBy: fc.constantFrom('sink', 'delivery', 'service') })),
  /** A bug of the client repeats the first record, in a sink of its own or in all sinks. */
  knownBug: sometimes(fc.constantFrom('one sink', 'all sinks')),
})

export type Case = typeof CASES extends fc.Arbitrary<infer T> ? T : never

const RARE_RECORD = 13
const pick = <T>(all: readonly T[], at: number): T => all[at % all.length]!

/** As in the mixed input, some records belong to no entity. The first record of a trial is one of them. */
const entityOf = ({ input, entities }: Case, n: number): number | undefined =>
  (input === 'named' || input === 'unnamed') && n % 10 > 0 ? 8_000_000 + (n % entities) : undefined

const eventOf = (given: Case, n: number) => ({
  ...(given.input !== 'unnamed' && { event: idOf(n) }),
  account: `a-${entityOf(given, n) ?? idOf(n)}`,
  amount: 100 + ((37 * n) % 101),
})

const partsFor = (given: Case, n: number): readonly Part[] =>
  given.filter === 'part' && eventOf(given, n).amount > 160 ? given.parts.toSpliced(1, 1) : given.parts

function write(given: Case, part: Part, n: number, world: World): void {
  const event = eventOf(given, n)
  if (part === 'insert') world.put('payments', event)
  else if (part === 'upsert') world.put('accounts', { key: event.account, ...event })
  else if (part === 'sum') world.add('totals', event.account, event.amount)
  else if (part === 'call') world.call('http://bank.test/charges', event)
  else if (part === 'outbox') world.put('outbox', event)
  else world.memory.push(n)
}

function flush(given: Case, world: World): void {
  const items = world.memory.splice(0).map(n => eventOf(given, n))
  if (items.length > 0) world.send('batches', { items })
}

function relay(world: World): void {
  for (const { sink, row } of world.rows) if (sink === 'table outbox') world.send('events', row)
  world.expire('outbox', () => true)
}

/**
 * Builds the service's handler. The fault of a delivery is a list of words, such as `error loss`, that it reacts to.
 */
function handlerOf(given: Case): Handler {
  const { parts, filter, damage, duplicate, knownBug } = given
  return ({ n, fault = '' }, world) => {
    const has = (word: string): boolean => fault.split(' ').includes(word)
    const event = eventOf(given, n)
    if (given.input !== 'given' && n === RARE_RECORD && (filter === 'ignores' || filter === 'rejects'))
      return filter === 'rejects' ? world.logError('invalid amount') : undefined
    if (has('dead')) return world.send('dlq', event)
    if (has('error') && given.logs) world.logError(`could not handle ${JSON.stringify(event)}`)
    if (has('error') && given.alert) world.send('alerts', event)
    for (const part of partsFor(given, n)) {
      const isHit = damage.part === null || part === pick(parts, damage.part)
      if (has('stale')) {
        if (part === 'upsert') write(given, part, n, world)
        if (part === 'sum' && isHit) world.put('totals', { key: event.account, total: event.amount })
      } else if (has('aborted') ? knownBug === 'all sinks' : has('repeat') ? isHit : !(has('loss') && isHit))
        write(given, part, n, world)
    }
    if (!has('stale') && !has('repeat') && !(has('loss') && damage.part === null)) {
      if (knownBug) world.put('receipts', event)
      if (duplicate && !has('aborted')) world.send('notices', event)
      if (has('duplicate')) world.send('notices', event)
    }
    if (!has('batch')) flush(given, world)
    if (!has('late')) relay(world)
  }
}

const allowsRepeats = ({ duplicate }: Case): boolean => duplicate?.allowedBy === 'service'

/**
 * Whether the client's bug has raised a total, which `allowed` does not accept. The trial then fails, because no
 * `handled-twice` is left to attribute to that bug.
 */
export const hasWrongTotal = (given: Case): boolean =>
  given.knownBug === 'all sinks' && allowsRepeats(given) && partsFor(given, given.first).includes('sum')

function modelOf(given: Case): Model {
  const { input, duplicate, alert } = given
  const skipped = given.filter === 'part' ? given.parts[1] : undefined
  const sinks: Model['sinks'] = {
    ...Object.fromEntries((skipped ? SINKS[skipped] : []).map(sink => [sink, { optional: true }])),
    'topic dlq': { role: 'dead-letter' },
    ...(alert === 'bookkeeping' && { 'topic alerts': { role: 'bookkeeping' } }),
    ...(duplicate?.allowedBy === 'sink' && { 'topic notices': { allowed: ['handled-twice'] } }),
    ...(duplicate?.allowedBy === 'delivery' && { 'topic notices': { delivery: 'at-least-once' } }),
  }
  return {
    feeds: [
      { name: 'orders', vary: true, value: id => JSON.stringify({ event: id, account: `a-${id}`, amount: 100 }) },
    ],
    sinks,
    ...(allowsRepeats(given) && { allowed: ['handled-twice'] }),
    handle: handlerOf(given),
    end(world, hasWaitedLong) {
      flush(given, world)
      if (hasWaitedLong) relay(world)
    },
    value: n => JSON.stringify(eventOf(given, n)),
    origin(n) {
      const entity = entityOf(given, n)
      if (entity === undefined) return input !== 'given' && { isVaried: true }
      return { isVaried: true, entity, ...(input === 'unnamed' && { isUnnamed: true }) }
    },
  }
}

type Deliveries = readonly Exclude<Delivery, number>[]

function deliveriesOf(given: Case, isFaulty: boolean): Deliveries {
  const { first, partitions, deadLetter, duplicate, damage } = given
  const latest = [first, first - 1]
  const later = partitions.map(partition => (latest[partition]! += 2))
  const all = [first, ...later]
  const target = pick(given.knownBug ? later : all, given.target)
  const others = later.filter(n => n !== target)
  const deliveries = all.flatMap((n, at): Deliveries => {
    const words = {
      error: n === target,
      loss: n === target && isFaulty && damage.kind === 'loss',
      dead: deadLetter !== undefined && n === pick(others, deadLetter),
      duplicate: duplicate !== undefined && n === pick(all, duplicate.of),
      batch: (at + 1) % given.batchSize > 0,
      late: given.isRelayLate && n === all.at(-1),
    }
    const fault = Object.entries(words).flatMap(([word, isOn]) => (isOn ? word : []))
    return [...(n === first && given.knownBug ? [[n, 'aborted'] as const] : []), [n, fault.join(' ')]]
  })
  return isFaulty && damage.kind !== 'loss' ? [...deliveries, [target, damage.kind]] : deliveries
}

export const trialOf = (given: Case, isFaulty: boolean): ModelTrial => ({
  model: modelOf(given),
  deliveries: deliveriesOf(given, isFaulty),
  variant: given.input === 'given' ? undefined : 'shared:value.account',
  aborted: given.knownBug && given.first,
})

/** Whether the service rejects a record of this run even without faults. */
export const isRejected = (given: Case): boolean =>
  given.filter === 'rejects' && given.input !== 'given' && deliveriesOf(given, false).some(([n]) => n === RARE_RECORD)

/** Returns all rows, records and calls, with each item of a batch by itself. It uses no code of the verdict. */
function resultOf(given: Case, deliveries: Deliveries): readonly string[] {
  const { handle, end } = modelOf(given)
  const world = new World(0)
  for (const [n, fault] of deliveries) handle({ n, id: idOf(n), fault }, world)
  end!(world, true)
  const all = [...world.rows, ...world.sent].flatMap(({ sink, text }) =>
    sink === 'topic batches' ? text.match(/\{[^{}]*\}/g)! : `${sink} ${text}`,
  )
  return allowsRepeats(given) ? [...new Set(all)] : all
}

/** Whether the faulty run has a result that no correct run has. Either partition may be the last to write a row. */
export function changesResult(given: Case): boolean {
  const correct = deliveriesOf(given, false)
  const permitted = upTo(2).map(last =>
    resultOf(
      given,
      correct.toSorted(([a], [b]) => Number(a % 2 === last) - Number(b % 2 === last)),
    ),
  )
  const actual = resultOf(given, deliveriesOf(given, true))
  return actual.length !== permitted[0]!.length || actual.some(row => !permitted.flat().includes(row))
}
