/** The service that the tests of input variants use. */
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import type { FedTopicDefinition } from '../../../../src/service/definition/feeds/definition.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'

const file = './samples.jsonl'

export const ORDERS = {
  name: 'orders',
  samples: { file, ids: ['key', 'value.orderId', 'value.sku'], amounts: ['value.quantity'] },
  seed: id => ({ stock: { sku: `LAMP-${id}`, available: 1000 } }),
} satisfies FedTopicDefinition
export const PAYMENTS = { name: 'payments', samples: { file, ids: ['key', 'value.paymentId', 'value.orderId'] } }
export const TRANSFERS = { name: 'transfers', samples: { file, ids: ['key', 'value.transferId', 'value.accountId'] } }

const tablesOf = (feed: string): string[] => (feed === 'orders' ? ['orders', 'stock'] : ['payments'])

export const stockroom = ({ env, feeds = [ORDERS], ...options }: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'stockroom',
    entry: '../../programs/stockroom.cjs',
    env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}', TOPICS: feeds.map(({ name }) => name).join(), ...env },
    feeds,
    records: [20, 20],
    postgres: {
      migrations: `CREATE TABLE stock (sku text PRIMARY KEY, available int);
        CREATE TABLE orders (id text PRIMARY KEY, is_reserved boolean);
        CREATE TABLE payments (id text PRIMARY KEY, order_id text);
        CREATE TABLE shipments (id text PRIMARY KEY);
        CREATE TABLE reviews (id text PRIMARY KEY)`,
    },
    sinks: Object.fromEntries(feeds.flatMap(({ name }) => tablesOf(name)).map(table => [`table ${table}`, {}])),
    ...options,
  })
