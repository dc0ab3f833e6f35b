/** Coincidences, unusual settings and bad requests in generated plans. */
import { expect, it } from 'vitest'
import { fits } from '../../../src/base/schema.ts'
import { serverConfigSchema } from '../../../src/config/server-schema.ts'
import { SERVER_RANGES, withRoomToLinger } from '../../../src/config/settings/setting-ranges.ts'
import {
  POINTS_BY_NEED,
  type PointNeed,
  pointsThatNeed,
  STALL_POINT_NAMES,
} from '../../../src/simulator/api/pause-points.ts'
import { drawCoincidence } from '../../../src/nemesis/draw-coincidence.ts'
import { faultSchema, targetsOf } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { drawPlan } from '../../../src/plan/generate-plan.ts'
import { drawBasis } from '../../../src/plan/plan-basis.ts'
import { describeElement } from '../../../src/plan/shrink/describe-element.ts'
import { elementsOf, keepElements } from '../../../src/plan/shrink/elements.ts'
import { drawOne, rootOf } from '../../../src/plan/seed-random.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { drawnPlans } from '../fixture.ts'
import { LONG } from '../../long.ts'

const plans = drawnPlans(130)
const withWord = (word: string) => plans.filter(({ swarm }) => swarm.includes(word))

it('coincidences stall at every pause point, and the next fault mostly aims at the stalled node', LONG, () => {
  const { schedule } = drawPlan('any', DEFAULT_GENERATE_OPTIONS, produceConsume)
  const coincidence = drawCoincidence(
    {
      ...schedule.bounds,
      families: DEFAULT_GENERATE_OPTIONS.families,
      has: Object.keys(POINTS_BY_NEED) as PointNeed[],
      partitions: [{ topic: 'a', partition: 0 }],
      mayMoveLeaders: true,
      others: [0],
    },
    1,
  )
  const { random } = rootOf('coincidences')
  const all = Array.from({ length: 900 }, () => drawOne(coincidence, random))
  expect(all.flat().filter(fault => !fits(faultSchema, fault))).toEqual([])
  const points = all.flatMap(([first]) => (first!.action.kind === 'stall' ? [first!.action.point] : []))
  expect(new Set(points)).toEqual(new Set(STALL_POINT_NAMES))
  const aimed = all.filter(([, next]) => targetsOf(next!.action).some(one => 'role' in one && one.role === 'struck'))
  expect(aimed.length).toBeGreaterThan(all.length * 0.4)
})

it('a plan stalls only at points that it can reach', () => {
  const impossible = [...pointsThatNeed('zookeeper'), ...pointsThatNeed('defects'), ...pointsThatNeed('shares')]
  const points = withWord('coincidences')
    .filter(({ workload }) => workload !== 'share-queue')
    .flatMap(({ faults }) => faults.flatMap(({ action }) => (action.kind === 'stall' ? [action.point] : [])))
  expect(points.length).toBeGreaterThan(30)
  expect(points.filter(point => impossible.includes(point))).toEqual([])
})

it('each setting of servers with a list of values gets one of them, and stays within what a plan file may have', () => {
  const servers = withWord('unusual settings').map(({ cluster }) => cluster.server)
  expect(servers.filter(server => !fits(serverConfigSchema, server))).toEqual([])
  const untried = Object.entries(SERVER_RANGES).filter(
    ([name, range]) => Array.isArray(range) && !servers.some(server => range.includes(server[name as never])),
  )
  expect(untried).toEqual([])
})

it('checkers are told the session timeout that a member has', () => {
  const members = withWord('unusual settings').flatMap(({ clients, cluster: { server } }) =>
    clients.flatMap(client => {
      if (client.kind !== 'app' || client.groupSessionTimeoutMs === undefined) return []
      const { groupProtocol, sessionTimeoutMs } = client.consumer
      const actual = groupProtocol === 'consumer' ? server.groupConsumerSessionTimeoutMs : sessionTimeoutMs
      return [[client.groupSessionTimeoutMs, actual]]
    }),
  )
  expect(members.length).toBeGreaterThan(10)
  expect(members.filter(([told, actual]) => told !== actual)).toEqual([])
})

it('shrinking restores the unusual settings that it does not keep', () => {
  const name = 'brokerHeartbeatIntervalMs'
  const plan = plans.find(({ unusual }) => unusual?.some(setting => setting.name === name))!
  const elements = elementsOf(plan)
  const keep = (...names: string[]) =>
    keepElements(
      plan,
      elements,
      elements.map(element => element.kind !== 'setting' || names.includes(element.name)),
    )!
  const none = keep()
  const one = keep(name)
  const { server } = drawBasis(
    plan.seed,
    { ...DEFAULT_GENERATE_OPTIONS, workload: plan.workload },
    findWorkload(plan.workload)!,
    rootOf(plan.seed).random,
  ).cluster
  expect(none.unusual).toBeUndefined()
  expect(none.cluster.server[name]).toBe(server[name])
  expect(none.clients).not.toEqual(keep(...plan.unusual!.map(setting => setting.name)).clients)
  expect(one.cluster.server).toEqual({ ...none.cluster.server, [name]: plan.cluster.server[name] })
  expect(one.unusual).toEqual([{ of: 'server', name, former: server[name] }])
  expect(describeElement(one, { kind: 'setting', name })).toContain(`interval.ms=${plan.cluster.server[name]}`)
})

it('a producer that lingers longer gets a delivery timeout that Kafka accepts', () => {
  const hasty = { lingerMs: 30, requestTimeoutMs: 400, deliveryTimeoutMs: 400 }
  expect(withRoomToLinger(hasty).deliveryTimeoutMs).toBe(430)
  expect(withRoomToLinger({ ...hasty, requestTimeoutMs: 200 }).deliveryTimeoutMs).toBe(400)
})

it('plans of a profile keep their settings, and get no bad requests', () => {
  expect(withWord('bad requests').length).toBeGreaterThan(10)
  const words = drawnPlans(30, { profile: 'safe' }).flatMap(({ swarm }) => swarm)
  expect(words.filter(word => word === 'unusual settings' || word === 'bad requests')).toEqual([])
})
