/** Requests about the cluster as a whole. All conversations share it, so none of these may change it. */
import { PLAN } from '../cluster.ts'
import { UNKNOWN_ID } from '../memory.ts'
import { type Move, move, type Theme } from '../move.ts'
import { bytes, groupOf, TIMEOUT_MS } from './names.ts'
import type { ApiName } from '../../../src/kafka/protocol/api-keys.ts'

const ACL = { principal: 'User:a', host: '*', operation: 3, permissionType: 3 }
const ACL_FILTER = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 }
const HMAC = { hmac: bytes('hmac') }
const STRANGER = { voterId: 9, voterDirectoryId: UNKNOWN_ID }

/** For parts of Kafka that are switched off, such as authorization: one request shows the refusal. */
const fixed = (name: ApiName, body: object): Move => move(name, 1, () => ({ body }))

const MOVES: readonly Move[] = [
  move('ApiVersions', 2, ({ dice }) => ({
    body: {
      clientSoftwareName: dice.usually('conform', '', 'no good'),
      clientSoftwareVersion: dice.usually('1.0', ''),
    },
  })),
  move('DescribeCluster', 2, ({ dice }) => ({
    body: {
      includeClusterAuthorizedOperations: dice.withProbability(0.5),
      endpointType: dice.usually(1, 2, 9),
      includeFencedBrokers: dice.withProbability(0.5),
    },
  })),
  move('DescribeQuorum', 2, ({ dice }) => {
    const partitions = [{ partitionIndex: dice.usually(0, 1) }]
    return {
      body: { topics: dice.some(() => ({ topicName: dice.usually('__cluster_metadata', 'other'), partitions })) },
    }
  }),
  move('UpdateFeatures', 2, ({ dice, version }) => {
    const validateOnly = version >= 1
    const feature = dice.pick('transaction.version', 'group.version', 'metadata.version', 'no.such.feature', '')
    const maxVersionLevel = validateOnly ? dice.pick(0, 1, 2, 30, 99, -1) : dice.pick(99, -1)
    const update = { feature, maxVersionLevel, upgradeType: dice.usually(dice.int(1, 3), 0, 9) }
    return { body: { timeoutMs: TIMEOUT_MS, featureUpdates: [update], validateOnly } }
  }),
  move('UnregisterBroker', 1, ({ dice }) => ({ body: { brokerId: dice.pick(9, -1) } })),
  move('AddRaftVoter', 1, ({ dice }) => {
    const listeners = [{ name: dice.usually('CONTROLLER', 'OTHER'), host: '127.0.0.1', port: 1 }]
    return {
      body: { clusterId: dice.pick(PLAN.cluster.clusterId, null, 'other'), timeoutMs: 100, ...STRANGER, listeners },
    }
  }),
  move('RemoveRaftVoter', 1, ({ dice }) => ({
    body: { clusterId: dice.pick(PLAN.cluster.clusterId, null, 'other'), ...STRANGER },
  })),
  move('StreamsGroupDescribe', 1, turn => ({ body: { groupIds: [groupOf(turn)] } })),
  fixed('StreamsGroupHeartbeat', { groupId: '', memberId: 'member0' }),
  fixed('SaslHandshake', { mechanism: 'PLAIN' }),
  fixed('SaslAuthenticate', { authBytes: bytes('\0a\0b') }),
  fixed('DescribeAcls', ACL_FILTER),
  fixed('CreateAcls', { creations: [{ resourceType: 2, resourceName: 'a', resourcePatternType: 3, ...ACL }] }),
  fixed('DeleteAcls', { filters: [ACL_FILTER] }),
  fixed('CreateDelegationToken', { ownerPrincipalType: null, ownerPrincipalName: null, maxLifetimeMs: -1 }),
  fixed('RenewDelegationToken', HMAC),
  fixed('ExpireDelegationToken', HMAC),
  fixed('DescribeDelegationToken', { owners: null }),
  move('GetTelemetrySubscriptions', 3, ({ memory }) => ({
    body: { clientInstanceId: memory.telemetry.clientInstanceId },
    learn: ({ errorCode, clientInstanceId, subscriptionId }) =>
      errorCode === 0 && (memory.telemetry = { clientInstanceId, subscriptionId }),
  })),
  move('PushTelemetry', 4, ({ dice, memory }) => ({
    body: {
      clientInstanceId: memory.telemetry.clientInstanceId,
      subscriptionId: dice.withProbability(0.75) ? memory.telemetry.subscriptionId : 0,
      terminating: dice.withProbability(0.3),
      compressionType: dice.pick(0, 0, 4, 9),
      metrics: bytes(dice.pick('', 'metrics')),
    },
  })),
]

export const WHOLE_CLUSTER: Theme = { name: 'cluster', opening: [], moves: MOVES, survivesRestart: false }
