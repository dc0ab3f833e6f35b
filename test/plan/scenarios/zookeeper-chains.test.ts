/** Each chain of faults of ZooKeeper mode brings about what it is named for, and the world copes with it. */
// @module-tag long
import { expect, it } from 'vitest'
import { servedPlan } from '../../../src/backend/served/served-plan.ts'
import { stateOf } from '../../../src/backend/served/cluster-state.ts'
import { checkSettingIn, withSetting } from '../../../src/config/settings/server-settings.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { Fault, FaultAction } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { CHAINS } from '../../../src/plan/scenarios/zookeeper/zookeeper.ts'
import { runPlan, runServed } from '../../../src/trial/run-plan.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { served } from '../../../workloads/served.ts'
import { LONG } from '../../long.ts'

const OPTIONS: GenerateOptions = { ...DEFAULT_GENERATE_OPTIONS, metadata: 'zookeeper' }

/** A mark, or fields of an observation. */
const SIGNS: Readonly<Record<string, string | object>> = {
  'a lost session': 'session-expired',
  'a zombie controller': { kind: 'controller-write-fenced' },
  'a request to a deposed controller': 'request-to-cached-controller',
  'an unseen bounce': 'broker-bounced',
  'a lost response of ZooKeeper': { kind: 'isr-change-met-own-write' },
  'a slow registration': 'stalled-at-broker-registration',
  'an uncommitted expiry': { kind: 'zk-registration-refused', owner: 'unknown-session' },
  'a late control request': { kind: 'control-request', isLate: true },
  'held control requests': { kind: 'message-held' },
  'a late AlterPartition': { kind: 'alter-partition-rejected' },
  'an AlterPartition after a shutdown': { kind: 'alter-partition-rejected' },
  'a repeated AlterPartition': { kind: 'fault', fault: 'break' },
  'a failover while a broker comes or goes': 'controller-failover',
  'a start before a failover': 'stalled-at-controller-event',
  'a stalled controller': 'stalled-at-controller-write',
  'the last ISR member dies': { kind: 'unclean-replica-trusted' },
  'a failover amid a change of a topic': 'controller-failover',
  'a stalled reassignment': { kind: 'message-held' },
  'a late deletion of a replica': { kind: 'control-request', api: 'StopReplica', isLate: true },
  'a late StopReplica': { kind: 'control-request', api: 'StopReplica', isLate: true },
  'concurrent changes of a topic': { kind: 'zk-update-overwritten' },
  'a write that only the leader logs': 'zab-trunc',
  'crashes amid a broadcast': 'ensemble-election',
  'an interrupted synchronization': 'stalled-at-zk-sync-sent',
  'crashes after a new epoch': { kind: 'zk-epoch-before-log' },
  'a ZooKeeper server with an empty disk': 'zab-snap',
}

const has = (event: Observation, fields: object): boolean =>
  Object.entries(fields).every(([name, value]) => (event as Record<string, unknown>)[name] === value)

it('every chain shows its sign in one of its first plans', () => {
  const missing = new Set(CHAINS.map(({ words }) => words))
  for (let n = 0; n < 2_000 && missing.size > 0; n++) {
    const plan = generatePlan(`p${n}`, OPTIONS, produceConsume)
    const words = plan.swarm.find(one => missing.has(one))
    if (words === undefined) continue
    const sign = SIGNS[words]!
    const observe = (event: Observation): void =>
      void (typeof sign === 'object' && has(event, sign) && missing.delete(words))
    const { marks } = runPlan(plan, produceConsume, { checkers: [], observers: [{ observe }] })
    if (typeof sign === 'string' && marks[sign]! > 0) missing.delete(words)
  }
  expect([...missing]).toEqual([])
})

function runWith(...actions: readonly (readonly [atMs: number, FaultAction])[]) {
  const plan = generatePlan('a', { ...OPTIONS, profile: 'safe', small: 'no-faults' }, produceConsume)
  const faults = actions.map(([atMs, action], id): Fault => ({ id, when: { at: atMs * 1_000 }, action }))
  return runPlan({ ...plan, faults }, produceConsume)
}

it('a broker that meets its old znode is restarted until it can register', () => {
  const { verdict, marks } = runWith([
    100,
    { kind: 'crash', machine: false, target: { host: 'broker-2' }, durationUs: 1_000 },
  ])
  expect(marks['registration-refused']).toBeGreaterThan(1)
  expect(marks).toMatchObject({ 'session-expired': 1, 'ensemble-election': 0 })
  expect(verdict).toBe('valid')
})

it('a ZooKeeper server loses its disk only while all others have its writes', () => {
  const replace = (host: string): FaultAction => ({ kind: 'replace-disk', target: { host }, durationUs: 300_000 })
  const { verdict, marks, skippedFaults } = runWith([100, replace('zookeeper-201')], [200, replace('zookeeper-202')])
  expect(skippedFaults.map(({ id }) => id)).toEqual([1])
  expect(marks['fault replace-disk']).toBe(1)
  expect(verdict).toBe('valid')
})

it(
  'a served cluster shows its ensemble and its controller, and takes only the settings of its mode',
  LONG,
  async () => {
    const server = withSetting({}, 'zookeeper.session.timeout.ms', '900')
    const plan = servedPlan(
      {
        metadata: 'zookeeper',
        brokers: 3,
        topics: [{ name: 'orders', partitions: 1 }],
        server,
        seed: 'a',
        beyondBudget: false,
      },
      2e12,
    )
    expect(plan.cluster.server.zookeeper).toEqual({ sessionTimeoutMs: 900, tickTimeMs: 100 })
    await runServed(plan, served, async trial => {
      const { healthy, controllers, ensemble } = stateOf(trial, host => host)
      expect(healthy).toBe(true)
      expect(controllers).toMatchObject([{ host: trial.view.activeController, active: true }])
      expect(ensemble!.map(({ leader }) => leader).sort()).toEqual([false, false, true])
    })
    expect(() => checkSettingIn('zookeeper', 'broker.session.timeout.ms')).toThrow(
      expect.objectContaining({ code: 'usage' }),
    )
    expect(() => checkSettingIn('kraft', 'zookeeper.session.timeout.ms')).toThrow(
      expect.objectContaining({ code: 'usage' }),
    )
  },
)
