/** The decisions about a process's network that need no process. */
import { expect, it } from 'vitest'
import { defineService } from '../../../../src/index.ts'
import { portsOfNetstat } from '../../../../src/backend/processes/listening-sockets.ts'
import { BareHosts, NO_HOST, SECOND_LOOPBACK } from '../../../../src/service/hosting/process/network/bare-hosts.ts'
import { protocolOf } from '../../../../src/service/hosting/process/network/detect-protocol.ts'
import { namedServers } from '../../../../src/service/hosting/process/network/named-servers.ts'
import { networkWarnings } from '../../../../src/service/hosting/process/network/network-report.ts'
import type { ProjectText } from '../../../../src/service/hosting/process/network/project-texts.ts'
import { redirected } from '../../../../src/service/hosting/process/redirect.ts'

it.each([
  ['http', 'OPTIONS /a HTTP/1.1\r\n'],
  ['redis', '*1\r\n$4\r\nPING\r\n'],
  ['postgres', '\0\0\0\x08\x04\xd2\x16\x2f'],
  ['postgres', '\0\0\0\x12\0\x03\0\0user\0app\0\0'],
  ['kafka', '\0\0\0\x0f\0\x03\0\0\0\0\0\x01\0\x01a\0\0\0\0'],
  ['mongodb', '\x3a\x01\0\0\x01\0\0\0\0\0\0\0\xd4\x07\0\0'],
  ['unknown', 'AMQP\0\0\x09\x01'],
  ['unknown', 'PING\r\n'],
])('a client is detected as %s, however its first bytes are split', (protocol, text) => {
  const bytes = Buffer.from(text, 'latin1')
  expect(Array.from(bytes, (_, at) => protocolOf(bytes.subarray(0, at + 1))).find(Boolean)).toBe(protocol)
})

it.each<[ProjectText['kind'], string, string[]]>([
  ['settings', 'url=jdbc\\:postgresql\\://db.test\\:5433/shop', ['db.test:5433']],
  ['settings', 'brokers: ${BROKERS:a.test:9092,b.test:9092}', ['a.test:9092', 'b.test:9092']],
  ['settings', 'delay: ${retry.delay:500}', []],
  ['settings', 'cache:\n  host: cache.test\n  port: 7000', ['cache.test', 'localhost:7000']],
  ['env', 'URL=mongodb+srv://me:p@ss@docs.test/app', ['docs.test']],
  ['source', 'Redis(host=os.getenv("REDIS_HOST", "cache.test"))', ['cache.test']],
  ['source', 'connect("dbname=shop host=db.test")', ['db.test']],
  [
    'source',
    "Redis('192.0.2.5', 7778), Redis('localhost', 7777), get('retry.ms', 500)",
    ['192.0.2.5:7778', 'localhost:7777'],
  ],
  ['env', 'POSTGRES_SERVER=192.0.2.3\nA=Server=db.shop.test;Database=shop', ['192.0.2.3', 'db.shop.test']],
  ['env', 'A=redis://3f.cache.test:6379\nPASSWORD=three.secret.words', ['3f.cache.test:6379']],
  ['settings', 'shop.orders.db: ${ORDERS_DB:db.shop.test}', ['db.shop.test']],
  ['settings', '"$schema": "http://json-schema.org/draft-07/schema#"', []],
  ['source', 'get("http://127.0.0.1/a")', ['localhost:80']],
  ['source', 'Redis(host=settings.host), rows[self.start:10]', []],
])('the %s %j names %j', (kind, text, servers) => {
  const found = namedServers({ file: 'a', kind, text })
  expect(found.map(({ host, port }) => (port === undefined ? host : `${host}:${port}`))).toEqual(servers)
})

it.each([
  [6379, true, 'Redis(getenv("REDIS_HOST"), 6379)', SECOND_LOOPBACK],
  [6379, false, 'REDIS_PORT = 6379; Redis(getenv("REDIS_HOST"), REDIS_PORT)', NO_HOST],
  [6379, false, 'Redis(getenv("REDIS_HOST"), getenv("REDIS_PORT"))', '{redis.host}'],
  [6379, false, 'redis_host: str\nredis_port: int', '{redis.host}'],
  [6379, false, '', NO_HOST],
  [5432, false, '', '{redis.host}'],
])('beside port %i (avoidable: %s), the source %j gets the host %s', (port, isAvoidable, text, host) => {
  const hosts = new BareHosts([{ port, place: undefined, isAvoidable }], {}, [{ file: 'a', kind: 'source', text }])
  const whole = { REDIS_PORT: '{redis.port}', REDIS_ADDR: '{redis.host}:{redis.port}' }
  expect(hosts.inVariables({ ...whole, REDIS_HOST: '{redis.host}' })).toEqual({ ...whole, REDIS_HOST: host })
})

it('a shell script that reads only the host counts if the command runs it', () => {
  const env = { DB_HOST: '{postgres.host}', DB_PORT: '{postgres.port}' }
  const texts = [{ file: 'bin/dump.sh', kind: 'source', text: 'pg_dump -h "$DB_HOST"' }] as const
  const hostFor = (program: string) =>
    new BareHosts(
      [{ port: 5432, place: undefined, isAvoidable: false }],
      { command: [program], env },
      texts,
    ).inVariables(env)['DB_HOST']
  expect(['./app', './bin/dump.sh'].map(hostFor)).toEqual([env.DB_HOST, NO_HOST])
})

it('a run names the real servers whose side effects it did not check', () => {
  const report = { kind: 'isolated', refused: [], unusedDatabases: [] } as const
  const warningsFor = (passThrough: string[]) =>
    networkWarnings(report, { name: 'a', feeds: [], isolate: { passThrough } })
  expect([warningsFor([]), warningsFor(['queue:5672'])]).toEqual([[], [expect.stringContaining('queue:5672')]])
})

it('only the addresses of `passThrough` stay in variables', () => {
  const options = { database: undefined, ports: {}, origin: () => '', passThrough: [{ host: 'localhost', port: 6379 }] }
  const kept = { A: 'redis://:pw@127.0.0.1/1', REDIS_HOST: 'localhost' }
  const replaced = { B: 'postgres://localhost/app', C: 'redis://localhost:6380', D: 'http://localhost' }
  expect(Object.keys(redirected({ ...kept, ...replaced }, options))).toEqual(Object.keys(replaced))
})

it.each(['yes', { passThrough: ['db'] }, { passThrough: ['db:70000'] }, { passThrough: 'db:1' }, { allow: [] }])(
  'isolate: %j is refused',
  isolate => {
    const define = (value: unknown) => defineService({ name: 'a', command: ['a'], isolate: value as true })
    expect(define({ passThrough: ['db:1'] }).name).toBe('a')
    expect(() => define(isolate)).toThrow(expect.objectContaining({ code: 'config' }))
  },
)

it("the listening ports are read from netstat's output", () => {
  const rows = ['127.0.0.1.5432  *.*  LISTEN', '*.6379  *.*  LISTEN', '127.0.0.1.50000  127.0.0.1.80  ESTABLISHED']
  expect([...portsOfNetstat(rows.map(row => `tcp4  0  0  ${row}`).join('\n'))]).toEqual([5432, 6379])
})
