/** The services of `npm run bench:gate`. The first lines of each program say what it does, and name its mistake. */
import { FAULTY_SERVICES } from '../detect/faulty-services.ts'
import { PROGRAMS as OF_STATE } from '../../test/e2e/state/programs.ts'
import { type Described, type Lines, twins } from './program.ts'

const TESTS = '../../test/service/programs'
const LOST = ['never-handled']
const ORDERS = [{ name: 'orders' }]

const tables = (...all: string[]) => ({ migrations: all.map(table => `CREATE TABLE ${table}`).join('; ') })

const COPIED_TICKETS: Lines = { sinks: { 'topic tickets': { delivery: 'at-least-once' } } }
const ERASED: Lines = { sinks: { 'table addresses': {}, 'table users': {} } }

/** Takes only the input of a service of the check `state`, and none of its other lines. */
function ofState(service: string): Lines {
  const { feeds, writes = [] } = OF_STATE.find(program => program.service === service)!.definition
  const path = `../../test/e2e/state/services/${service}`
  return { entry: `${path}.js`, feeds: feeds!, writes, postgres: { migrations: `${path}.sql` } }
}

const faultyOfState = (name: string): Described => ({
  name,
  definition: ofState(name),
  expected: FAULTY_SERVICES.find(service => service.name === name)!.expected,
})

const correctOfState = (name: string, service: string): Described => ({
  name,
  definition: { ...ofState(service), args: ['--correct'] },
})

const WITH_POSTGRES: readonly Described[] = [
  correctOfState('ledger', 'balance-beside-ledger'),
  faultyOfState('balance-beside-ledger'),
  correctOfState('derived-key', 'hashed-id'),
  faultyOfState('hashed-id'),
  { ...correctOfState('erasure', 'half-deleted'), printed: ERASED },
  { ...faultyOfState('half-deleted'), printed: ERASED },
  correctOfState('stored-offsets', 'window-in-memory'),
  { name: 'window-in-memory', definition: ofState('window-in-memory'), expected: [...LOST, 'wrong-state'] },
  faultyOfState('fallback-value'),
  faultyOfState('lost-update'),
  faultyOfState('retry-topic'),
  faultyOfState('stays-pending'),
  ...twins(
    {
      name: 'buffer',
      definition: {
        entry: `${TESTS}/buffered-commit.cjs`,
        feeds: [{ name: 'samples' }],
        postgres: tables('samples (id int PRIMARY KEY)'),
      },
    },
    { name: 'buffered-commit', env: { MISTAKE: 'commits-first' }, expected: LOST },
  ),
  ...twins(
    {
      name: 'polled-outbox',
      definition: {
        entry: `${TESTS}/tickets.cjs`,
        env: { MODE: 'outbox' },
        requests: [{ path: '/tickets', port: 8080, body: id => ({ ticketId: id, seat: 7 }) }],
        writes: [{ name: 'tickets' }],
        postgres: tables('tickets (id int, sent boolean)'),
      },
      printed: COPIED_TICKETS,
    },
    { name: 'dual-write', env: { MODE: 'dual' }, expected: [...LOST, 'limit-exceeded'] },
  ),
  {
    name: 'billing-commits-first',
    definition: {
      entry: '../../examples/billing/src/main.ts',
      feeds: [{ name: 'orders', value: id => ({ orderId: id, customer: 'customer', cents: 12 - (id % 7) }) }],
      postgres: { migrations: '../../examples/billing/migrations/001-bills.sql' },
    },
    expected: LOST,
  },
  {
    name: 'receipts',
    definition: {
      entry: './programs/receipts.mjs',
      feeds: [{ name: 'payments' }],
      postgres: tables('payments (id int PRIMARY KEY)'),
    },
    printed: { sinks: { 'POST http://mail.example/send': {}, 'table payments': {} } },
    expected: LOST,
  },
  {
    name: 'addresses',
    definition: {
      entry: './programs/addresses.mjs',
      feeds: [
        {
          name: 'moves',
          key: id => `c${id % 4}`,
          value: id => ({ id, customer: `c${id % 4}`, street: `Street ${id}` }),
        },
      ],
      postgres: tables('addresses (customer text PRIMARY KEY, street text, move int)'),
    },
    expected: ['wrong-state', 'out-of-order'],
  },
  {
    name: 'bills',
    definition: {
      entry: './programs/bills.mjs',
      feeds: ORDERS,
      postgres: tables(
        'bills (id serial PRIMARY KEY, order_id int UNIQUE, source text, took_ms int, ' +
          'created_at timestamptz DEFAULT now(), updated_at timestamptz)',
      ),
    },
    printed: { sinks: { 'table bills': {} } },
  },
]

const WITHOUT_POSTGRES: readonly Described[] = [
  ...twins(
    {
      name: 'relay',
      definition: { entry: `${TESTS}/relay.cjs`, env: { ACKS: '-1' }, feeds: ORDERS, writes: [{ name: 'shipments' }] },
      printed: { sinks: { 'topic shipments': { delivery: 'at-least-once' } } },
    },
    { name: 'relay-acks-1', env: { ACKS: '1' }, expected: LOST },
  ),
  ...twins(
    {
      name: 'gateway',
      definition: {
        entry: `${TESTS}/tickets.cjs`,
        env: { MODE: 'awaited' },
        requests: [{ path: '/tickets', port: 8080, body: id => ({ ticketId: id, seat: 7 }) }],
        writes: [{ name: 'tickets' }],
      },
      printed: COPIED_TICKETS,
    },
    { name: 'early-response', env: { MODE: 'hasty' }, expected: LOST },
  ),
  ...twins(
    {
      name: 'retrier',
      definition: {
        entry: `${TESTS}/retrier.cjs`,
        feeds: [{ name: 'orders', value: id => ({ id }) }],
        writes: [{ name: 'retry' }, { name: 'dead' }],
      },
      printed: {
        sinks: {
          'PUT http://shop.test/orders/{id}': {},
          'topic retry': { role: 'bookkeeping' },
          'topic dead': { role: 'dead-letter' },
        },
      },
    },
    { name: 'unawaited-retry', env: { MISTAKE: 'unawaited retry' }, expected: LOST },
  ),
  {
    name: 'mailer',
    definition: { entry: `${TESTS}/mailer.cjs`, env: { MAIL_URL: 'http://mail.example' }, feeds: ORDERS },
    printed: { sinks: { 'POST http://mail.example/send': {} } },
  },
  {
    name: 'sqlite',
    definition: { entry: `${TESTS}/keeper.cjs`, env: { STORE: 'sqlite' }, feeds: ORDERS },
    printed: { instances: 1, sinks: { 'table orders in orders.db': {} } },
  },
  { name: 'uploader', definition: { entry: './programs/uploader.mjs', feeds: ORDERS } },
  {
    name: 'changelog',
    definition: {
      entry: './programs/changelog.mjs',
      feeds: [
        {
          name: 'readings',
          samples: { file: './programs/changelog.jsonl', ids: ['value.readingId', 'key'], only: [1, 2] },
        },
      ],
      entities: [{ name: 'readings', steps: [1, 2].map(sample => ({ topic: 'readings', sample })) }],
      writes: [{ name: 'usage-changelog' }],
    },
    printed: { sinks: { 'topic usage-changelog': { delivery: 'at-least-once' } } },
  },
  {
    name: 'offset-in-id',
    definition: {
      entry: './programs/offset-in-id.mjs',
      feeds: [
        { name: 'signups', samples: { file: './programs/offset-in-id.jsonl', ids: ['value.userId', 'key'] } },
        {
          name: 'purchases',
          samples: {
            file: './programs/offset-in-id.jsonl',
            ids: ['value.purchaseId', 'key'],
            amounts: ['value.cents'],
          },
        },
      ],
    },
    // `trial init` writes the sink, and offers `allowed`.
    printed: { sinks: { 'host warehouse.example.com': {} }, allowed: ['handled-twice'] },
  },
]

export const SERVICES = [...WITH_POSTGRES, ...WITHOUT_POSTGRES]
