/** Puts the internal topics of a cluster on one broker, and waits until its coordinators serve. */
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../src/kafka/protocol/errors.ts'
import { BROKERS, type Cluster, CONTROLLER, COORDINATOR } from './cluster.ts'
import { type Answer, ask, type Request } from './connection.ts'
import { MARKER } from './markers.ts'

const OFFSETS = '__consumer_offsets'
/** With the broker that has the only replica. */
const TOPICS = {
  kraft: { [OFFSETS]: COORDINATOR, __transaction_state: COORDINATOR, __share_group_state: COORDINATOR },
  zookeeper: { [OFFSETS]: COORDINATOR, __transaction_state: COORDINATOR, [MARKER]: CONTROLLER },
}
const DESCRIBE_CLUSTER = { apiKey: ApiKey.DescribeCluster, apiVersion: 0, body: {} }
const ATTEMPTS = 900
const PAUSE_MS = 100

/** With these errors a coordinator says that it does not serve yet. */
const NOT_YET = [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.NOT_COORDINATOR]

export function awaitController(cluster: Cluster): Promise<void> {
  return repeat(cluster, CONTROLLER, DESCRIBE_CLUSTER, text => text.includes(`"controllerId":${CONTROLLER}`))
}

export async function createInternalTopics(cluster: Cluster): Promise<void> {
  const configs = [{ name: 'cleanup.policy', value: 'compact' }]
  const topics = Object.entries(TOPICS[cluster.setup.metadata]).map(([name, broker]) => {
    const assignments = [{ partitionIndex: 0, brokerIds: [broker] }]
    return { name, numPartitions: -1, replicationFactor: -1, assignments, configs }
  })
  await repeat(cluster, CONTROLLER, DESCRIBE_CLUSTER, text => BROKERS.every(id => text.includes(`"brokerId":${id}`)))
  await ask(cluster, CONTROLLER, { apiKey: ApiKey.CreateTopics, apiVersion: 7, body: { topics, timeoutMs: 30_000 } })
  await awaitCoordinators(cluster)
}

export async function awaitCoordinators(cluster: Cluster): Promise<void> {
  const isServed = (text: string): boolean => !NOT_YET.some(code => new RegExp(`"errorCode":${code}\\b`).test(text))
  const ofGroups = { apiKey: ApiKey.DescribeGroups, apiVersion: 5, body: { groups: ['none'] } }
  await repeat(cluster, COORDINATOR, ofGroups, isServed)
  // A broker refuses the first producers, until it has a block of ids.
  const body = { transactionalId: 'first', transactionTimeoutMs: 1_000 }
  await repeat(cluster, COORDINATOR, { apiKey: ApiKey.InitProducerId, apiVersion: 4, body }, isServed)
  await cluster.spreadMetadata()
  await cluster.wait(10 * PAUSE_MS)
}

/** Kafka's reads show a group that has no record only after the next write of its coordinator, for whatever group. */
export async function writeToGroupLog(cluster: Cluster): Promise<void> {
  const topics = [{ name: OFFSETS, partitions: [{ partitionIndex: 0, committedOffset: 0 }] }]
  await ask(cluster, COORDINATOR, { apiKey: ApiKey.OffsetCommit, apiVersion: 8, body: { groupId: 'marker', topics } })
}

async function repeat(cluster: Cluster, broker: number, request: Request, isReady: (text: string) => boolean) {
  let answer: Answer | undefined
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    answer = await ask(cluster, broker, request)
    if (typeof answer === 'object' && isReady(JSON.stringify(answer))) return
    await cluster.wait(PAUSE_MS)
  }
  throw new Error(`broker ${broker} did not become ready: ${JSON.stringify(answer)}`)
}
