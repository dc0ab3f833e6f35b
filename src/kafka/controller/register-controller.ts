/**
 * A controller registers with the active controller, and names the feature levels that it supports (KIP-919; Kafka:
 * ClusterControlManager#registerController). So a feature level can rise only when every controller supports it.
 * Requests are not verified: the newest registration of an id replaces the previous registration.
 */
import { controllersRegister } from '../metadata/features.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { ControllerRegistrationRequest, ControllerRegistrationResponse } from '../protocol/generated/types.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { ControllerState } from './controller-state.ts'
import type { Decision } from './decision.ts'
import { checkListeners } from './unexpected-error.ts'

/** @throws ApiError UNSUPPORTED_VERSION while the metadata version is too old */
export function registerController(
  { image }: ControllerState,
  request: ControllerRegistrationRequest,
): Decision<ControllerRegistrationResponse> {
  if (!controllersRegister(image)) throw new ApiError(ErrorCode.UNSUPPORTED_VERSION)
  const { controllerId, incarnationId, listeners, features } = request
  checkListeners(listeners)
  return {
    records: [
      metadataRecord('RegisterControllerRecord', {
        controllerId,
        incarnationId,
        zkMigrationReady: false,
        endPoints: listeners,
        features,
      }),
    ],
    response: { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null },
  }
}
