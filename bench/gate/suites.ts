/** The property suites of `npm run bench:gate`. */
import * as fc from 'fast-check'
import { fenceThenRestore, leaderWorkload, restoreThenFence } from '../../examples/fenced-leader/leader.ts'
import { careless, ordersToDatabase } from '../../examples/trial.config.ts'
import { type Lines, type Program, twins } from './program.ts'

const TESTS = '../../test/service/programs'
const LEADER = '../../examples/fenced-leader/leader.ts'
const ORDERS = '../../examples/trial.config.ts'

const operation = (f: string, value?: number) => fc.constant(value === undefined ? { f } : { f, value })

const registers = (prefix: string): NonNullable<Lines['api']> => ({
  model: 'register',
  consistency: 'linearizable',
  operations: {
    write: { argument: fc.nat(), request: ({ key, value }) => ({ method: 'PUT', path: prefix + key, body: value }) },
    read: { request: ({ key }) => ({ path: prefix + key }) },
  },
})

export const SUITES: readonly Program[] = [
  { name: ordersToDatabase.name, workload: ordersToDatabase, file: ORDERS },
  { name: careless.name, workload: careless, file: ORDERS, expected: ['lost-order'] },
  { name: 'fences-first', workload: leaderWorkload('fences-first', fenceThenRestore), file: LEADER },
  {
    name: 'restores-first',
    workload: leaderWorkload('restores-first', restoreThenFence),
    file: LEADER,
    expected: ['nonlinearizable'],
  },
  ...twins(
    {
      name: 'tags',
      definition: {
        entry: './programs/tags.mjs',
        env: { ACKS: '-1' },
        writes: [{ name: 'tags', partitions: 1 }],
        generator: id => fc.oneof(operation('add', id), operation('read')),
        finalOperations: [{ f: 'read' }],
        checkers: ['set'],
      },
    },
    { name: 'tags-acks-1', env: { ACKS: '1' }, expected: ['lost-element'] },
  ),
  ...twins(
    {
      name: 'fenced-lease',
      definition: {
        entry: `${TESTS}/lease.ts`,
        env: { FENCING: '1' },
        writes: [{ name: 'leases', partitions: 1 }],
        api: {
          model: 'unique-ids',
          consistency: 'linearizable',
          operations: { generate: { request: () => ({ method: 'POST', path: '/ids' }) } },
        },
      },
    },
    { name: 'lease-by-clock', env: {}, expected: ['nonlinearizable'] },
  ),
  {
    name: 'read-barrier',
    definition: {
      entry: `${TESTS}/key-value.ts`,
      env: { BARRIER: '1' },
      writes: [{ name: 'changes', partitions: 1 }],
      api: registers('/registers/'),
    },
  },
  {
    name: 'settings',
    definition: {
      entry: '../../examples/settings/main.ts',
      writes: [{ name: 'settings', partitions: 1 }],
      api: registers('/'),
    },
    expected: ['nonlinearizable'],
  },
  {
    name: 'wallet',
    definition: {
      entry: '../../examples/wallet/client.ts',
      writes: [{ name: 'deposits', partitions: 1 }],
      generator: fc.oneof(
        operation('read'),
        fc.integer({ min: 1, max: 100 }).map(value => ({ f: 'add', value })),
      ),
      finalOperations: [{ f: 'read' }],
      checkers: [{ name: 'linearizable', model: 'counter' }],
    },
    expected: ['nonlinearizable'],
  },
  {
    name: 'invoices',
    definition: {
      entry: './programs/invoices.mjs',
      postgres: { migrations: 'CREATE TABLE invoices (n int)' },
      generator: operation('generate'),
      checkers: ['unique-ids'],
    },
    expected: ['duplicate-id'],
  },
  {
    name: 'jobs',
    definition: {
      entry: './programs/jobs.mjs',
      writes: [{ name: 'jobs' }],
      generator: id => fc.oneof(operation('enqueue', id), operation('dequeue')),
      finalOperations: [{ f: 'drain' }],
      checkers: [{ name: 'total-queue', duplicates: true }],
    },
    expected: ['lost-message'],
  },
]
