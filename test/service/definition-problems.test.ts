import { describe, expect, it } from 'vitest'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import type { ServiceDefinition } from '../../src/service/definition/definition.ts'

const GOOD: ServiceDefinition = {
  name: 'billing',
  // Any file that exists.
  entry: './definition-problems.test.ts',
  feeds: [{ name: 'orders' }],
}

function problemOf(given: object): string {
  try {
    defineService({ ...GOOD, ...given })
  } catch (error) {
    return (error as Error).message
  }
  return 'none'
}

describe('a name in braces', () => {
  const command = { entry: undefined, command: ['node', 'main.js'] }

  it.each([
    ['{kafak}', { env: { BROKERS: '{kafak}' } }],
    ['{KAFKA}', { env: { BROKERS: '{KAFKA}' } }],
    ['{mongo}', { env: { URL: '{mongo}' } }],
    ['{postgress}', { env: { URL: '{postgress}?sslmode=disable' } }],
    ['{kafka.brokers}', { ...command, env: { BROKERS: '{kafka.brokers}' } }],
    ['{prot}', { ...command, command: ['node', 'main.js', '--listen=:{prot}'] }],
    ['{postgres.hots}', { setup: 'migrate -h {postgres.hots}' }],
    ['{redsi}', { services: { prices: { entry: GOOD.entry, env: { URL: '{redsi}' } } } }],
  ])('is refused if it nearly is a placeholder: %s', (name, given) => {
    expect(problemOf(given)).toContain(`has the unknown placeholder ${name} in `)
  })

  it('is refused in an entry if only a command gets it replaced', () => {
    expect(problemOf({ env: { PGHOST: '{postgres.host}' } })).toContain('which only a `command` gets replaced')
  })

  it.each([
    '{kafka.host}:{kafka.port}',
    '{task}',
    'http://{host}/{id}?by={sort}',
    '${KAFAK}',
    'app-{instanceId}',
    '{rides}',
    '%X{kafka.topic}',
    'const {Kafka} = k',
  ])('stays in %s', value => expect(problemOf({ ...command, env: { VALUE: value } })).toBe('none'))
})

describe('a definition of services', () => {
  it('is accepted with what it needs', () => {
    expect(problemOf({})).toBe('none')
    expect(problemOf({ writes: [{ name: 'orders' }, { name: 'bills' }] })).toBe('none')
    expect(problemOf({ services: { prices: { entry: GOOD.entry, instances: 1 } } })).toBe('none')
    expect(problemOf({ feeds: [{ name: 'orders', value: (id: number) => `order ${id}` }] })).toBe('none')
    expect(problemOf({ standIns: { ioredis: GOOD.entry } })).toBe('none')
  })

  it.each([
    [{ entry: undefined }, "service 'billing' has no entry"],
    [{ entry: 'dist/main.js' }, "service 'billing' has an entry that does not exist: dist/main.js"],
    [{ feeds: [] }, "service 'billing' has no feeds"],
    [{ feed: [] }, "service 'billing' has an unknown field 'feed'"],
    [{ feeds: [{ name: 'orders/new' }] }, "the name 'orders/new' of feeds[0]"],
    [{ writes: [{ name: 'bills' }, { name: 'bills' }] }, "names the topic 'bills' twice"],
    [{ env: { PORT: 3000 } }, "service 'billing' has PORT: 3000 in `env`"],
    [{ env: { PORT: undefined } }, 'has PORT: undefined in `env`'],
    [{ cwd: './apps/billing' }, "has cwd: './apps/billing'"],
    [{ postgres: { migration: './sql' } }, "has an unknown field 'migration' in `postgres`"],
    [{ postgres: { migrations: { entry: 'knex/bin/cli.js', args: 'up' } } }, "has args: 'up' in postgres.migrations"],
    [{ postgres: { extensions: ['postgis'] } }, "has extensions with 'postgis'"],
    [{ instances: 0 }, 'has instances: 0'],
    [{ locale: 'de_DE.UTF-8' }, "has locale: 'de_DE.UTF-8'"],
    [{ locale: 'zz' }, "has locale: 'zz'"],
    [{ gracePeriodMs: '30s' }, "has gracePeriodMs: '30s'"],
    [{ scales: 'yes' }, "has scales: 'yes'"],
    [{ restart: 'sometimes' }, "has restart: 'sometimes'"],
    [{ services: { postgres: { entry: GOOD.entry } } }, "the host name 'postgres', which cannot be used"],
    [{ services: { prices: {} } }, 'has no entry in services.prices'],
    [{ standIns: ['ioredis'] }, 'has standIns: ["ioredis"]'],
    [{ standIns: { ioredis: {} } }, 'has ioredis: {} in `standIns`'],
    [{ standIns: { ioredis: './redis.js' } }, 'has a stub for ioredis that does not exist: ./redis.js'],
    [{ requires: ['luck'] }, "has requires with 'luck'"],
    [{ feeds: [{ nmae: 'orders' }] }, "has an unknown field 'nmae' in feeds[0]"],
    [{ feeds: [{ name: 'orders', checked: 'no' }] }, "has checked: 'no' in feeds[0], 'orders'"],
    [{ writes: [{ name: 'orders', partitions: 0 }] }, "has partitions: 0 in writes[0], 'orders'"],
    [{ writes: [{ name: 'orders', configs: { 'retention.ms': 'soon' } }] }, 'Invalid value soon'],
  ])('is refused: %j', (given, problem) => {
    expect(problemOf(given)).toContain(problem)
  })

  it.each([
    [{ restart: 'allways' }, "did you mean 'always'?"],
    [{ requires: ['read-stay'] }, "did you mean 'read-stays'?"],
    [{ postgres: { migration: './sql' } }, "did you mean 'migrations'?"],
  ])('gets the nearest name as a hint: %j', (given, hint) => {
    expect(() => defineService({ ...GOOD, ...given } as never)).toThrow(
      expect.objectContaining({ hint: expect.stringContaining(hint) }),
    )
  })

  it.each([
    { env: ['PASSWORD=hunter2'] },
    { setup: [['psql', 'hunter2', 1]] },
    { postgres: { server: 'postgres://app:hunter2@db' } },
    { registry: { url: 'app:hunter2@registry' } },
    { feeds: { name: 'orders', headers: { authorization: 'hunter2' } } },
    { services: [{ env: { PASSWORD: 'hunter2' } }] },
  ])('is refused without showing a secret: %j', given => {
    expect(problemOf(given)).toMatch(/^service 'billing' has /)
    expect(problemOf(given)).not.toContain('hunter2')
  })

  it('is refused when records would not carry their ids', () => {
    const fed = (value: unknown): string => problemOf({ feeds: [{ name: 'orders', value }] })
    expect(fed(() => 'an order')).toContain("has a value of topic 'orders' without the id: 'an order'")
    expect(fed((id: number) => `${id} ${Math.random()}`)).toContain('returns another text each time')
    expect(fed((id: number, key: string) => `${id} ${key.length}`)).toContain('that threw TypeError')
  })
})
