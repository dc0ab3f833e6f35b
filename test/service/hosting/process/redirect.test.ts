/** Which addresses in a service's variables are replaced by those of the trial. */
import { expect, it } from 'vitest'
import { Launch } from '../../../../src/service/hosting/process/launch.ts'
import { redirected } from '../../../../src/service/hosting/process/redirect.ts'
import { inheritedVariables } from '../../../../src/service/hosting/process/usual-variables.ts'

const options = { database: 'mysql', ports: { 7000: 'kafka' }, origin: (origin: string) => `<${origin}>` } as const
const at = (name: string): string => `{${name}.host}:{${name}.port}`
const LOGIN = '{postgres.user}:{postgres.password}@'

it.each([
  [
    'A',
    'postgres://u:p@ss@db.prod/shop?sslmode=require&schema=s',
    `postgres://${LOGIN}${at('postgres')}/shop?schema=s&sslmode=disable`,
  ],
  ['A', 'postgresql+asyncpg://u:p@db/shop', `postgresql+asyncpg://${LOGIN}${at('postgres')}/shop`],
  ['A', 'jdbc:mysql://db:3306/shop?useSSL=true', `jdbc:mysql://${at('mysql')}/shop`],
  [
    'A',
    'u:p@tcp(db:3306)/shop?parseTime=true',
    `{mysql.user}:{mysql.password}@tcp(${at('mysql')})/shop?parseTime=true`,
  ],
  ['A', 'mongodb+srv://u:p@a.example,b.example', `mongodb://${at('mongodb')}/?directConnection=true`],
  ['A', 'rediss://:p@cache:6380/2', `redis://${at('redis')}/2`],
  ['A', 'a:9092, b:9092', '{kafka}'],
  ['A', 'bus:7000', at('kafka')],
  ['KAFKA_URL', 'bus.example:12345', at('kafka')],
  ['A', 'amqp://u:p@queue/v', 'amqp://{nowhere}/v'],
  ['A', 'https://api.example/v1?a=b', '<https://api.example>/v1?a=b'],
  ['A', 'sqlite:///a.db', undefined],
  ['A', '12:30', undefined],
  ['A', 'http://{http.host}:{http.port}', undefined],
  ['HOST', '0.0.0.0', undefined],
])('%s=%s', (name, value, expected) => {
  expect(redirected({ [name]: value }, options)[name]).toBe(expected)
})

it('a host is replaced with its port, by its name, by that port, or as the database of the trial', () => {
  const variables = { REDIS_HOST: 'a', MAIN_HOST: 'b', MAIN_PORT: '5432', SHOP_DB_HOST: 'c', SMTP_HOST: 'd' }
  expect(redirected(variables, options)).toEqual({
    REDIS_HOST: '{redis.host}',
    REDIS_PORT: '{redis.port}',
    MAIN_HOST: '{postgres.host}',
    MAIN_PORT: '{postgres.port}',
    SHOP_DB_HOST: '{mysql.host}',
    SHOP_DB_PORT: '{mysql.port}',
  })
})

it('only the variables of toolchains are inherited', () => {
  const kept = { PATH: '/bin', JAVA_HOME: '/jdk' }
  expect(inheritedVariables({ ...kept, DATABASE_URL: 'postgres://prod', AWS_PROFILE: 'prod' })).toEqual(kept)
})

it('gives a process the time zone and the locale of its definition, not those of the machine', () => {
  const shell = { TZ: 'Europe/Istanbul', LANG: 'tr_TR.UTF-8', LC_ALL: 'tr_TR.UTF-8' }
  const regionWith = (env: Record<string, string>): unknown[] => {
    const { variables } = new Launch({ name: 'a', feeds: [] }, { command: ['java'], env }, import.meta.dirname, {
      shell,
    })
    return Object.keys(shell).map(name => variables[name])
  }
  expect(regionWith({})).toEqual(['UTC', 'C.UTF-8', undefined])
  expect(regionWith({ TZ: 'Asia/Tokyo', LANG: 'ja_JP.UTF-8' })).toEqual(['Asia/Tokyo', 'ja_JP.UTF-8', undefined])
})

it('gives Spring either the URI of MongoDB or its host', () => {
  const ports = { host: 'client-1', instance: 1, http: 1, registry: 2, own: 3, nowhere: 4, brokers: [5], origins: [] }
  const databases = { postgres: 6, mysql: 7, redis: 8, mongodb: 9 }
  const addresses = { ...ports, databases, disk: '', authority: { file: '', trustStore: '' } }
  const namesWith = (env: Record<string, string>): readonly string[] => {
    const launch = new Launch({ name: 'a', feeds: [] }, { command: ['java'], env }, import.meta.dirname, { shell: {} })
    return Object.keys(launch.optionsFor(addresses).env).filter(name => name.startsWith('SPRING_DATA_MONGODB'))
  }
  expect(namesWith({})).toEqual(['SPRING_DATA_MONGODB_URI'])
  expect(namesWith({ SPRING_DATA_MONGODB_HOST: '{mongodb.host}' })).toEqual([
    'SPRING_DATA_MONGODB_PORT',
    'SPRING_DATA_MONGODB_HOST',
  ])
})

it.each([
  ['redisDistributedLockHost', true],
  ['ConnectionStrings__RedisDistributedCache', true],
  ['REDISTRIBUTION_HOST', false],
])('an address on an unusual port in %s leads to Redis: %s', (name, isOfRedis) => {
  const changed = redirected({ [name]: 'cache.internal:7001' }, { database: undefined, ports: {}, origin: String })
  expect(changed[name]?.includes('{redis') ?? false).toBe(isOfRedis)
})
