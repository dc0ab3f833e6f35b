/** The services of the check `state`, each with its input. Its code and tables are in `services`, under its name. */
import type { ServiceOptions } from 'kafka-trial'

/** With this variable set, every service has `sinks: {}`. */
export const EMPTY_SINKS = 'STATE_EMPTY_SINKS'

type Definition = Pick<ServiceOptions, 'feeds' | 'writes' | 'env' | 'sinks' | 'redis' | 'allowed'>

/** The definitions with `env` were written by `trial init`. Most others share entities or mix kinds of event. */
const env = { DATABASE_URL: '{postgres}', KAFKA_BROKERS: '{kafka}' }

/** Each has a mistake, unless it is started with `--correct`. */
const WITH_MISTAKE: Readonly<Record<string, Definition>> = {
  'audit-repeats': {
    env,
    feeds: [{ name: 'payouts', value: id => ({ cents: 12, payoutId: `payout-${id}` }) }],
    sinks: { 'table delivery_log': { allowed: ['handled-twice'] } },
  },
  'balance-beside-ledger': {
    env,
    feeds: [{ name: 'deposits', value: id => ({ depositId: `deposit-${id}`, account: `account-${id}`, cents: 12 }) }],
  },
  'fallback-value': {
    env,
    feeds: [{ name: 'sales', value: id => ({ country: 'DE', amount: 12, saleId: `sale-${id}` }) }],
  },
  'half-deleted': {
    env,
    feeds: [
      {
        name: 'erasures',
        value: id => ({ userId: `user-${id}` }),
        seed: id => ({ users: { id: `user-${id}` }, addresses: { user_id: `user-${id}` } }),
      },
    ],
    sinks: { 'table addresses': {}, 'table users': {} },
  },
  'hashed-id': {
    env,
    feeds: [
      { name: 'visits', value: id => ({ id: `id-${id}`, visitId: `visit-${id}`, email: `user${id}@example.com` }) },
    ],
  },
  'lifecycle-reset': {
    feeds: [
      {
        name: 'order-events',
        key: id => `o${Math.floor(id / 3) % 1000}`,
        value: (id, key) => ({ eventId: `event-${id}`, orderId: key, type: ['created', 'paid', 'cancelled'][id % 3] }),
      },
    ],
    // A creation is no transition, and a transition may come before its order exists.
    sinks: { 'table orders': { optional: true }, 'table transitions': { optional: true } },
  },
  'lost-update': {
    feeds: [
      {
        name: 'donations',
        value: id => ({ donationId: `donation-${id}`, campaign: `c${id % 2}`, cents: 1 + (id % 97) }),
      },
    ],
  },
  'one-kind-loses': {
    feeds: [
      {
        name: 'payment-events',
        value: id => ({ id: `id-${id}`, type: ['charged', 'refunded', 'disputed'][id % 3], cents: 12 }),
      },
    ],
    sinks: { 'table refunds': {}, 'table disputes': {}, 'table charges': {} },
  },
  'retry-topic': {
    env,
    feeds: [
      { name: 'bookings', value: id => ({ bookingId: `booking-${id}`, nights: 12 }) },
      { name: 'bookings-retry', value: id => ({ bookingId: `booking-${id}`, nights: 12 }) },
    ],
    writes: [{ name: 'bookings-retry' }],
    sinks: { 'topic bookings-retry': { role: 'bookkeeping' } },
  },
  'stays-pending': { env, feeds: [{ name: 'applications', value: id => ({ applicationId: `application-${id}` }) }] },
  'stock-after-marker': {
    env,
    feeds: [
      {
        name: 'orders',
        value: id => ({ orderId: `order-${id}`, sku: `sku-${id}`, quantity: 2 }),
        seed: id => ({ stock: { sku: `sku-${id}`, on_hand: 1000 } }),
      },
    ],
    sinks: { 'table movements': {}, 'table stock': {} },
  },
  'window-in-memory': {
    feeds: [
      { name: 'views', value: id => ({ viewId: id, page: `/p${id % 3}`, viewedAt: '2026-01-01T00:00:00.000Z' }) },
    ],
  },
}

/** Their final state depends on the faults or on the order, which invites a false alarm. */
const WITHOUT_MISTAKE: Readonly<Record<string, Definition>> = {
  attempts: {
    feeds: [{ name: 'notices', value: id => ({ noticeId: `notice-${id}` }) }],
    sinks: { 'table notices': { ignore: ['attempts', 'last_error'] } },
  },
  'dead-letters': {
    feeds: [
      { name: 'readings', value: id => ({ readingId: `reading-${id}`, meter: `m${id % 3}`, units: 1 + (id % 97) }) },
    ],
    writes: [{ name: 'readings-dlq' }],
    sinks: { 'table readings': {}, 'topic readings-dlq': { role: 'dead-letter' } },
  },
  'first-come': {
    feeds: [{ name: 'seat-requests', value: id => ({ requestId: `request-${id}` }) }],
    sinks: { 'table tickets': {}, 'table waiting_list': {} },
  },
  'clock-windows': {
    feeds: [{ name: 'views', value: id => ({ viewId: `view-${id}`, page: `/p${id % 3}`, seconds: 1 + (id % 97) }) }],
  },
  'expiring-keys': {
    feeds: [{ name: 'logins', value: id => ({ loginId: `login-${id}`, user: `u${id % 5}` }) }],
    redis: true,
    sinks: { 'key session:*': {}, 'key online:*': {} },
  },
  'random-routing': {
    feeds: [{ name: 'tickets', value: id => ({ ticketId: `ticket-${id}` }) }],
    writes: [{ name: 'team-north' }, { name: 'team-south' }],
    allowed: ['handled-twice'],
    sinks: { 'topic team-north': { allowed: ['wrong-state'] }, 'topic team-south': { allowed: ['wrong-state'] } },
  },
  batching: { feeds: [{ name: 'payments', value: id => ({ paymentId: `payment-${id}`, cents: 1 + (id % 97) }) }] },
  'periodic-job': {
    feeds: [{ name: 'sales', value: id => ({ saleId: `sale-${id}`, shop: `s${id % 3}`, cents: 1 + (id % 97) }) }],
    sinks: { 'table snapshots': { allowed: ['wrong-state'] } },
  },
}

export interface Program {
  /** The name of its workload with `entry`. */
  readonly name: string
  readonly service: string
  readonly isCorrect: boolean
  readonly definition: Definition
}

export const PROGRAMS: readonly Program[] = Object.entries({ ...WITH_MISTAKE, ...WITHOUT_MISTAKE }).flatMap(
  ([service, definition]) => [
    ...(service in WITH_MISTAKE ? [{ name: service, service, isCorrect: false, definition }] : []),
    { name: `${service}-correct`, service, isCorrect: true, definition },
  ],
)
