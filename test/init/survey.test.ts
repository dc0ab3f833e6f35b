/** Tests which programs `trial init` finds in small projects of the usual kinds. */
import { describe, expect, it } from 'vitest'
import { projectOf } from '../../src/init/project/project.ts'
import { findServices, nameOf } from '../../src/init/project/survey.ts'
import { CONSUMER, type Files } from './projects.ts'

const manifest = (parts: object): string => JSON.stringify(parts, undefined, 2)

/** The most likely service. */
function found(files: Files) {
  const [service, ...others] = findServices(projectOf(files))
  return (
    service && {
      entry: service.entry.file,
      because: service.entry.because,
      others: others.map(({ entry }) => entry.file),
    }
  )
}

describe('the program', () => {
  const entryOf = (scripts: object, files: Files = {}) => {
    const service = found({ 'package.json': manifest({ scripts }), 'src/main.ts': CONSUMER, ...files })
    return service?.entry
  }

  it('is what a script starts, with the source of built files', () => {
    for (const start of [
      'node dist/main.js',
      'node --enable-source-maps --env-file=.env ./dist/main',
      'NODE_ENV=production node -r dotenv/config dist/main.js --port 3000',
      'cross-env NODE_ENV=production tsx watch src/main.ts',
      'nodemon --watch src --exec "ts-node src/main.ts"',
      'npm run build && node dist/main.js',
      'dotenv -e .env -- ts-node -r tsconfig-paths/register src/main.ts',
      'nest start --watch',
      'npm run serve',
    ])
      expect(entryOf({ start, serve: 'node dist/main.js', build: 'tsc' }), start).toBe('src/main.ts')
  })

  it('is what a Dockerfile, a Procfile or docker-compose.yml starts', () => {
    const worker = { 'src/main.ts': 'export {}', 'src/jobs/run.ts': CONSUMER }
    for (const [file, text] of [
      ['Dockerfile', 'FROM node:22\nCMD ["node", "dist/jobs/run.js"]\n'],
      ['Procfile', 'web: node dist/main.js\nworker: node dist/jobs/run.js\n'],
      ['docker-compose.yml', 'services:\n  worker:\n    build: .\n    command: node dist/jobs/run.js\n'],
    ] as const)
      expect(found({ 'package.json': '{}', ...worker, [file]: text }), file).toMatchObject({
        entry: 'src/jobs/run.ts',
        because: `${file} starts it`,
      })
  })

  it('is the one that reads topics, if there are several; the others are named', () => {
    const scripts = { start: 'node src/api.js', worker: 'node src/worker.js', mailer: 'node src/mailer.js' }
    expect(
      found({
        'package.json': manifest({ scripts, dependencies: { pg: '8' } }),
        'src/api.js': "require('kafkajs'); producer.send({ topic: 'orders', messages })",
        'src/worker.js': `${CONSUMER}\nrequire('pg').query('insert')`,
        'src/mailer.js': CONSUMER,
      }),
    ).toMatchObject({ entry: 'src/worker.js', others: ['src/mailer.js', 'src/api.js'] })
  })

  it('is found in the packages of a monorepo, also one with a library', () => {
    expect(
      found({
        'package.json': manifest({ workspaces: ['packages/*'] }),
        'packages/topics/package.json': manifest({ name: '@shop/topics' }),
        'packages/topics/src/index.ts': "export enum Topic { Orders = 'shop.orders' }",
        'packages/billing/package.json': manifest({ name: '@shop/billing', scripts: { start: 'node dist/index.js' } }),
        'packages/billing/src/index.ts': `
          import { Kafka } from 'kafkajs'
          import { Topic } from '@shop/topics'
          await consumer.subscribe({ topics: [Topic.Orders] })`,
        'packages/billing/.env': 'GROUP=ours',
      }),
    ).toMatchObject({ entry: 'packages/billing/src/index.ts' })
  })

  it('may be started by no script', () => {
    expect(found({ 'package.json': '{}', 'lib/consume-orders.js': CONSUMER })).toMatchObject({
      entry: 'lib/consume-orders.js',
    })
  })

  it('is none without a client for Kafka', () => {
    expect(found({ 'package.json': manifest({ scripts: { start: 'node a.js' } }), 'a.js': 'x.subscribe(y)' })).toBe(
      undefined,
    )
    expect(found({})).toBe(undefined)
  })
})

describe('a workspace', () => {
  const listed = (files: Files, below = '') =>
    findServices(projectOf(files), below).map(({ name, entry, folder, isConsumer }) => [
      name,
      entry.file,
      folder,
      isConsumer,
    ])
  const PRODUCER = "require('kafkajs'); producer.send({ topic: 'orders', messages })"

  it('of sibling folders lists its consumers first, or only the one in whose folder it is asked', () => {
    const start = manifest({ name: 'copied', scripts: { start: 'node main.js' } })
    const files = {
      'api/package.json': start,
      'api/main.js': PRODUCER,
      'mail/package.json': start,
      'mail/main.js': CONSUMER,
    }
    expect(listed(files)).toEqual([
      ['mail', 'mail/main.js', 'mail', true],
      ['api', 'api/main.js', 'api', false],
    ])
    expect(listed(files, 'api')).toEqual([['copied', 'api/main.js', 'api', false]])
  })

  it('of Nx has the client in a library behind an alias', () => {
    expect(
      listed({
        'package.json': '{}',
        'tsconfig.base.json': manifest({ compilerOptions: { paths: { '@shop/bus': ['libs/bus/src/index.ts'] } } }),
        'libs/bus/src/index.ts': CONSUMER,
        'apps/bills/project.json': manifest({ targets: { build: { options: { main: 'apps/bills/src/boot.ts' } } } }),
        'apps/bills/tsconfig.json': manifest({ extends: '../../tsconfig.base.json' }),
        'apps/bills/src/boot.ts': "import '@shop/bus'",
      }),
    ).toEqual([['bills', 'apps/bills/src/boot.ts', '', true]])
  })

  it('keeps one file apart that scripts start in two ways', () => {
    const scripts = { start: 'node main.js', consumer: 'node main.js consume' }
    const [first] = findServices(projectOf({ 'package.json': manifest({ scripts }), 'main.js': CONSUMER }))
    expect(first!.entry.args).toEqual(['consume'])
  })
})

it('names the workload as `defineService` accepts it', () => {
  const names = ['order_service', 'OrderService', '@shop/billing', '2nd-billing', 'bank', 'kafka', ''].map(name =>
    nameOf(name, 'src/consumeOrders.js'),
  )
  expect(names).toEqual([
    'order-service',
    'order-service',
    'billing',
    'nd-billing',
    'bank-service',
    'kafka-service',
    'consume-orders',
  ])
})
