/** Tests the changes that are proposed for a cluster, and which of them trials lead to. */
import { describe, expect, it } from 'vitest'
import { adviceFor } from '../../../../src/campaign/subjects/cluster-config/advice.ts'
import { CHANGES } from '../../../../src/campaign/subjects/cluster-config/changes.ts'
import { edited, editLines } from '../../../../src/campaign/subjects/cluster-config/cluster-edit.ts'
import { classesOf, isVoter } from '../../../../src/campaign/subjects/cluster-config/topic-classes.ts'
import type { DescribedCluster } from '../../../../src/config/described-cluster.ts'
import { LONG } from '../../../long.ts'
import {
  clusterOf,
  placedTopic,
  SAFE,
  serversIn,
  THREE_ZONES,
  trialsOf,
  TWO_BROKERS,
  TWO_SITES,
  withSettings,
} from './described.ts'

const proposed = (id: string, cluster: DescribedCluster) => CHANGES.find(change => change.id === id)!.of(cluster)

describe('a proposed change', () => {
  it('is only the flush for a cluster that follows all advice', () => {
    expect(CHANGES.filter(({ of }) => of(THREE_ZONES) !== undefined).map(({ id }) => id)).toEqual(['flush'])
  })

  it("leaves the brokers' default alone if a topic with two replicas has it too", () => {
    const topics = [placedTopic('three', [[0, 1, 2]]), placedTopic('two', [[0, 1]])]
    const cluster = { ...withSettings(THREE_ZONES, { minInsyncReplicas: 1 }), topics }
    const after = classesOf(edited(cluster, proposed('min-isr', cluster)!.edit))
    expect(after.map(({ minIsr }) => minIsr)).toEqual([2, 1, 2, 2])
  })

  it('leaves no rack with half of the voters', () => {
    const { servers } = edited(TWO_SITES, proposed('voters', TWO_SITES)!.edit)
    expect(new Set(servers.filter(isVoter).map(({ rack }) => rack)).size).toBe(3)
    expect(servers.filter(isVoter)).toHaveLength(3)
  })

  it('adds a fifth voter to two in each of two sites', () => {
    const cluster = clusterOf(serversIn(1, ['broker', 'controller'], ['a', 'a', 'b', 'b']), SAFE)
    const { servers } = edited(cluster, proposed('voters', cluster)!.edit)
    expect(servers.filter(isVoter).map(({ rack }) => rack)).toEqual(['a', 'a', 'b', 'b', 'rack of controller-5'])
  })
})

describe('a printed change', () => {
  const printed = (id: string, cluster: DescribedCluster) => editLines(cluster, proposed(id, cluster)!.edit)
  const command = expect.stringMatching(/^kafka-configs.* --entity-default --add-config min.insync.replicas=2$/)

  it('sets min ISR for the running cluster if it has or gets ELR, with which files no longer count', () => {
    const linesOf = (id: string, cluster: DescribedCluster) => printed(id, cluster).flatMap(({ lines }) => lines)
    expect(linesOf('min-isr', withSettings(THREE_ZONES, { minInsyncReplicas: 1 }))).toContainEqual(command)
    expect(linesOf('elr', TWO_BROKERS)).toContainEqual(command)
    expect(linesOf('min-isr', TWO_BROKERS)).not.toContainEqual(command)
  })

  it('is also for separate controllers if their setting decides', () => {
    const whereIn = (cluster: DescribedCluster) =>
      printed('clean-elections', withSettings(cluster, { uncleanLeaderElectionEnable: true }))[0]!.where
    expect(whereIn(TWO_BROKERS)).toContain('controllers')
    expect(whereIn(THREE_ZONES)).toBe('server.properties')
  })
})

describe('advice', () => {
  const advised = async (cluster: DescribedCluster) =>
    (await adviceFor(trialsOf(cluster))).filter(({ isAdvised }) => isAdvised).map(({ id }) => id)

  it('does not tell two brokers that min ISR 2 will do', LONG, async () => {
    const advice = await adviceFor(trialsOf(TWO_BROKERS))
    expect(advice[0]).toMatchObject({ id: 'more-replicas', isAdvised: true, costs: [] })
    expect(advice[0]!.fixes).toMatchObject([{ kind: 'maintenance-disk', harm: 'loss' }])
    expect(advice[0]!.edits.flatMap(({ lines }) => lines)).toContain('min.insync.replicas=2')
    const costs = [{ kind: 'rolling-restart', harm: 'stop' }]
    expect(advice.find(({ id }) => id === 'min-isr')).toMatchObject({ isAdvised: false, fixes: [], costs })
  })

  it('has a flush for each write only if a requirement needs it', LONG, async () => {
    const trials = trialsOf(THREE_ZONES)
    expect(await adviceFor(trials, ['broker'])).toEqual([])
    expect(await adviceFor(trials, ['power'])).toMatchObject([{ id: 'flush', isAdvised: true }])
  })

  it('moves a voter of two sites to a third', LONG, async () => {
    expect(await advised(TWO_SITES)).toEqual(['more-replicas', 'voters', 'elr'])
  })

  it('joins two changes of which neither helps alone', LONG, async () => {
    const cluster = withSettings(THREE_ZONES, { defaultReplicationFactor: 1 })
    const [first] = await advised({ ...cluster, producer: { acks: 1, enableIdempotence: false } })
    expect(first).toBe('acks-all+more-replicas')
  })
})
