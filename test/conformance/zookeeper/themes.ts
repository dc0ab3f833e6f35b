/** The themes of ZooKeeper mode: those of KRaft that Kafka 3.9 can have, in its versions, and two of its own. */
import { SERVED_VERSIONS } from '../../../src/kafka/broker/control-plane/zookeeper/zookeeper-apis.ts'
import { apiDescription, ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { BROKER_RESOURCE } from '../../../src/kafka/metadata/metadata-image.ts'
import { CONTROLLER, COORDINATOR } from '../cluster.ts'
import { type Move, move as moveOf, type Theme } from '../move.ts'
import { CLASSIC_GROUPS } from '../moves/classic-groups.ts'
import { CONSUMER_GROUPS } from '../moves/consumer-groups.ts'
import { LOG } from '../moves/log.ts'
import { SETTINGS } from '../moves/settings.ts'
import { TOPIC_ADMINISTRATION } from '../moves/topics.ts'
import { TRANSACTIONS } from '../moves/transactions.ts'
import { WHOLE_CLUSTER } from '../moves/whole-cluster.ts'
import { CONTROL_REQUESTS } from './control-requests.ts'
import { REPLICAS } from './replicas.ts'

/** No broker forwards these. */
const FOR_CONTROLLER: readonly number[] = [
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.CreatePartitions,
  ApiKey.ElectLeaders,
  ApiKey.AlterPartitionReassignments,
  ApiKey.ListPartitionReassignments,
  ApiKey.AlterUserScramCredentials,
  ApiKey.UpdateFeatures,
  ApiKey.AlterPartition,
  ApiKey.ControlledShutdown,
  ApiKey.AllocateProducerIds,
]

function mostlyToController(move: Move): Move {
  if (!FOR_CONTROLLER.includes(move.apiKey)) return move
  return { ...move, draw: turn => ({ ...move.draw(turn), broker: turn.dice.usually(CONTROLLER, 1, 2) }) }
}

/** An API that 3.9 does not serve keeps all its versions. */
function inServedVersions(move: Move): Move {
  const served = SERVED_VERSIONS.find(({ apiKey }) => apiKey === move.apiKey)
  if (served === undefined) return move
  const [least, most] = move.versions ?? [served.minVersion, served.maxVersion]
  return { ...move, versions: [least, Math.min(most, served.maxVersion)] }
}

/** An empty request in each of the versions that are newer than 3.9. */
const TOO_NEW = SERVED_VERSIONS.flatMap(({ apiKey, maxVersion }): Move[] => {
  const { max } = apiDescription(apiKey)
  return maxVersion < max ? [{ apiKey, weight: 1, versions: [maxVersion + 1, max], draw: () => ({ body: {} }) }] : []
})

const OF_CONSUMER_GROUPS = CONSUMER_GROUPS.moves
  .filter(({ apiKey }) => apiKey === ApiKey.ConsumerGroupHeartbeat || apiKey === ApiKey.ConsumerGroupDescribe)
  .map(move => ({ ...move, weight: 1 }))

const DESCRIBE_BROKER = moveOf('DescribeConfigs', 1, ({ dice }) => ({
  body: {
    resources: [{ resourceType: BROKER_RESOURCE, resourceName: String(COORDINATOR), configurationKeys: null }],
    includeSynonyms: dice.withProbability(0.5),
  },
}))

function inZooKeeperMode(theme: Theme, further: readonly Move[] = []): Theme {
  return {
    ...theme,
    metadata: 'zookeeper',
    opening: theme.opening.map(inServedVersions),
    moves: [...theme.moves.map(mostlyToController).map(inServedVersions), ...further],
    ending: theme.ending?.map(inServedVersions) ?? [],
  }
}

export const ZOOKEEPER_THEMES: readonly Theme[] = [
  ...[LOG, TRANSACTIONS, CLASSIC_GROUPS, TOPIC_ADMINISTRATION, SETTINGS].map(theme => inZooKeeperMode(theme)),
  inZooKeeperMode({ ...WHOLE_CLUSTER, ending: [...(WHOLE_CLUSTER.ending ?? []), DESCRIBE_BROKER] }, [
    ...OF_CONSUMER_GROUPS.map(inServedVersions),
    ...TOO_NEW,
  ]),
  inZooKeeperMode(CONTROL_REQUESTS),
  inZooKeeperMode(REPLICAS),
]
