/** What leads to a store: variables, ports, and seeds. */
import { ProgramCode } from '../../src/init/parsers/code/program-code.ts'
import { projectOf } from '../../src/init/project/project.ts'
import { VariableUses } from '../../src/init/project/variable-uses.ts'
import { expect, it } from 'vitest'
import { defineService, type ServiceOptions } from '../../src/index.ts'
import { seedsOf } from '../../src/service/definition/feeds/seeds.ts'
import { serverValue } from '../../src/init/learners/variable-values.ts'
import { HostNames } from '../../src/service/definition/programs.ts'
import { routeOf } from '../../src/service/hosting/routes.ts'

it.each([
  ['REDIS_URL', 'rediss://me:secret@prod.example.com:6380', '{redis}'],
  ['CACHE', 'redis://cache', '{redis}'],
  ['REDIS_HOST', 'prod.example.com', 'redis'],
  ['REDIS_URL', 'localhost:6390', 'redis:6379'],
  ['REDIS_PORT', '', '6379'],
  ['REDIS_DB', '2', undefined],
  ['MONGO_URI', 'mongodb+srv://me:secret@prod.example.com/shop?w=1', '{mongodb}'],
  ['MONGO_URI', 'mongodb://localhost:27017', 'mongodb://mongodb:27017'],
  ['DB_HOST', 'prod.example.com', 'mysql'],
  ['DB_DIALECT', 'mariadb', 'mariadb'],
  ['DATABASE_URL', '', '{mysql}'],
  ['KAFKA_URL', 'http://kafka:9092', 'http://broker-1:9092'],
])('gives %s=%s the value %s', (name, value, expected) => {
  const given = { value, isPrivate: true, file: '.env', line: 1 }
  const uses = new VariableUses(new ProgramCode(projectOf({}), []))
  const surrounding = { uses, hasPostgres: false, stores: ['mysql', 'mongodb', 'redis'] } as const
  expect(serverValue(name, given, surrounding)).toBe(expected)
})

it('leads any host at a usual port to the store, if the service has it', () => {
  const places = { node: 'client-3', programs: new HostNames([]), brokers: [], stores: ['redis'] } as const
  expect(routeOf('prod.example.com', 6380, places)).toEqual({ host: 'redis', port: 6379 })
  expect(routeOf('prod.example.com', 27_017, places)).toBeUndefined()
})

const base = { name: 'shop', entry: '../service/programs/claimer.cjs', feeds: [{ name: 'orders' }] }

it('gives a seed to the store that it names, and others to the main database', () => {
  const seed = { users: { id: 1 }, 'redis:user:1': { name: 'Ada' } }
  expect(seedsOf({ ...base, seed, mysql: true, redis: true }, [])).toMatchObject({
    steps: [],
    ofStores: { mysql: [{ table: 'users' }], redis: [{ table: 'user:1' }] },
  })
  expect(seedsOf({ ...base, seed, postgres: true, redis: true }, [])!.steps).toMatchObject([{ table: 'users' }])
})

it.each([
  { redis: { server: 'redis://prod.example.com' } },
  { redis: { results: 'bill:*' } },
  { redis: { appendfsync: 'no' } },
  { mongodb: { results: [] } },
  { env: { CACHE: '{redis}' } },
  { redis: true, services: { redis: { entry: base.entry } } },
])('refuses %j', more => {
  expect(() => defineService({ ...base, redis: { server: 'not-installed' } })).not.toThrow()
  expect(() => defineService({ ...base, ...more } as ServiceOptions)).toThrow(
    expect.objectContaining({ code: 'config' }),
  )
})
