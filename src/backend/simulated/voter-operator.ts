/**
 * Two administrators, each on its own machine. The first raises the metadata version after a
 * rolling upgrade. The second changes the voters of the metadata quorum (`kafka-metadata-quorum.sh add-controller`
 * and `remove-controller`), one change at a time: it tries one controller after another until the leader reports
 * success, or that the change was already made.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import { CONTROLLER_PORT } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import { METADATA_VERSION_FEATURE } from '../../kafka/metadata/features.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../kafka/protocol/errors.ts'
import { LISTENER_NAME } from '../../kafka/raft/voter-set.ts'
import { RpcClient } from '../../kafka/rpc/rpc-client.ts'

const BACKOFF_MS = 50
const MAX_ATTEMPTS = 60
const RPC_CONFIG = {
  clientId: 'operator',
  requestTimeoutMs: 1_000,
  connectionSetupTimeoutMs: 500,
  maxInFlight: 1,
  reconnectBackoffMs: BACKOFF_MS,
  reconnectBackoffMaxMs: BACKOFF_MS,
}

export interface PendingVoterChange {
  readonly how: 'add' | 'remove'
  readonly id: number
  readonly host: string
  readonly directoryId: string
}

/** `kafka-features.sh upgrade`: retries until the active controller succeeds, or stops after `MAX_ATTEMPTS`. */
export function* updateMetadataVersion(env: Env, controllers: readonly string[], level: number): Task<void> {
  const rpc = new RpcClient(env, RPC_CONFIG)
  // Upgrade type 1 permits only a higher level (FeatureUpdate.UpgradeType.UPGRADE).
  const body = {
    timeoutMs: 1_000,
    featureUpdates: [
      { feature: METADATA_VERSION_FEATURE, maxVersionLevel: level, allowDowngrade: false, upgradeType: 1 },
    ],
    validateOnly: false,
  }
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const result = yield* rpc
      .send(controllers[attempt % controllers.length]!, CONTROLLER_PORT, ApiKey.UpdateFeatures, body)
      .wait()
    if (result.ok && result.body.errorCode === ErrorCode.NONE) {
      env.observe({ kind: 'mark', name: 'metadata-version-raised' })
      break
    }
    yield* env.sleep(msToUs(BACKOFF_MS)).wait()
  }
}

/** Makes the changes one after another. Repeats each change without a limit. */
export function* changeVoters(
  env: Env,
  controllers: readonly string[],
  clusterId: string,
  changes: readonly PendingVoterChange[],
): Task<void> {
  const rpc = new RpcClient(env, RPC_CONFIG)
  for (const { how, id, host, directoryId } of changes) {
    const body =
      how === 'add'
        ? {
            clusterId,
            timeoutMs: 1_000,
            voterId: id,
            voterDirectoryId: directoryId,
            listeners: [{ name: LISTENER_NAME, host, port: CONTROLLER_PORT }],
            ackWhenCommitted: true,
          }
        : { clusterId, voterId: id, voterDirectoryId: directoryId }
    for (let attempt = 0; ; attempt++) {
      const result = yield* rpc
        .send(
          controllers[attempt % controllers.length]!,
          CONTROLLER_PORT,
          how === 'add' ? ApiKey.AddRaftVoter : ApiKey.RemoveRaftVoter,
          body,
        )
        .wait()
      const code = result.ok ? result.body.errorCode : ErrorCode.REQUEST_TIMED_OUT
      // An earlier attempt may have succeeded although its response was lost.
      if (code === ErrorCode.NONE || code === (how === 'add' ? ErrorCode.DUPLICATE_VOTER : ErrorCode.VOTER_NOT_FOUND))
        break
      yield* env.sleep(msToUs(BACKOFF_MS)).wait()
    }
    env.observe({ kind: 'mark', name: how === 'add' ? 'voter-added' : 'voter-removed' })
  }
}
