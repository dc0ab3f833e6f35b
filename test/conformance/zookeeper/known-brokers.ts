/** Finds out what a client must know of the brokers to imitate the controller or a leader. */
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { BROKERS, type Cluster } from '../cluster.ts'
import { Connection } from '../connection.ts'
import type { KnownBroker, Memory } from '../memory.ts'

/** Above the epoch of any broker: zxids of the first few leaders of an ensemble. */
export const LATER_BROKER_EPOCH = 2 ** 36

/** The coordinator's epoch is outdated after its restart. No move depends on it. */
const known = new WeakMap<Cluster, Promise<KnownBroker[]>>()

export async function learnBrokers(cluster: Cluster, memory: Memory): Promise<void> {
  if (!known.has(cluster)) known.set(cluster, describeBrokers(cluster))
  memory.brokers = await known.get(cluster)!
}

async function describeBrokers(cluster: Cluster): Promise<KnownBroker[]> {
  const brokers: KnownBroker[] = []
  for (const id of BROKERS) brokers.push({ id, ...cluster.addressOf(id), epoch: await epochOf(cluster, id) })
  return brokers
}

/** No API tells a broker's epoch, so this searches for the lowest that it accepts in an empty StopReplica. */
async function epochOf(cluster: Cluster, broker: number): Promise<number> {
  const connection = new Connection(cluster, broker, 'conform')
  let stale = 0
  let accepted = LATER_BROKER_EPOCH
  while (accepted - stale > 1) {
    const brokerEpoch = Math.floor((stale + accepted) / 2)
    const body = { controllerEpoch: 0, brokerEpoch }
    const { answer } = await connection.send({ apiKey: ApiKey.StopReplica, apiVersion: 3, body })
    if ((answer as { errorCode?: number }).errorCode === ErrorCode.STALE_BROKER_EPOCH) stale = brokerEpoch
    else accepted = brokerEpoch
  }
  connection.close()
  return accepted
}
