/** Tests how plans, settings and requests are made fit for real servers. */
import { describe, expect, it } from 'vitest'
import { fitToKafka, KAFKA_CAPABILITIES, stretchOf } from '../../../src/backend/kafka/fit-plan.ts'
import { bytesOf, clientIdOf, replacePorts, requestOf } from '../../../src/backend/kafka/relayed-frames.ts'
import { listenersOf, settingsOf } from '../../../src/backend/kafka/server-settings.ts'
import { fitCreation, LearnedPlacement } from '../../../src/backend/kafka/topic-creation.ts'
import { BROKER_CONFIGS } from '../../../src/config/settings/broker-configs.ts'
import { CHUNK, type Frame } from '../../../src/simulator/api/network.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { definitionOf } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { encodeFrame } from '../../../src/kafka/protocol/frame-bytes.ts'
import { planProblem } from '../../../src/stored/plans/plan-problems.ts'
import { WORKLOADS } from '../../../workloads/index.ts'

const PLANS = WORKLOADS.flatMap(workload =>
  ['a', 'b'].map(seed => generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload)),
)
const needsOf = ({ faults }: Plan) =>
  faults.flatMap(({ action, isMoment }) => (isMoment === true ? [] : definitionOf(action.kind).needs))

describe('a plan that fits Kafka', () => {
  it('is a valid plan with only the faults that real servers can be given', () => {
    expect(PLANS.flatMap(needsOf)).toEqual(expect.arrayContaining(['disks', 'clock']))
    const fitted = PLANS.map(plan => fitToKafka(plan))
    expect(fitted.flatMap(plan => planProblem(plan) ?? [])).toEqual([])
    expect(KAFKA_CAPABILITIES).toEqual(expect.arrayContaining(fitted.flatMap(needsOf)))
  })

  it('has all times longer by one factor, but for those that mean never', () => {
    const plan: Plan = {
      ...PLANS[0]!,
      topics: [
        {
          name: 't',
          partitions: 3,
          replicationFactor: 3,
          configs: { 'retention.ms': '500', 'segment.ms': '604800000' },
        },
      ],
      operations: [
        { id: 7, at: 10, client: 'client-1', f: 'alter-config', topic: 't', name: 'retention.ms', value: '20' },
      ],
      choices: {
        mode: 'explicit',
        fired: [
          { key: 'delay:a>b:0:1', value: 9 },
          { key: 'lossy:a:x.log:1', value: 9 },
          { key: 'interleave:broker-1:x:1', value: 9 },
        ],
      },
    }
    expect(fitToKafka(plan, 4)).toMatchObject({
      topics: [{ partitions: 3, configs: { 'retention.ms': '2000', 'segment.ms': '604800000' } }],
      operations: [{ id: 7, at: 40, value: '80' }],
      choices: { fired: [{ value: 36 }, { value: 9 }] },
      timing: { chaosUs: 4 * plan.timing.chaosUs },
      cluster: { server: { brokerSessionTimeoutMs: 4 * plan.cluster.server.brokerSessionTimeoutMs } },
    })
    expect(stretchOf(fitToKafka(plan))).toBe(1)
  })

  it('gives servers whole numbers, and ports on loopback', () => {
    for (const { cluster } of PLANS.map(plan => fitToKafka(plan))) {
      const [spec] = cluster.servers
      const settings = settingsOf(cluster, spec!, () => listenersOf(spec!, [1, 2, 3, 4]))
      const broken = Object.entries(settings).filter(
        ([name, value]) => /\.(?:ms|seconds|minutes)$/.test(name) && !/^-?\d+$/.test(String(value)),
      )
      expect(broken).toEqual([])
      expect(settings['listeners']).toMatch(/^PLAINTEXT:\/\/127\.0\.0\.1:2(?:,CONTROLLER:\/\/127\.0\.0\.1:4)?$/)
    }
  })

  it.each([1, 100])('keeps the times of groups within the bounds of a server if they grow by %i', stretch => {
    const maxima = [...BROKER_CONFIGS.keys()].filter(name => /^group\.(?:consumer|share)\.max\..*\.ms$/.test(name))
    const outside = PLANS.flatMap(plan => {
      const { cluster } = fitToKafka(plan, stretch * stretchOf(plan))
      const settings = settingsOf(cluster, cluster.servers[0]!, () => [])
      const valueOf = (name: string) => Number(settings[name] ?? BROKER_CONFIGS.get(name)!.standard)
      return maxima.filter(max => {
        const [min, value] = ['.min.', '.'].map(part => valueOf(max.replace('.max.', part)))
        return !(min! <= value! && value! <= valueOf(max))
      })
    })
    expect(maxima).toContain('group.consumer.max.heartbeat.interval.ms')
    expect([...new Set(outside)]).toEqual([])
  })
})

const request = (apiKey: number, apiVersion: number, body: object): Frame => ({
  apiKey,
  apiVersion,
  body,
  isResponse: false,
  correlationId: 5,
  clientId: 'raft-client-2',
})

it('a new topic gets the replicas of the simulation, and small segments by the internal setting', () => {
  const placement = new LearnedPlacement()
  for (const replicas of [
    [3, 1],
    [1, 2],
  ])
    placement.observe({ kind: 'partition-registered', topic: 't', partition: 0, replicas } as unknown as Observation)
  const topics = ['t', 'other'].map(name => ({
    name,
    numPartitions: 1,
    replicationFactor: 2,
    assignments: [],
    configs: [{ name: 'segment.bytes', value: name === 't' ? '400' : '2000000' }],
  }))
  expect(fitCreation(request(ApiKey.CreateTopics, 7, { topics }), placement, 600).body).toEqual({
    topics: [
      {
        name: 't',
        numPartitions: -1,
        replicationFactor: -1,
        assignments: [{ partitionIndex: 0, brokerIds: [3, 1] }],
        configs: [{ name: 'internal.segment.bytes', value: '400' }],
      },
      topics[1],
    ],
  })
})

it('a message between servers arrives unchanged, also of a version or with a field that 4.3.1 lacks', () => {
  const known = Buffer.from(encodeFrame(request(ApiKey.BrokerHeartbeat, 1, { brokerId: 2 })))
  const newer = Buffer.from(known)
  newer.writeInt16BE(99, 6)
  // One tagged field, 77, of one byte, in the place of none.
  const tagged = Buffer.concat([known.subarray(0, -1), Buffer.of(1, 77, 1, 42)])
  tagged.writeInt32BE(tagged.length - 4)
  const all = [known, newer, tagged]
  expect(all.map(bytes => Buffer.from(bytesOf(requestOf(bytes))))).toEqual(all)
  expect([known, newer].map(bytes => requestOf(bytes).apiKey)).toEqual([ApiKey.BrokerHeartbeat, CHUNK])
  expect(clientIdOf(newer)).toBe('raft-client-2')
})

it('clients are told the usual ports, wherever a response has one', () => {
  const body = { port: 15_000, coordinators: [{ port: 15_000, nodeId: 15_000 }, { port: -1 }], rack: null }
  replacePorts(body, new Map([[15_000, 9_092]]))
  expect(body).toEqual({ port: 9_092, coordinators: [{ port: 9_092, nodeId: 15_000 }, { port: -1 }], rack: null })
})
