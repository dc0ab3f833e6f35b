/**
 * The services that `npm run test:e2e -- services` tries: users' programs as they are, each with a twin that has one
 * fault more. The programs are in this folder and in `examples`.
 */

/** As JSON, like most services: `id` is unique in a trial. */
const order = (id, key) => JSON.stringify({ orderId: id, customer: key ?? 'nobody', cents: id % 10_000 })

/**
 * The example that loses orders, with one of the clients. Its twin is the program as it stands, and one moved line
 * fixes it. `own`: folders here whose files replace those of the example. `commit`: the line that commits the offset.
 */
function billing({ name, own = [], commit, leastNode }) {
  const write = `${/^ */.exec(commit)[0]}await writeBill(order)\n`
  const [faulty, fixed] = [commit + write, write + commit]
  return {
    name,
    folder: 'examples/billing',
    overlays: own.map(folder => `scripts/services/${folder}`),
    leastNode,
    fix: { file: 'src/main.ts', from: faulty, to: fixed },
    definition: {
      entry: 'src/main.ts',
      feeds: [{ name: 'orders', partitions: 2, value: order }],
      postgres: { migrations: 'migrations' },
    },
    twin: {
      fault: 'commits the offset before the write',
      file: 'src/main.ts',
      from: fixed,
      to: faulty,
      anomaly: 'never-handled',
    },
  }
}

/**
 * `folder`: below the root of this repository; the files of `overlays` are copied over it. `fix`: a change that the
 * program needs to be right; a person's first steps are tried on such programs. `definition`: what a user would write
 * for `defineService`. `twin`: the file with the fault, what the fault replaces there, and the anomaly that it causes.
 * `thresholds`: other counts than the usual ones that 100 trials must reach. `leastNode`: the version that the program
 * needs.
 */
export const SERVICES = [
  {
    name: 'copier',
    folder: 'scripts/services/copier',
    definition: {
      entry: 'copier.js',
      feeds: [{ name: 'orders', partitions: 2 }],
      writes: [{ name: 'invoices' }],
      allowed: ['handled-twice'],
    },
    twin: {
      fault: 'commits the offset before the write',
      file: 'copier.js',
      from: `  await producer.send({ topic: 'invoices', acks: -1, messages: [{ key, value }] })
  await consumer.commitOffsets(next)
`,
      to: `  await consumer.commitOffsets(next)
  await producer.send({ topic: 'invoices', acks: -1, messages: [{ key, value }] })
`,
      anomaly: 'never-handled',
    },
    thresholds: { 'service-rebalanced-in-work': 10 },
  },
  {
    name: 'exactly-once',
    folder: 'scripts/services/exactly-once',
    definition: {
      entry: 'invoices.js',
      feeds: [{ name: 'orders', partitions: 2 }],
      writes: [{ name: 'invoices' }],
    },
    twin: {
      fault: 'commits the offset after the transaction',
      file: 'invoices.js',
      from: `  await transaction.sendOffsets({ consumerGroupId: GROUP, topics: offsets })
  await transaction.commit()
`,
      to: `  await transaction.commit()
  await consumer.commitOffsets([{ topic, ...offsets[0].partitions[0] }])
`,
      anomaly: 'handled-twice',
    },
  },
  {
    name: 'nest',
    folder: 'scripts/services/nest',
    definition: {
      entry: 'main.ts',
      feeds: [{ name: 'orders', partitions: 2 }],
      writes: [{ name: 'confirmations' }],
      allowed: ['handled-twice'],
    },
    twin: {
      fault: 'does not wait for the write',
      file: 'main.ts',
      from: 'await lastValueFrom(this.kafka.emit(',
      to: 'void lastValueFrom(this.kafka.emit(',
      anomaly: 'never-handled',
    },
  },
  {
    name: 'catalogue',
    folder: 'examples/catalogue',
    definition: {
      entry: 'src/index.js',
      feeds: [
        {
          name: 'product-changes',
          partitions: 2,
          value: (id, key) => JSON.stringify({ sku: `${id}`, title: `Product ${key}`, price: 1.5, tags: ['New'] }),
        },
      ],
      writes: [{ name: 'search-products' }],
      allowed: ['handled-twice'],
    },
    twin: {
      fault: 'does not wait for the write',
      file: 'src/index.js',
      from: 'await producer.send({',
      to: 'void producer.send({',
      anomaly: 'never-handled',
    },
  },
  {
    name: 'log-collector',
    folder: 'examples/log-collector',
    definition: {
      entry: 'src/main.ts',
      feeds: [
        {
          name: 'logs',
          partitions: 2,
          value: (id, key) => JSON.stringify({ id: `${id}`, host: key, level: 'info', text: 'token=1 used' }),
        },
      ],
      writes: [{ name: 'clean-logs' }],
      allowed: ['handled-twice'],
    },
    twin: {
      fault: 'commits offsets by itself, before the write',
      file: 'src/main.ts',
      from: 'autocommit: false',
      to: 'autocommit: true',
      anomaly: 'never-handled',
    },
  },
  billing({ name: 'billing', commit: '    await consumer.commitOffsets([{ topic, partition, offset: next }])\n' }),
  billing({ name: 'billing-platformatic', own: ['billing-platformatic'], commit: '  await message.commit()\n' }),
  billing({
    name: 'billing-platformatic-2',
    own: ['billing-platformatic', 'billing-platformatic-2'],
    commit: '  await message.commit()\n',
    leastNode: 22,
  }),
  billing({
    name: 'billing-nest',
    own: ['billing-nest'],
    commit: '    await context.getConsumer().commitOffsets([{ topic, partition, offset: next }])\n',
  }),
  {
    name: 'work-queue',
    folder: 'examples/work-queue',
    definition: {
      entry: 'src/main.ts',
      env: {
        KAFKA_BROKERS: '{kafka}',
        PGHOST: 'postgres',
        PGUSER: 'postgres',
        PGPASSWORD: 'secret',
        PGDATABASE: 'postgres',
      },
      feeds: [
        {
          name: 'jobs',
          partitions: 2,
          value: (id, key) => JSON.stringify({ id, picture: `${key}.png`, width: 200 }),
        },
      ],
      postgres: { migrations: 'migrations' },
    },
    twin: {
      fault: 'claims the oldest job without SKIP LOCKED',
      file: 'src/jobs.ts',
      from: `"SELECT id, picture, width FROM jobs WHERE state = 'waiting' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"`,
      to: `"UPDATE jobs SET state = 'taken' WHERE id = (SELECT min(id) FROM jobs WHERE state = 'waiting') RETURNING *"`,
      anomaly: 'handled-twice',
    },
  },
  {
    name: 'ledger',
    folder: 'scripts/services/ledger',
    definition: {
      entry: 'ledger.js',
      instances: 1,
      feeds: [{ name: 'orders', partitions: 2, value: order }],
      sqlite: { file: 'ledger.db', migrations: 'schema.sql' },
    },
    twin: {
      fault: 'does not sync its commits',
      file: 'ledger.js',
      from: `db.pragma('synchronous = FULL')\n`,
      to: '',
      anomaly: 'never-handled',
    },
  },
]

/**
 * A right service that meets a fault of its client without any fault of the cluster. Its trials must be `known`, and
 * name the `client`. In the twin the service itself repeats a record, which the client's fault must not explain.
 */
export const WITH_CLIENT_FAULT = {
  name: 'aborted',
  folder: 'scripts/services/aborted',
  client: '@platformatic/kafka 1.35.0',
  definition: {
    entry: 'mailer.js',
    instances: 1,
    services: { checker: { entry: 'checker.js', instances: 1 } },
    feeds: [{ name: 'orders', partitions: 1 }],
    writes: [{ name: 'checked', partitions: 1 }],
    records: [8, 8],
  },
  twin: {
    fault: 'sends the first mail twice',
    file: 'mailer.js',
    from: 'await mail(message)',
    to: 'await mail(message)\n  if (message.offset === 0n) await mail(message)',
    anomaly: 'handled-twice',
  },
}
