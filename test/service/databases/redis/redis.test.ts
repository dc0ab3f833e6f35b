/** Redis in lockstep responds as the plain server does, but in virtual time and in orders that repeat. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { patternOfKey } from '../../../../src/service/databases/redis/key-effects.ts'
import { shaOf } from '../../../../src/service/databases/redis/redis-process.ts'
import * as resp from '../../../../src/service/databases/redis/resp.ts'
import { RealServer } from '../../../../src/service/databases/stores/real-server.ts'
import { LONG } from '../../../long.ts'
import { EPOCH_MS, redisProgram, startRedis, World } from './world.ts'

it('cuts replies out of a stream wherever it is split', () => {
  const reply = Buffer.from('%1\r\n$4\r\na\r\nb\r\n*3\r\n$-1\r\n_\r\n~1\r\n:7\r\n')
  for (let size = 1; size < reply.length; size++) expect(resp.endOfReply(reply.subarray(0, size))).toBe(0)
  expect(resp.endOfReply(Buffer.concat([reply, reply]))).toBe(reply.length)
  expect(resp.encode(resp.parseReply(reply))).toBe(reply.toString())
})

it('names the sort of a key', () => {
  const keys = ['order:1000007', 'v2:user-1000007:cart', 'bull:mail:3', 'o:0b3c1f6e-0000-4000-8000-000001000007', 'top']
  expect(keys.map(patternOfKey)).toEqual(['order:*', 'v2:user-*:cart', 'bull:mail:*', 'o:*', 'top'])
})

/** Their replies depend on neither time nor the hash seed. */
const PLAIN = `SET a 1 EX 100 NX; SET a 2 NX PX 100000; SET a 3 KEEPTTL GET; TTL a; SET a 1 EX 0; SET a 1 EX x; SETEX b 100 v
  SETEX b 0 v; PSETEX b 200000 w; GETEX b EX 50; TTL b; GETEX b PERSIST; TTL b; TTL none; EXPIRE b 10 XX; EXPIRE b 10 NX
  EXPIRE b 5 GT; EXPIRE b x; RENAME b c; TTL c; EXPIRE c -1; EXISTS c; EXPIREAT a 4000000000; EXPIRETIME a; PEXPIRETIME a
  TTL; SMEMBERS a; SPOP a; SPOP none; SPOP none 2; SADD s x; SMEMBERS s; SUNION s none; SSCAN s 0; SRANDMEMBER s -2
  SPOP s 5; HSET h f 1; HRANDFIELD h 1 WITHVALUES; HRANDFIELD h; HGETALL h; ZADD z 1.5 m; ZRANDMEMBER z 1 WITHSCORES
  KEYS h*; SCAN 0 MATCH z*; BZPOPMIN z 1; RPUSH l 2 1; SORT l; BLMOVE l m LEFT LEFT 0; BLPOP l x; BLPOP h 0; BLPOP l -1
  XADD t 1-1 f v; XADD t MAXLEN 5 2-1 f w; XGROUP CREATE t g 0; XREADGROUP GROUP g c COUNT 5 BLOCK 5 STREAMS t >
  XPENDING t g; XCLAIM t g d 100000 1-1; XCLAIM t g d 0 1-1 JUSTID; XAUTOCLAIM t g e 0 0 COUNT 1; XDEL t 2-1
  XAUTOCLAIM t g e 0 0 JUSTID; XPENDING t g IDLE 100000 - + 5; XREAD BLOCK 5 STREAMS t 0; XINFO GROUPS t
  EVAL "return {1, 'a', false, {ok='fine'}, KEYS[1], #ARGV}" 1 k x; EVAL "return nil" 0; EVAL "return 1" 2 k
  EVAL "return redis.pcall('incr', 'h')" 0; EVAL "return redis.error_reply('MINE x')" 0; EVALSHA ${shaOf('return nil')} 0
  EVAL "local now = 1 return redis.call('ttl', 'none') + now -- end" 0; SCRIPT LOAD "return 7"; SCRIPT EXISTS 0 ${shaOf('return 7')}
  MULTI; SET q 1 EX 9; TTL q; INCR h; SMEMBERS none; BLPOP none 0; EXEC; MULTI; GET; EXEC; EXEC; MULTI; MULTI; EXEC; MULTI; DISCARD
  WATCH q; INCR q; MULTI; GET q; EXEC; SELECT 3; GET q; CLIENT SETNAME me; CLIENT GETNAME; SUBSCRIBE news; UNSUBSCRIBE`

describe('Redis in a trial', LONG, () => {
  let server: ReturnType<typeof startRedis>
  beforeAll(() => void (server = startRedis()))
  afterAll(() => server.stop())

  it.each(['2', '3'])('responds with the bytes of a plain server in RESP%s', version => {
    const plain = new RealServer('Redis')
    plain.start(redisProgram().path, ['--port', '0', '--unixsocket', 's', '--save', ''])
    const wire = plain.connect('s', resp.endOfReply)
    const world = new World(server)
    const direct = (line: string) => (wire.write(resp.toBytes(resp.encodeCommand(resp.wordsOf(line)))), wire.read())
    const redis = world.connect()
    direct(`HELLO ${version}`)
    expect(redis(`HELLO ${version} AUTH default secret`)).toContain('proto')
    const lines = PLAIN.split(/[;\n]/).map(line => line.trim())
    const expected = lines.map(line => `${line}: ${direct(line)}`)
    plain.remove()
    expect(lines.map(line => `${line}: ${redis.raw(line).join('')}`)).toEqual(expected)
    expect(world.errors).toEqual([])
  })

  it('lets keys expire in virtual time, also those of scripts and transactions', () => {
    const world = new World(server)
    const redis = world.connect()
    redis('SET plain 1 PX 5000')
    redis(`EVAL "redis.call('set', 'script', 1) redis.call('pexpire', 'script', 6000) error('late')" 0`)
    for (const line of ['MULTI', 'SETEX multi 7 1']) redis(line)
    world.pass(1_000)
    redis('EXEC')
    expect(redis(`EVAL "return redis.call('pttl', 'multi')" 0`)).toBe(6_999)
    expect(redis('TIME')).toEqual([`${EPOCH_MS / 1_000 + 1}`, '8000'])
    const left = [3_900, 200, 1_000, 2_000].map(ms => (world.pass(ms), redis('KEYS *')))
    expect(left).toEqual([['multi', 'plain', 'script'], ['multi', 'script'], ['multi'], []])
  })

  it('gives streams the ids and idle times of virtual time', () => {
    const world = new World(server)
    const redis = world.connect()
    const id = `${EPOCH_MS + 2}-0`
    expect(redis('XADD s * f v')).toBe(id)
    for (const line of ['XGROUP CREATE s g 0', 'XREADGROUP GROUP g a STREAMS s >']) redis(line)
    expect(redis('XAUTOCLAIM s g b 30000 0 JUSTID')).toEqual(['0-0', [], []])
    world.pass(30_000)
    expect(redis('XPENDING s g - + 9')).toEqual([[id, 'a', 30_002, 1]])
    expect(redis('XAUTOCLAIM s g b 30000 0 JUSTID')).toEqual(['0-0', [id], []])
    redis('XADD s 9000000000000-4 f v')
    expect(redis('XADD s * f v')).toBe('9000000000000-5')
  })

  it('gives the same orders and random choices with another process of the server', () => {
    const words = Array.from({ length: 700 }, (_, at) => `member-${at}`)
    const reads =
      `KEYS *; SCAN 0; SMEMBERS s; SSCAN s 0; SINTER s s; SORT s BY nosort; SRANDMEMBER s 9; SPOP s; SPOP s 9
      RANDOMKEY; HGETALL h; HSCAN h 0; HRANDFIELD h 9; ZSCAN z 0; ZRANDMEMBER z 9; INFO; HELLO; CLIENT LIST; CONFIG GET *
      EVAL "return {redis.call('smembers', 's'), math.random(99999)}" 0`.split(/[;\n]/)
    const run = (one: typeof server) => {
      const world = new World(one)
      const redis = world.connect()
      const pairs = words.flatMap(word => ['1', word])
      for (const command of [
        ['MSET', ...words],
        ['SADD', 's', ...words],
        ['HSET', 'h', ...words],
        ['ZADD', 'z', ...pairs],
      ])
        redis(command)
      const replies = reads.map(line => redis.raw(line).join())
      expect([world.errors, replies.filter(reply => !/^[*$]/.test(reply))]).toEqual([[], []])
      return replies
    }
    const other = startRedis()
    expect(run(other)).toEqual(run(server))
    other.stop()
  })

  it('serves waiting commands in their order, and ends them after virtual timeouts', () => {
    const world = new World(server)
    const first = world.connect()
    const second = world.connect()
    const reader = world.connect()
    const redis = world.connect()
    redis('XADD s 1-1 old 1')
    expect([first('BLPOP q 0'), second('BRPOP q 20'), reader('XREAD BLOCK 0 STREAMS s $')]).toEqual(
      Array(3).fill(undefined),
    )
    redis(`EVAL "redis.call('rpush', 'q', 'job') redis.call('xadd', 's', '2-1', 'new', '1')" 0`)
    expect([first.received(), reader.received()]).toEqual([[['q', 'job']], [[['s', [['2-1', ['new', '1']]]]]]])
    world.pass(19_900)
    expect(second.received()).toEqual([])
    world.pass(200)
    expect(second.received()).toEqual([null])
  })

  it('publishes messages and expiries, and ends a WATCH when its key expires', () => {
    const world = new World(server)
    const listener = world.connect()
    const redis = world.connect()
    listener('PSUBSCRIBE n* *s ne* __keyevent@0__:*')
    expect(redis('PUBLISH news hello')).toBe(3)
    expect(listener.received()).toEqual(['*s', 'n*', 'ne*'].map(pattern => ['pmessage', pattern, 'news', 'hello']))
    for (const line of ['CONFIG SET notify-keyspace-events Ex', 'SET k 1 EX 60', 'WATCH k']) redis(line)
    world.pass(60_000)
    expect(listener.received()).toEqual([['pmessage', '__keyevent@0__:*', '__keyevent@0__:expired', 'k']])
    expect(['MULTI', 'GET k', 'EXEC'].map(redis)).toEqual(['OK', 'QUEUED', null])
  })

  it.each([
    'HEXPIRE h 5 FIELDS 1 f',
    'JSON.SET a $ 1',
    'CONFIG SET dir .',
    'SHUTDOWN',
    `EVAL "pcall(redis.call, 'lastsave')" 0`,
  ])('refuses %s without a response', line => {
    const world = new World(server)
    expect(world.connect()(line)).toBeUndefined()
    expect(world.errors).toMatchObject([{ code: 'config' }])
  })

  it('counts only results as side effects, also after they have expired', () => {
    const world = new World(server, { results: ['bill:*', 'log'] })
    const redis = world.connect()
    for (const line of ['SET claim:1000001 1', 'SET bill:1000001 x EX 1', 'RPUSH log 1000002 1000002']) redis(line)
    world.pass(2_000)
    expect(redis('EXISTS bill:1000001')).toBe(0)
    expect(server.effects().map(({ sink }) => sink)).toEqual(['key bill:*', 'key log', 'key log'])
  })

  it.each([
    ['always', 'crashMachine', ['early', 'late']],
    ['everysec', 'crashProcess', ['early', 'late']],
    ['everysec', 'crashMachine', ['early']],
  ] as const)('with appendfsync %s keeps after %s: %s', (appendfsync, how, kept) => {
    const world = new World(server, { appendfsync })
    const redis = world.connect()
    redis('SET early 1 EX 9')
    world.pass(1_100)
    for (const line of ['SET late 1 EX 9', 'SCRIPT LOAD "return 1"']) redis(line)
    const { assumed } = world.runState.activity
    expect([...assumed.keys()]).toEqual([])
    world.simulation.machine('redis')[how]()
    world.start()
    expect([...assumed.keys()]).toEqual(appendfsync === 'always' ? ['synced-writes'] : [])
    const again = world.connect()
    expect([again('KEYS *'), again(`SCRIPT EXISTS ${shaOf('return 1')}`)]).toEqual([kept, [0]])
    world.pass(10_000)
    expect(again('KEYS *')).toEqual([])
  })
})
