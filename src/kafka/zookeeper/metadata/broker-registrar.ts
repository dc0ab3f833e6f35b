/** Creates the ephemeral znode of a broker (KafkaZkClient#registerBroker, CheckedEphemeral). */
import type { Task } from '../../../base/task.ts'
import { ANY_VERSION } from '../ensemble/session.ts'
import { brokerPath } from './paths.ts'
import { BrokerIdZNode, type BrokerInfo } from './zk-data.ts'
import { KeeperError, orThrow, type ZooKeeperClient } from './zookeeper-client.ts'

export class BrokerRegistrar {
  private readonly client: ZooKeeperClient
  /** The last session in which this process knows that it registered. */
  private registeredSessionId = -1
  /** A process whose first registration fails exits, and is started again. Later ones are not tried again. */
  private hasRegistered = false

  constructor(client: ZooKeeperClient) {
    this.client = client
  }

  /** Returns the broker epoch. @throws KeeperError */
  *register(broker: BrokerInfo): Task<number> {
    const path = brokerPath(broker.id)
    const data = BrokerIdZNode.encode(broker, this.client.env.wallClock())
    let epoch: number | undefined
    while (epoch === undefined) {
      // The response to a create has no stat, so Kafka sets the data in a second operation.
      const response = yield* this.client.request({
        op: 'multi',
        operations: [
          { op: 'create', path, data: null, mode: 'ephemeral' },
          { op: 'setData', path, data, version: 0 },
        ],
      })
      if (response.code === 'NODEEXISTS') epoch = yield* this.afterNodeExists(broker.id)
      else epoch = orThrow(response, path).results![1]!.stat!.czxid
    }
    this.registeredSessionId = this.client.sessionId
    this.hasRegistered = true
    return epoch
  }

  /** Returns the epoch if the znode belongs to the current session, and undefined if it is to be created again. */
  private *afterNodeExists(brokerId: number): Task<number | undefined> {
    const { client } = this
    const { env } = client
    const path = brokerPath(brokerId)
    const response = yield* client.request({ op: 'getData', path, watch: false })
    if (response.code === 'NONODE') return undefined
    const { ephemeralOwner, czxid } = orThrow(response, path).stat!
    if (ephemeralOwner === client.sessionId) return czxid
    // A session that its client was told has expired lives on if the leader fails before it commits that
    // (ZOOKEEPER-2985). Kafka deletes the znode if it knows the session as its own.
    const isKnown = ephemeralOwner === this.registeredSessionId
    if (!isKnown || env.defects.has('KAFKA-7165')) {
      const isUnknownOwnSession = !isKnown && this.hasRegistered
      if (isUnknownOwnSession && env.fixes.has('KAFKA-14845')) {
        yield* env.sleep(client.settings.tickTimeMs * 1_000).wait()
        return undefined
      }
      const owner = isKnown ? 'registered-session' : isUnknownOwnSession ? 'unknown-session' : 'earlier-process'
      env.observe({ kind: 'zk-registration-refused', brokerId, owner })
      throw new KeeperError('NODEEXISTS', path)
    }
    const deleted = yield* client.request({ op: 'delete', path, version: ANY_VERSION })
    if (deleted.code !== 'NONODE') orThrow(deleted, path)
    return undefined
  }
}
