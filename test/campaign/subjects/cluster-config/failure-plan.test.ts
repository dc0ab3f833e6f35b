/** Tests which failures are distinct, and to which partitions and brokers a cluster is reduced. No plan runs here. */
import { describe, expect, it } from 'vitest'
import { ExposedPartitions } from '../../../../src/campaign/subjects/cluster-config/exposed-partitions.ts'
import { planOf } from '../../../../src/campaign/subjects/cluster-config/failure-plan.ts'
import {
  FAILURE_KINDS,
  type FailureKind,
  FailureList,
} from '../../../../src/campaign/subjects/cluster-config/failures.ts'
import { brokersIn, classesOf } from '../../../../src/campaign/subjects/cluster-config/topic-classes.ts'
import { brokersOf } from '../../../../src/config/cluster.ts'
import type { DescribedCluster } from '../../../../src/config/described-cluster.ts'
import { planProblem } from '../../../../src/stored/plans/plan-problems.ts'
import { LONG } from '../../../long.ts'
import {
  clusterOf,
  ephemeral,
  placedTopic,
  SAFE,
  serversIn,
  THREE_ZONES,
  TWO_SITES,
  WITH_ZOOKEEPER,
  withSettings,
} from './described.ts'

function plansOf(kind: FailureKind, cluster: DescribedCluster) {
  const exposed = classesOf(cluster).map(one => new ExposedPartitions(one, brokersIn(cluster)))
  const tried = new FailureList(cluster, exposed).of(kind).filter(({ notTried }) => notTried === undefined)
  return tried.map(failure => ({ failure, ...planOf(cluster, exposed, failure, '1') }))
}

const RACKS = Array.from({ length: 30 }, (_, index) => `z${index % 3}`)
const LARGE = clusterOf(
  [...serversIn(1, ['broker'], RACKS), ...serversIn(101, ['controller'], RACKS.slice(0, 3))],
  SAFE,
)
const spread = (name: string) =>
  placedTopic(
    name,
    Array.from({ length: 28 }, (_, index) => [index + 1, index + 2, index + 3]),
  )

describe('classes of topics', () => {
  it('differ in their effective settings, and in their spread over racks', () => {
    const topics = [
      spread('a'),
      { ...spread('b'), configs: { 'min.insync.replicas': '2' } },
      { ...spread('c'), configs: { 'min.insync.replicas': '1' } },
      placedTopic('d', [[1, 4, 2]]),
    ]
    const classes = classesOf({ ...LARGE, topics }).map(({ topics }) => topics)
    expect(classes).toEqual([['a', 'b'], ['c'], ['d'], ['__consumer_offsets'], ['__transaction_state']])
  })
})

describe('distinct failures', () => {
  const aims = (kind: FailureKind, cluster: DescribedCluster) =>
    plansOf(kind, cluster).map(({ failure }) => failure.failing.map(([first]) => first!.nodeId))

  it('are one for equal brokers and racks, and one each for racks with other voters', () => {
    expect([aims('broker-power', THREE_ZONES), aims('rack-power', THREE_ZONES)]).toEqual([[[0]], [[0]]])
    expect(aims('rack-power', TWO_SITES)).toEqual([[1], [3]])
  })

  it('reach the only broker of a topic, and the only pair that shares a partition', LONG, () => {
    const cluster = { ...LARGE, topics: [spread('a'), placedTopic('single', [[17]]), placedTopic('pair', [[5, 24]])] }
    expect(aims('broker-disk', cluster).flat()).toContain(17)
    expect(aims('maintenance-disk', cluster).map(pair => pair.toSorted((a, b) => a - b))).toContainEqual([5, 24])
  })
})

describe('the plan of a failure', () => {
  it('has few of the brokers of a large cluster, and real replica lists with each kind of leader', () => {
    const [{ plan, partitions }] = plansOf('broker-power', { ...LARGE, topics: [spread('a')] }) as [
      ReturnType<typeof plansOf>[0],
    ]
    expect(brokersOf(plan.cluster).map(({ nodeId }) => nodeId).length).toBeLessThanOrEqual(5)
    expect(plan.topics[0]!.replicas).toEqual([
      [1, 2, 3],
      [2, 3, 1],
    ])
    expect(partitions.get('a')!.map(({ name }) => name)).toEqual(['a-0', 'a-0'])
  })

  it('places as many replicas in the failing rack as Kafka may', () => {
    const south = plansOf('rack-power', TWO_SITES)[1]!.plan
    expect(south.topics.at(-1)!.replicas![0]!.toSorted()).toEqual([1, 3, 4])
  })

  it('places replicas on ephemeral disks if Kafka may', () => {
    const servers = [...THREE_ZONES.servers, ...ephemeral(serversIn(3, ['broker'], ['a', 'b', 'c']))]
    expect(plansOf('rolling-restart', clusterOf(servers, SAFE))[0]!.plan.topics[0]!.replicas).toEqual([[3, 4, 5]])
  })

  it('does not exist if followers cannot leave the ISR in the time of a failure', () => {
    expect(plansOf('lag-disk', withSettings(THREE_ZONES, { replicaLagTimeMaxMs: 3_600_000 }))).toHaveLength(0)
  })

  it.each(FAILURE_KINDS)('%s is one that a token may hold', kind => {
    const plans = [TWO_SITES, WITH_ZOOKEEPER, LARGE].flatMap(cluster => plansOf(kind, cluster))
    expect(plans.length).toBeGreaterThan(1)
    expect(plans.map(({ plan }) => planProblem(plan))).toEqual(plans.map(() => undefined))
  })

  it('is refused in a token if a replica list names no broker', () => {
    const { plan } = plansOf('broker-killed', THREE_ZONES)[0]!
    const topics = [placedTopic('a', [[0, 1, 7]])]
    expect(planProblem({ ...plan, topics })).toContain('plan.topics[0]')
  })
})
