/** Finds the settings of servers under which a real cluster would act otherwise than the simulated one. */
import type { ServerConfig } from '../../config/cluster.ts'
import { type DescribedTopic, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../config/described-cluster.ts'
import { type ClusterBasis, effectiveText, serversOf } from './broker-settings.ts'
import type { FoundParts } from './found.ts'
import { isBroker, isController } from './nodes.ts'
import { placeText, textOf } from '../places.ts'
import { isBefore, releaseIn } from './releases.ts'
import { MIN_ISR, UNCLEAN } from './setting-names.ts'

export interface DoubtedCluster extends ClusterBasis {
  readonly server: ServerConfig
  readonly topics: readonly DescribedTopic[]
  readonly acks: number
}

type Limits = NonNullable<Parameters<FoundParts['doubt']>[2]>

interface Unsupported {
  readonly code: string
  readonly matters: (text: string) => boolean
  readonly limits?: Limits
}

const isOldFormat = (text: string): boolean => isBefore(releaseIn(text), '0.11')
const placement = (limits: Limits): Unsupported => ({ code: 'replica-placement', matters: () => true, limits })

const UNSUPPORTED: Readonly<Record<string, Unsupported>> = {
  'confluent.log.placement.constraints': placement({}),
  'confluent.offsets.topic.placement.constraints': placement({ topics: [OFFSETS_TOPIC] }),
  'confluent.transaction.state.log.placement.constraints': placement({ topics: [TRANSACTIONS_TOPIC] }),
  'offsets.commit.required.acks': {
    code: 'commit-acks',
    matters: text => text !== '-1',
    limits: { topics: [OFFSETS_TOPIC] },
  },
  // Without leader epochs, a follower truncates to its high watermark (KIP-101, KIP-279).
  'log.message.format.version': { code: 'old-release', matters: isOldFormat },
  'inter.broker.protocol.version': { code: 'old-release', matters: text => isBefore(releaseIn(text), '2.0') },
  'elasticstream.enable': { code: 'other-storage', matters: text => /^true$/i.test(text) },
}

export const UNSUPPORTED_SETTINGS = Object.keys(UNSUPPORTED)

/** @returns the names of the settings that have caused a doubt */
export function addDoubts(cluster: DoubtedCluster, found: FoundParts): ReadonlySet<string> {
  const names = new Set<string>()
  for (const { settings } of serversOf(cluster.nodes))
    for (const [name, { code, matters, limits }] of Object.entries(UNSUPPORTED)) {
      const text = textOf(settings.get(name))
      if (text === undefined || !matters(text) || names.has(name)) continue
      names.add(name)
      found.doubt(code, `The effect of ${name} (${placeText(settings.get(name)!.place)}) is not simulated.`, limits)
    }
  doubtMinIsr(cluster, found)
  if (cluster.metadata === 'kraft') doubtControllers(cluster, found)
  return names
}

/** The topics of which something holds. Those that no file declares have the brokers' defaults. */
function topicsWhere({ server, topics }: DoubtedCluster, holds: (topic: DescribedTopic) => boolean): Limits {
  const undeclared = (name: string, replicationFactor: number, configs = {}): DescribedTopic =>
    topics.find(topic => topic.name === name) ?? { name, partitions: 1, replicationFactor, configs }
  const all = new Set([
    ...topics,
    undeclared(OFFSETS_TOPIC, server.offsetsTopicReplicationFactor),
    undeclared(TRANSACTIONS_TOPIC, server.transactionStateLogReplicationFactor, {
      [MIN_ISR]: String(server.transactionStateLogMinIsr),
      [UNCLEAN]: 'false',
    }),
  ])
  const names = (wanted: boolean): string[] => [...all].filter(one => holds(one) === wanted).map(one => one.name)
  return holds(undeclared('', server.defaultReplicationFactor))
    ? { exceptTopics: names(false) }
    : { topics: names(true) }
}

function doubtMinIsr(cluster: DoubtedCluster, found: FoundParts): void {
  const { release, server, acks } = cluster
  if (release !== undefined && !isBefore(release, '3.7')) return
  const isTooHigh = ({ name, configs, replicationFactor }: DescribedTopic): boolean =>
    (acks === -1 || name === OFFSETS_TOPIC || name === TRANSACTIONS_TOPIC) &&
    Number(configs[MIN_ISR] ?? server.minInsyncReplicas) > replicationFactor
  found.doubt(
    'min-isr-above-replicas',
    `${MIN_ISR} is above the replication factor. Before Kafka 3.7, every write with acks=all then fails. ` +
      (release === undefined ? 'Use --release.' : 'Lower it, or add replicas.'),
    { ...topicsWhere(cluster, isTooHigh), about: 'writes', canOnlyHarm: true },
  )
}

/** With KRaft, some defaults of topics are taken from the file of the active controller. */
function doubtControllers(cluster: DoubtedCluster, found: FoundParts): void {
  const { server, release, nodes } = cluster
  const separate = serversOf(nodes.filter(node => !isBroker(node)))
  const differing = (name: string, value: unknown) =>
    found.setByFlag.has(name) ? undefined : separate.find(one => effectiveText(one, name, release) !== String(value))
  const isUnclean = ({ configs }: DescribedTopic): boolean =>
    (configs[UNCLEAN] ?? String(server.uncleanLeaderElectionEnable)) === 'true'
  if (isBefore(release, '3.9'))
    found.doubt(
      'unclean-in-kraft',
      `With KRaft, Kafka ${release} ignores ${UNCLEAN}, but the simulated controller follows it, as 3.9 does.`,
      topicsWhere(cluster, isUnclean),
    )
  const decided = [
    [UNCLEAN, server.uncleanLeaderElectionEnable, !isBefore(release, '3.9'), 'With KRaft'],
    [MIN_ISR, server.minInsyncReplicas, server.eligibleLeaderReplicasEnable, 'With eligible leader replicas'],
  ] as const
  for (const [name, value, applies, condition] of decided) {
    const other = applies ? differing(name, value) : undefined
    if (other !== undefined)
      found.doubt(
        'controller-setting',
        `${condition}, the controllers' ${name} decides, and that of ${other.name ?? other.place.file} differs from ` +
          `the brokers'. Give all servers the same value, or choose with --set ${name}=VALUE.`,
        topicsWhere(cluster, ({ configs }) => !(name in configs)),
      )
    const isGiven = serversOf(nodes).some(({ settings }) => settings.has(name))
    if (applies && isGiven && serversOf(nodes.filter(isController)).length === 0)
      found.assume(
        'controller-setting',
        `The controllers have the same ${name} as the brokers. ${condition}, theirs decides.`,
      )
  }
  if (differing('default.replication.factor', server.defaultReplicationFactor) !== undefined)
    found.assume(
      'controller-setting',
      "New topics get the brokers' default.replication.factor. The controllers have another, which applies when an " +
        'admin client creates a topic without a replication factor.',
    )
}
