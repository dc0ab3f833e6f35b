/**
 * Builds the model of a service that keeps the subscription plans of customers, with the traits of traits.ts, and a run
 * in which one fault hits one of its steps. A plan here is such a subscription, not the plan of a trial.
 */
import fc from 'fast-check'
import { type Delivery, idOf, type Model, requestOf, runModel, upTo } from './model-service.ts'
import type { World } from './model-world.ts'
import { hasOutbox, mayRepeatOutput, type Mistake, type Service } from './traits.ts'

const FAULTS = ['kill before COMMIT', 'kill after send', 'database error', 'call error', 'send error', 'race'] as const
type Fault = (typeof FAULTS)[number]

/** The fault that shows each mistake. */
export const TRIGGERS: Readonly<Record<Mistake, Fault>> = {
  'no-guard': 'kill after send',
  'guard-outside': 'kill before COMMIT',
  'guard-in-cache': 'kill before COMMIT',
  'lost-update': 'race',
  'swallowed-error': 'database error',
  'send-not-awaited': 'send error',
  'offset-outside-transaction': 'kill after send',
  'random-key': 'kill before COMMIT',
  'status-ignored': 'call error',
  'early-response': 'kill before COMMIT',
}

/** The input repeats after this many steps. */
const PERIOD = 12
/** The first steps of a period belong to two plans, one in each partition. Each has a type and a version. */
const LIFECYCLES = [
  ['created', 1],
  ['created', 1],
  ['viewed', 1],
  ['changed', 2],
  ['changed', 2],
  ['viewed', 1],
  ['cancelled', 3],
] as const
const INVALID_STEP = 7
export const SECOND_INPUT_STEPS = [8, 11]

export const RUNS = fc.record({
  /** The baseline has the steps of the first period. */
  first: fc.constantFrom(0, PERIOD),
  /** By how many steps the second partition is behind. */
  lag: fc.constantFrom(0, -4, 4),
  fault: fc.constantFrom(...FAULTS),
  target: fc.constantFrom(...upTo(PERIOD)),
  /** After how many deliveries the relay and the timer run again. */
  period: fc.constantFrom(1, 2, 3, 5),
})

export type Run = typeof RUNS extends fc.Arbitrary<infer T> ? T : never

function eventOf({ input, ignores, deadLetters, eventId }: Service, n: number) {
  const at = n % PERIOD
  const step = LIFECYCLES[at]
  const exists = step?.[0] === 'viewed' ? ignores === 'one-type' : input === 'lifecycle'
  const [type, version] = step && exists ? step : ['created', 1]
  const entity = step && exists && input === 'lifecycle' ? 8_050_000 + n - at + (n % 2) : undefined
  const event = {
    ...(eventId === 'present' && { eventId: idOf(n) }),
    type: at === INVALID_STEP && deadLetters === 'invalid' ? 'migrated' : type,
    planId: `plan_${entity ?? idOf(n)}`,
    version,
    cents: type === 'viewed' || type === 'cancelled' ? 0 : 100 + ((37 * n) % 101),
  }
  return { event, entity }
}

const sourceOf = ({ secondInput }: Service, n: number): string =>
  secondInput === 'none' || !SECOND_INPUT_STEPS.includes(n % PERIOD)
    ? 'plan-events'
    : { topic: 'partner-events', requests: 'POST /' }[secondInput]

const isRequest = (service: Service, n: number): boolean => sourceOf(service, n) === 'POST /'

/** Implements the service for one run. Its fields are state that no sink shows. */
class Plans {
  private readonly service: Service
  private readonly world: World
  /** Redis holds no result, so a cache matters only if it replaces the guard. */
  private readonly cache = new Set<number>()
  private readonly published = new Set<number>()
  private readonly unsent: { readonly key: number; readonly n: number; readonly fault: string | undefined }[] = []
  private serial: number

  constructor(service: Service, world: World) {
    this.service = service
    this.world = world
    this.serial = world.random() % 500
  }

  handle(n: number, fault: string | undefined): void {
    const { service, world } = this
    const { mistake, output } = service
    const { event } = eventOf(service, n)
    if (event.type === 'viewed') return
    if (event.type === 'migrated') return world.send('dlq', event)
    if (
      service.http === 'effect' &&
      event.type === 'created' &&
      !(fault === 'call error' && mistake === 'status-ignored')
    ) {
      const key = mistake === 'random-key' ? String(world.random()) : event.planId
      world.call('http://pay.test/charges', { planId: event.planId, cents: event.cents }, { 'idempotency-key': key })
    }
    if (fault === 'kill before COMMIT') {
      if (mistake === 'guard-outside' || mistake === 'guard-in-cache') this.isNew(n)
      return
    }
    const hasFailed = fault === 'database error'
    if (hasFailed) world.logError('connection lost')
    if (!hasFailed || mistake !== 'swallowed-error') {
      if (hasFailed && service.deadLetters === 'failed' && !isRequest(service, n)) return world.send('dlq', event)
      this.inTransaction(() => this.apply(n, fault))
    }
    if (output === 'direct' || (output === 'transaction' && !this.published.has(n))) this.send(n, fault)
    if (mistake !== 'offset-outside-transaction') this.published.add(n)
  }

  /** Runs the relay and the timer. */
  tick(): void {
    const { service, world } = this
    for (const { key, n, fault } of this.unsent.splice(0)) {
      if (fault === 'kill after send') this.send(n, fault)
      this.send(n, fault)
      if (service.output === 'outbox-deleted') world.expire('outbox', row => row['key'] === key)
      else {
        world.put('outbox', { ...world.get('outbox', key), sent: 1 })
        world.writes.pop()
      }
      // The statement names the row only by its generated key.
      world.wrote('table outbox', key)
    }
    const plans = world.rows.filter(({ sink }) => sink === 'table plans').length
    if (service.timer === 'heartbeat') world.put('workers', { key: 'plans', seen: world.random() })
    if (service.timer === 'snapshot') world.put('dashboard', { key: 'plans', plans })
  }

  /** The writes of a transaction share their ids. */
  private inTransaction(work: () => void): void {
    const { writes } = this.world
    const from = writes.length
    work()
    const transactionIds = new Set(writes.slice(from).flatMap(({ ids }) => [...ids]))
    writes.push(...writes.splice(from).map(write => ({ ...write, transactionIds })))
  }

  private isNew(n: number): boolean {
    const { service, world } = this
    const { eventId, planId, version } = eventOf(service, n).event
    if (service.mistake === 'no-guard' || (service.guard === 'offsets' && isRequest(service, n))) return true
    if (service.mistake === 'guard-in-cache') return this.cache.size < this.cache.add(n).size
    if (service.guard === 'version') return Number(world.get('plans', planId)?.['version'] ?? 0) < version
    if (service.guard === 'inbox') return world.claim('inbox', eventId ?? `${planId}/${version}`)
    const key = `${sourceOf(service, n)}-${n % 2}`
    const offset = n >> 1
    if (Number(world.get('positions', key)?.['offset'] ?? -1) >= offset) return false
    world.put('positions', { key, offset })
    return true
  }

  private apply(n: number, fault: string | undefined): void {
    const { service, world } = this
    const { total, history, cancel, mistake } = service
    const { type, planId, version, cents } = eventOf(service, n).event
    if (!this.isNew(n)) return
    const { pk = ++this.serial, cents: old = 0 } = world.get('plans', planId) ?? {}
    const change = cents - Number(old)
    world.put('plans', { key: planId, pk, cents, status: type, version })
    if (type === 'cancelled' && cancel === 'delete') world.expire('plans', ({ key }) => key === planId)
    const name = total === 'global' ? 'all' : `customer-${n % 3}`
    if (total !== 'none') world.add('revenue', name, fault === 'race' && mistake === 'lost-update' ? 0 : change)
    if (history !== 'none') world.put('ledger', { key: ++this.serial, plan: history === 'by-id' ? planId : pk, change })
    if (!hasOutbox(service)) return
    world.put('outbox', { key: ++this.serial, ...this.changeOf(n), sent: 0 })
    this.unsent.push({ key: this.serial, n, fault })
  }

  private changeOf(n: number) {
    const { planId, type, version } = eventOf(this.service, n).event
    return { ...(this.service.outputId === 'event' && { eventId: idOf(n) }), planId, type, version }
  }

  private send(n: number, fault: string | undefined): void {
    if (fault === 'send error' && this.service.mistake === 'send-not-awaited') return
    this.world.send('plan-changes', this.changeOf(n), this.changeOf(n).planId)
  }
}

function modelOf(service: Service, { period }: Run): Model {
  const running = new WeakMap<World, Plans>()
  const isUnnamed = (n: number): boolean => service.eventId === 'absent' && eventOf(service, n).entity !== undefined
  return {
    feeds: [
      { name: 'plan-events', filtered: ({ value }) => ['viewed', 'migrated'].includes(value.type) },
      { name: 'partner-events' },
    ],
    // A request that is cut off keeps what it has written outside its transaction.
    limits: { partialRequests: Infinity },
    sinks: {
      'topic dlq': { role: 'dead-letter' },
      ...(mayRepeatOutput(service) && { 'topic plan-changes': { delivery: 'at-least-once' } }),
    },
    numbered: ['table ledger', 'table outbox'],
    source: n => sourceOf(service, n),
    hasRequests: n => isRequest(service, n),
    value: n => JSON.stringify(eventOf(service, n).event),
    origin(n) {
      const { entity } = eventOf(service, n)
      const earlier = upTo(n).findLast(other => eventOf(service, other).entity === entity)
      if (entity === undefined) return false
      return {
        entity,
        sample: n % PERIOD,
        ...(isUnnamed(n) && { isUnnamed: true }),
        ...(earlier !== undefined && { follows: idOf(earlier) }),
      }
    },
    start: world => void running.set(world, new Plans(service, world)),
    handle: ({ n, fault }, world) => running.get(world)!.handle(n, fault),
    timer: (world, count) => (count % period === 0 ? running.get(world)!.tick() : undefined),
    end: world => running.get(world)!.tick(),
  }
}

function deliveriesOf(service: Service, { first, lag, fault, target }: Run): readonly Delivery[] {
  // The handler decides how many records of one partition are handled in a row.
  const span = 2 * { partitions: 1, message: 2, batch: 3 }[service.handler]
  const turnOf = (at: number): number => at - (at % span) + (at % 2) * (lag + 1)
  const order = upTo(PERIOD).sort((a, b) => turnOf(a) - turnOf(b))
  return order.flatMap((at): readonly Delivery[] => {
    const n = first + at
    if (at !== target) return [n]
    return fault.startsWith('kill') && !isRequest(service, n) ? [[n, fault], n] : [[n, fault]]
  })
}

export function planTrial(service: Service, run: Run) {
  // A request is not sent again, and only a service that responds too early has acknowledged it.
  const isCutOff = (n: number): boolean =>
    n === run.first + run.target && isRequest(service, n) && run.fault === 'kill before COMMIT'
  const step: Model['step'] = n => isCutOff(n) && service.mistake !== 'early-response' && requestOf(n, undefined)
  return { model: { ...modelOf(service, run), step }, deliveries: deliveriesOf(service, run) }
}

/** Lists what users see after a run, without generated keys and accepted repeats. It uses no code of the verdict. */
function resultsOf(service: Service, run: Run): string {
  const { model, deliveries } = planTrial(service, run)
  const { state, steps } = runModel(model, deliveries).trial
  const results = state.flatMap(({ sink, text, row, idempotencyKey }, at) => {
    const isRepeat = state.slice(0, at).some(one => one.text === text && one.idempotencyKey === idempotencyKey)
    if (row === undefined) return isRepeat && (idempotencyKey || mayRepeatOutput(service)) ? [] : sink
    // A service without its guard lacks these tables in every run.
    if (['table inbox', 'table positions'].includes(sink)) return []
    return [sink, row['cents'], row['status'], row['total'], row['change']].join()
  })
  return [...results.sort(), steps.filter(({ isAcknowledged }) => isAcknowledged).length].join('\n')
}

/** Whether the mistake changes a result in this run. A later step may overwrite its harm, or the fault may miss it. */
export const doesHarm = (service: Service, run: Run): boolean =>
  service.mistake !== undefined && resultsOf(service, run) !== resultsOf({ ...service, mistake: undefined }, run)
