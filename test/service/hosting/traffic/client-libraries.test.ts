import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { Finding } from '../../../../checkers/contract.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import type { Frame } from '../../../../src/simulator/api/network.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { installedFor, readableCodecs } from '../../../../src/service/hosting/traffic/client-libraries.ts'
import { type Blockage, Blockages, type StuckServices } from '../../../../src/service/hosting/traffic/client-stalls.ts'
import { clientBugAttributor } from '../../../../src/service/verdict/attribution.ts'
import { ServiceTraffic } from '../../../../src/service/hosting/traffic/service-traffic.ts'
import { newServiceState, serviceRecordOf } from '../../records.ts'
import type { SeenOfClients, Sight, TrafficRecord } from '../../../../src/service/record/traffic-record.ts'
import { ClientBugs } from '../../../../src/service/verdict/client-bugs.ts'

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** @returns the entry of a project that has installed these packages */
function project(name: string, packages: Readonly<Record<string, string>>): string {
  for (const [dependency, version] of Object.entries(packages)) {
    const file = join(folder, name, 'node_modules', dependency, 'package.json')
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, JSON.stringify({ name: dependency, version }))
  }
  return join(folder, name, 'src', 'main.js')
}

const withKafkajs = project('a', { kafkajs: '2.2.4' })
const withSnappy = project('b', { kafkajs: '2.2.4', 'kafkajs-snappy': '1.1.0', snappyjs: '0.6.1' })
const withPlatformatic = project('c', { '@platformatic/kafka': '1.35.0', '@platformatic/wasm-utils': '0.2.1' })

describe('codecs of a plan', () => {
  it('are those that all clients of the project read', () => {
    expect(readableCodecs([withKafkajs])).toEqual(['none', 'gzip'])
    expect(readableCodecs([withSnappy])).toEqual(['none', 'gzip', 'snappy'])
    expect(readableCodecs([withPlatformatic])).toEqual(['none', 'gzip', 'lz4'])
    expect(readableCodecs([withPlatformatic, withSnappy])).toEqual(['none', 'gzip'])
    expect(readableCodecs([join(folder, 'd', 'main.js')])).toEqual(['none', 'gzip'])
  })

  it('include snappy for @platformatic/kafka only if it knows the frames that Java writes', () => {
    const entry = project('e', { '@platformatic/kafka': '2.15.0', '@platformatic/wasm-utils': '0.3.0' })
    const protocol = join(folder, 'e/node_modules/@platformatic/kafka/dist/protocol')
    mkdirSync(protocol, { recursive: true })
    writeFileSync(join(protocol, 'compression.js'), 'const xerialSnappyHeader = []')
    expect(readableCodecs([entry])).toEqual(['none', 'gzip', 'snappy', 'lz4'])
  })
})

const found = (anomaly: string): Finding => ({
  anomaly,
  checker: 'billing',
  status: 'bad',
  title: 'A title.',
  guarantee: null,
  evidence: null,
  steps: [],
  contradiction: 'It is wrong.',
})

const bugsOf = (entry: string, sight: Sight, more: Partial<SeenOfClients> = {}): ClientBugs =>
  new ClientBugs({
    installed: new Map([['main', installedFor(entry)]]),
    sights: new Map([['main', new Set([sight])]]),
    blockages: [],
    abortedIds: new Map(),
    ...more,
  })

const stallOf = (program: string, ...logs: string[]): StuckServices => ({
  unread: logs.map(log => ({ log, programs: [program], text: log })),
  failedPrograms: [],
  wasRebalancing: false,
})

describe('a stall', () => {
  const connection = { client: 'client-3', broker: 'broker-1', openedAt: 1, heardAt: 2 }
  const silent: Blockage = { sight: 'silent connection', program: 'main', logs: new Set(['orders-0']), connection }

  it('is suspected of a silent connection only if all its partitions wait behind it', () => {
    const bugs = bugsOf(withKafkajs, 'silent connection', { blockages: [silent] })
    const of = (stall: StuckServices): Finding => bugs.ofStall(found('no-progress'), stall)
    expect(of(stallOf('main', 'orders-0'))).toMatchObject({
      status: 'bad',
      suspected: {
        known: { source: 'client', fix: 'kafkajs 2.2.4', link: 'https://github.com/tulios/kafkajs/pull/1783' },
        connections: [connection],
      },
    })
    expect(of(stallOf('main', 'orders-0', 'orders-1')).suspected).toBeUndefined()
    expect(of(stallOf('other', 'orders-0')).suspected).toBeUndefined()
    expect(of({ ...stallOf('main', 'orders-0'), failedPrograms: ['other'] }).suspected).toBeUndefined()
  })

  it.each([
    ['before', [ApiKey.Metadata, ApiKey.SyncGroup], 1],
    ['behind', [ApiKey.SyncGroup, ApiKey.Metadata], 0],
  ])('has a silent connection or not by a request %s one of a rebalance', (_, apiKeys, count) => {
    let now = 0
    const expected = { deployment: undefined, waitsLong: false, expectsRecords: false }
    const context = { facts: { conditions: {} }, runState: newServiceState(), logEnds: () => [] }
    const traffic = ServiceTraffic.of(context, () => now, expected)
    const tap = traffic.follow('main', { node: 'client-3', isAlive: true } as Env, 'broker-1')
    for (const apiKey of apiKeys) tap.request({ apiKey, correlationId: apiKey, body: {} } as Frame)
    now = 40_000_000
    traffic.concludes(new Set())
    expect(traffic.blockages.all).toHaveLength(count)
  })

  it('is known by an abort marker only where the client was reading then, and has not read on', () => {
    const blockages = new Blockages()
    blockages.fetches('main', 'stalled-before', 4, 0)
    for (const log of ['stalled-then', 'stalled-later']) blockages.fetches('main', log, 4, 20_000_000)
    blockages.failsAtAbortMarker('main', 20_100_000)
    blockages.fetches('main', 'stalled-later', 9, 40_000_000)
    const statusOf = (entry: string, log: string): string =>
      bugsOf(entry, 'abort marker', { blockages: blockages.all }).ofStall(found('no-progress'), stallOf('main', log))
        .status
    expect(statusOf(withPlatformatic, 'stalled-then')).toBe('known')
    expect(statusOf(withPlatformatic, 'stalled-before')).toBe('bad')
    expect(statusOf(withPlatformatic, 'stalled-later')).toBe('bad')
    expect(statusOf(withKafkajs, 'stalled-then')).toBe('bad')
  })

  it('that a bug of the client explains does not excuse a lost record of the same trial', () => {
    const blockages = new Blockages()
    blockages.fetches('main', 'orders-0', 4, 0)
    blockages.failsAtAbortMarker('main', 100_000)
    const sights = new Map([['main', new Set(['abort marker'])]])
    const traffic = {
      sights,
      blockages: blockages.all,
      abortedIds: new Map(),
      neverRead: stallOf('main', 'orders-0').unread,
      installed: new Map([['main', installedFor(withPlatformatic)]]),
    }
    const stall = found('no-progress')
    const loss = found('never-handled')
    const attribute = clientBugAttributor([], [stall as never], {
      traffic: traffic as unknown as TrafficRecord,
      activity: serviceRecordOf(newServiceState()).activity,
    })
    expect([stall, loss].map(one => attribute(one, one as never).status)).toEqual(['known', 'bad'])
  })
})

describe('other findings', () => {
  it('are known by aborted transactions only for the records in them, and for the client with that bug', () => {
    const abortedIds = new Map([['main', new Set([7])]])
    const statusOf = (entry: string, id: number): string =>
      bugsOf(entry, 'two aborted transactions', { abortedIds }).ofRepetition(found('handled-twice'), id).status
    expect([statusOf(withPlatformatic, 7), statusOf(withPlatformatic, 8), statusOf(withKafkajs, 7)]).toEqual([
      'known',
      'bad',
      'bad',
    ])
  })

  it.for(['two aborted transactions', 'no abort marker'] as const)('link an aborted record to the bug at %s', sight => {
    const finding = bugsOf(withPlatformatic, sight).mention(found('handled-uncommitted'))
    expect(finding).toMatchObject({ status: 'bad', contradiction: expect.stringContaining('consumer/consumer.ts') })
  })

  it('link an aborted record to the bug of kafkajs at overlapping transactions', () => {
    const { contradiction } = bugsOf(withKafkajs, 'overlapping aborts').mention(found('handled-uncommitted'))
    expect(contradiction).toContain('filterAbortedMessages.js')
  })

  it('stay failures, and name the fault, when the service can prevent it', () => {
    const bugs = bugsOf(withKafkajs, 'retry to another partition')
    const twice = bugs.ofRepetition(found('handled-twice'), 7)
    expect(twice.status).toBe('bad')
    expect(twice.contradiction).toContain('src/producer/sendMessages.js')
    expect(bugs.mention(found('no-progress')).contradiction).toBe('It is wrong.')
  })

  it("stay failures when a user's own check reports them, and name the fault", () => {
    const { status, contradiction } = bugsOf(withKafkajs, 'silent connection').ofOwnCheck(found('lost-bill'))
    expect(status).toBe('bad')
    expect(contradiction).toContain('kafkajs 2.2.4')
  })
})
