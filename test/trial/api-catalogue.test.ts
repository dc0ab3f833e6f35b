/** Tests that the catalogue of APIs matches a running cluster. */
import { describe, expect, it } from 'vitest'
import { BROKER_PORT, CONTROLLER_PORT } from '../../src/config/cluster.ts'
import { ALL_API_KEYS, ApiKey, apiName } from '../../src/kafka/protocol/api-keys.ts'
import { encodeEnvelope } from '../../src/kafka/controller/envelope.ts'
import { RpcClient } from '../../src/kafka/rpc/rpc-client.ts'
import { API_CATALOGUE } from '../../src/trial/api-catalogue.ts'
import { SmallCluster } from '../kafka/scenarios/small-cluster.ts'

const served = API_CATALOGUE.filter(({ servedBy }) => servedBy.length > 0)

/** APIs for which a running server responds to an empty request on this port; for others it closes the connection. */
function answered(cluster: SmallCluster, host: string, port: number): Set<number> {
  return cluster.client(function* (clients) {
    const found = new Set<number>()
    const rpc = new RpcClient(clients.env, {
      clientId: 'raw',
      requestTimeoutMs: 3_000,
      connectionSetupTimeoutMs: 500,
      maxInFlight: 1,
      reconnectBackoffMs: 1,
      reconnectBackoffMaxMs: 1,
    })
    for (const key of ALL_API_KEYS) {
      // A request with acks=0 gets no response, and an envelope must hold another request.
      const body =
        key === ApiKey.Produce
          ? { acks: 1 }
          : key === ApiKey.Envelope
            ? encodeEnvelope({
                apiKey: ApiKey.ElectLeaders,
                apiVersion: 2,
                correlationId: 0,
                clientId: null,
                body: { electionType: 0, topicPartitions: [] },
              })
            : {}
      const result = yield* rpc.send(host, port, key as ApiKey, body).wait()
      if (result.ok) found.add(key)
      else if (result.reason !== 'disconnected') throw new Error(`${apiName(key)}: ${result.reason}`)
    }
    return found
  })
}

describe('the catalogue', () => {
  it('lists the servers of each API as a running cluster does', () => {
    const cluster = new SmallCluster()
    cluster.client(clients => clients.createTopic('orders', [[1, 2, 3]]))
    const names = (keys: Iterable<number>): string[] => [...keys].map(apiName).sort()
    const listed = (role: 'broker' | 'controller'): string[] =>
      names(served.filter(({ servedBy }) => servedBy.includes(role)).map(({ key }) => key))
    expect(names(answered(cluster, 'broker-1', BROKER_PORT))).toEqual(listed('broker'))
    const active = cluster.of('controller-active').at(-1)!.node
    expect(names(answered(cluster, active, CONTROLLER_PORT))).toEqual(listed('controller'))
    for (const key of [ApiKey.ApiVersions, ApiKey.BeginQuorumEpoch, ApiKey.EndQuorumEpoch, ApiKey.UpdateRaftVoter])
      expect(listed('controller')).toContain(apiName(key))
  })
})
