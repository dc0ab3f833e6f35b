/**
 * Finalized features (KIP-584). Brokers of 3.9 in ZooKeeper mode support none (BrokerFeatures#createEmpty), so
 * /feature stays empty and every update is refused.
 */
import type { Task } from '../../../base/task.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { FEATURE_PATH } from '../metadata/paths.ts'
import { FeatureZNode } from '../metadata/zk-data.ts'
import { orThrow } from '../metadata/zookeeper-client.ts'
import { create } from './controller-zk-client.ts'
import { type Controller, isActive } from './controller.ts'
import { outcome } from './errors.ts'

type Api = typeof ApiKey.UpdateFeatures

const UPGRADE = 1
const UNSAFE_DOWNGRADE = 3

/** KafkaController#enableFeatureVersioning. */
export function* enableFeatureVersioning({ zk }: Controller): Task<void> {
  if ((yield* zk.getData(FEATURE_PATH)) !== undefined) return
  const data = FeatureZNode.encode({ isEnabled: true, levels: new Map() })
  orThrow(yield* zk.client.request(create(FEATURE_PATH, data)), FEATURE_PATH)
}

export function updateFeatures(controller: Controller, request: RequestOf<Api>): Draft<ResponseOf<Api>> {
  if (!isActive(controller)) return outcome(ErrorCode.NOT_CONTROLLER)
  const results = request.featureUpdates.map(update => ({
    feature: update.feature,
    ...outcome(ErrorCode.INVALID_REQUEST, whyRefused(update)),
  }))
  return { errorMessage: null, results }
}

function whyRefused(update: RequestOf<Api>['featureUpdates'][number]): string {
  const { feature, maxVersionLevel, allowDowngrade, upgradeType } = update
  if (feature === '') return 'The name of the feature is empty.'
  if (upgradeType < UPGRADE || upgradeType > UNSAFE_DOWNGRADE) return 'The upgrade type is unknown.'
  if (maxVersionLevel >= 1) return 'The feature is not supported.'
  if (allowDowngrade || upgradeType !== UPGRADE) return 'The feature is not finalized, so it cannot be deleted.'
  return `Level ${maxVersionLevel} needs a downgrade.`
}
