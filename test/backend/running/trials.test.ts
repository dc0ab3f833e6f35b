/** The parts of a trial on a running cluster that need no real broker. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, describe, expect, it } from 'vitest'
import { checkHistory } from '../../../checkers/recorded/check-history.ts'
import { planForCluster } from '../../../src/backend/running/fit-to-cluster.ts'
import { ProducerIdAliases, withProducerIds } from '../../../src/backend/running/producer-ids.ts'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { decodeResponse, encodeFrame } from '../../../src/kafka/protocol/frame-bytes.ts'
import { buildBatch, isValidBatch, producerIdOf } from '../../../src/kafka/protocol/records/record-batch.ts'
import { targetsOf } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { emptyFolder, MAIN, removeFolders, trialInNewProcess } from '../../cli/run-cli.ts'
import { GUARD } from '../../long.ts'
import { trialError } from '../../trial-error.ts'
import { WORKLOADS } from './campaigns.ts'
import { RunningBackend } from '../../../src/backend/running/running-backend.ts'
import type { Frame } from '../../../src/simulator/api/network.ts'

afterAll(removeFolders)

it.each(WORKLOADS)('each fault of %s involves a client, and its topics fit the brokers', name => {
  const options = { ...DEFAULT_GENERATE_OPTIONS, operations: 10, faultRate: 'high' } as const
  const { faults, topics, clients } = planForCluster('a', options, findWorkload(name)!, { nodeIds: [0, 7], lacked: [] })
  const isOfClient = (target: object): boolean => clients.some(({ host }) => host === Reflect.get(target, 'host'))
  expect(faults.map(({ action }) => targetsOf(action).some(isOfClient))).toEqual(Array(12).fill(true))
  expect(topics[0]).toMatchObject({ replicationFactor: 2 })
  expect(clients[0]!.config.bootstrapServers).toEqual(['broker-0', 'broker-7'])
})

describe('a producer id of 63 bits', () => {
  const ID = 2n ** 63n - 25n

  it('gets an alias in a response, and is itself again in a request', () => {
    const ids = new ProducerIdAliases()
    const frame = { apiKey: ApiKey.InitProducerId, apiVersion: 1, isResponse: true, correlationId: 1, clientId: null }
    const bytes = Buffer.from(encodeFrame({ ...frame, body: {} }))
    bytes.writeBigInt64BE(ID, bytes.length - 10)
    const decoded = decodeResponse(bytes, frame.apiKey, 1, ids)
    expect(Number.isSafeInteger(Reflect.get(decoded.body, 'producerId'))).toBe(true)
    expect(Buffer.from(encodeFrame(decoded, ids))).toEqual(bytes)
  })

  it('is replaced in a batch, unless that is damaged', () => {
    const { aliasOf, originalOf } = new ProducerIdAliases()
    const batch = buildBatch({ producerId: 1, records: [{ timestamp: 1, key: null, value: Uint8Array.of(1) }] })
    const stored = withProducerIds(batch, () => ID)
    const read = withProducerIds(stored, aliasOf)
    expect([isValidBatch(read, 0), producerIdOf(read, 0)]).toEqual([true, Number(aliasOf(ID))])
    expect(withProducerIds(read, originalOf)).toEqual(stored)
    stored[stored.length - 2]! ^= 1
    expect(isValidBatch(withProducerIds(stored, aliasOf), 0)).toBe(false)
  })
})

describe('the header of a history', () => {
  const config = {
    acks: -1,
    idempotence: true,
    uncleanLeaderElection: false,
    minInsyncReplicas: 2,
    replicationFactor: 3,
    lossyCrashes: 0,
  }

  function verdictOf(read: readonly number[], changes: object): string {
    const header = { format: 1, events: 7, checkers: ['kafka-log'], config, requires: [], drained: true, ...changes }
    const sends = [0, 1].flatMap(value => [
      { process: 0, type: 'invoke', f: 'send', value: [['send', 'a-0', value]] },
      { process: 0, type: 'ok', f: 'send', value: [['send', 'a-0', [value, value]]] },
    ])
    const events = [
      { process: 'nemesis', type: 'info', f: 'trial', value: header },
      ...sends,
      { process: 1, type: 'invoke', f: 'poll', value: [['poll']], drain: true },
      { process: 1, type: 'ok', f: 'poll', value: [['poll', { 'a-0': read.map(one => [one, one]) }]], drain: true },
    ]
    return checkHistory(events.map((event, time) => ({ ...event, time })) as never).verdict
  }

  it.each([
    [[0, 1], {}, 'valid'],
    [[1], {}, 'invalid'],
    [[0, 1], { config: { ...config, uncleanLeaderElection: true } }, 'valid'],
    [[1], { config: { ...config, uncleanLeaderElection: true } }, 'unknown'],
    [[0, 1], { events: 8 }, 'unknown'],
    [[0, 1], { unknown: 'a stall' }, 'unknown'],
    [[1], { unknown: 'a stall' }, 'invalid'],
    [[1], { excuse: 'a short expiry' }, 'unknown'],
  ])('makes the reads %j with %j %s', (read, changes, verdict) => {
    expect(verdictOf(read, changes)).toBe(verdict)
  })

  it('is refused in a newer format', () => {
    expect(() => verdictOf([0, 1], { format: 2 })).toThrow(trialError('input'))
  })
})

it('the relay keeps the order of responses, also if it answers a request itself', async () => {
  const plan = planForCluster('a', { ...DEFAULT_GENERATE_OPTIONS, operations: 1 }, findWorkload('bank')!, {
    nodeIds: [1],
    lacked: [],
  })
  const broker = {
    ready: Promise.resolve(),
    closed: new Promise(() => {}),
    versions: {},
    send: () => sleep(5, { body: {} }),
  }
  const cluster = { brokers: new Map([[1, {}]]), connect: () => broker, producerIds: new ProducerIdAliases() }
  const backend = new RunningBackend(plan, cluster as never, 'p-')
  backend.clock.enter = (_, action) => action()
  const answered: number[] = []
  const client = { send: ({ apiKey }: Frame) => answered.push(apiKey), onFrame: (_: object) => {} }
  const env = { network: { listen: (_: number, accept: (one: object) => void) => accept(client) } }
  backend.startServer(env as never, plan.cluster, plan.cluster.servers[0]!)
  const asked = [ApiKey.ListOffsets, ApiKey.ApiVersions]
  for (const apiKey of asked) client.onFrame({ apiKey, apiVersion: 3, body: {} })
  await expect.poll(() => answered.length).toBe(2)
  expect(answered).toEqual(asked)
})

/** Sends a record to the topic `other`, or prints the offsets of each topic that is not internal. */
const OTHER_CLIENT = `const { Kafka } = require(${JSON.stringify(join(PACKAGE, 'node_modules/kafkajs'))})
const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: 0 })
async function send(producer) {
  await producer.connect()
  await producer.send({ topic: 'other', messages: [{ value: 'a' }] })
}
async function print(admin) {
  await admin.connect()
  for (const topic of await admin.listTopics()) {
    if (topic.startsWith('__')) continue
    for (const { low, high } of await admin.fetchTopicOffsets(topic)) console.log(topic, low, 'to', high)
  }
}
(process.argv[2] === 'send' ? send(kafka.producer()) : print(kafka.admin())).then(() => process.exit())`

it('a campaign is valid on a served cluster, and leaves only the topic that it has found there', GUARD, async () => {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'other.cjs'), OTHER_CLIENT)
  const node = `'${process.execPath}'`
  const run =
    `${node} '${MAIN}' run transactions offsets --seed 1 --seeds 2 --jobs 1 --sim-time 1s --ops 20 --faults none ` +
    '--out own --reporter json=result.json --bootstrap-server "$KAFKA_BOOTSTRAP_SERVERS" > /dev/null'
  const script = `${node} other.cjs send && ${run} && ${node} other.cjs print`
  const serve = 'serve --port 0 --faults none --topic other:1 -- sh -c'.split(' ')
  const { stdout, stderr } = await trialInNewProcess(cwd, ...serve, script)
  expect(stdout, stderr).toBe('other 0 to 1\n')
  expect(JSON.parse(readFileSync(join(cwd, 'result.json'), 'utf8'))).toMatchObject({ trials: 2, valid: 2 })
})
