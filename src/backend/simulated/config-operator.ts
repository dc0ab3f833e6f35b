/**
 * The administrator that changes topic configurations and client quotas (`kafka-configs.sh --alter`), one after
 * another, and repeats each until the cluster has accepted it, at most `MAX_ATTEMPTS` times. It also requests moves of
 * replicas to other log directories, once each.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import { Admin } from '../../kafka/client/admin/admin.ts'
import type { ReplicaMove } from '../../kafka/client/admin/cluster-calls.ts'
import { DEFAULT_ADMIN_CONFIG } from '../../config/client.ts'
import type { Env } from '../../simulator/api/env.ts'

const BACKOFF_MS = 50
const MAX_ATTEMPTS = 200

/** A null value restores the default. */
export type PlannedConfigChange =
  | { readonly topic: string; readonly name: string; readonly value: string | null }
  | { readonly clientId: string | null; readonly name: string; readonly value: number | null }
  | ReplicaMove

/** A change stays in `changes` until it is done, so that it outlasts a crash. The caller may add more meanwhile. */
export function* alterConfigs(
  env: Env,
  bootstrapServers: readonly string[],
  changes: PlannedConfigChange[],
): Task<void> {
  const admin = new Admin(env, {
    ...DEFAULT_ADMIN_CONFIG,
    clientId: 'operator',
    bootstrapServers,
    requestTimeoutMs: 700,
    defaultApiTimeoutMs: 1_500,
    retryBackoffMs: 20,
    retryBackoffMaxMs: 100,
    reconnectBackoffMs: 20,
    reconnectBackoffMaxMs: 100,
    socketConnectionSetupTimeoutMs: 500,
    metadataMaxAgeMs: 500,
  })
  for (; changes.length > 0; changes.shift()) {
    const change = changes[0]!
    if ('logDir' in change) {
      const [moved] = yield* admin.alterReplicaLogDirs([change])
      if (moved?.ok === true) env.observe({ kind: 'mark', name: 'replica-move-begun' })
      continue
    }
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const [result] =
        'topic' in change
          ? yield* admin.incrementalAlterConfigs([
              { topic: change.topic, entries: [{ name: change.name, value: change.value }] },
            ])
          : yield* admin.alterClientQuotas([
              { entity: { 'client-id': change.clientId }, values: { [change.name]: change.value } },
            ])
      if (result?.ok === true) {
        env.observe({ kind: 'mark', name: `config-altered-${change.name}` })
        break
      }
      yield* env.sleep(msToUs(BACKOFF_MS)).wait()
    }
  }
  admin.close()
}
