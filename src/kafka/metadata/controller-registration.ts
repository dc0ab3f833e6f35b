/**
 * A controller's registration in the metadata log (KIP-919; Kafka: ControllerRegistration): the last process that
 * registered with this id. Immutable; a new record creates a new object, and no record removes it.
 */
import type { RegisterControllerRecord } from '../protocol/generated/types.ts'

export interface ControllerRegistration {
  readonly controllerId: number
  readonly incarnationId: string
  readonly endPoints: readonly {
    readonly name: string
    readonly host: string
    readonly port: number
    readonly securityProtocol: number
  }[]
  /** Supported levels of each feature. */
  readonly features: readonly {
    readonly name: string
    readonly minSupportedVersion: number
    readonly maxSupportedVersion: number
  }[]
}

export function controllerFromRecord({
  controllerId,
  incarnationId,
  endPoints,
  features,
}: RegisterControllerRecord): ControllerRegistration {
  return { controllerId, incarnationId, endPoints, features }
}
