/** A broker's registration in the metadata log (Kafka: BrokerRegistration). Immutable; records create new objects. */
import type { Defects } from '../../catalogue/defects.ts'
import type { BrokerRegistrationChangeRecord, RegisterBrokerRecord } from '../protocol/generated/types.ts'

export interface BrokerRegistration {
  readonly brokerId: number
  /** Identifies this registration of the broker process: the next write offset of the metadata log at that time. */
  readonly brokerEpoch: number
  readonly incarnationId: string
  /** Address of the first listener. */
  readonly host: string
  readonly port: number
  readonly rack: string | null
  readonly fenced: boolean
  readonly inControlledShutdown: boolean
  readonly logDirs: readonly string[]
  /** Directories that take no new replicas; null until the broker has reported them. */
  readonly cordonedLogDirs: readonly string[] | null
  /** Supported levels of each feature. */
  readonly features: readonly {
    readonly name: string
    readonly minSupportedVersion: number
    readonly maxSupportedVersion: number
  }[]
}

export function brokerFromRecord(record: RegisterBrokerRecord): BrokerRegistration {
  const endPoint = record.endPoints[0]
  return {
    brokerId: record.brokerId,
    brokerEpoch: record.brokerEpoch,
    incarnationId: record.incarnationId,
    host: endPoint?.host ?? '',
    port: endPoint?.port ?? -1,
    rack: record.rack,
    fenced: record.fenced,
    inControlledShutdown: record.inControlledShutdown,
    logDirs: record.logDirs,
    cordonedLogDirs: record.cordonedLogDirs,
    features: record.features,
  }
}

/**
 * Whether a broker may join an ISR: it is unfenced and not in controlled shutdown (KIP-841). The leader checks this
 * with its own metadata, and the controller checks it again.
 */
export function mayJoinIsr(defects: Defects, broker: BrokerRegistration): boolean {
  if (defects.has('KIP-841')) return true
  return !broker.fenced && !broker.inControlledShutdown
}

/** Whether the broker has a directory that is not cordoned. */
export function takesNewReplicas({ logDirs, cordonedLogDirs }: BrokerRegistration): boolean {
  return cordonedLogDirs === null || logDirs.some(directory => !cordonedLogDirs.includes(directory))
}

/**
 * Merges a change into a registration. `fenced` is -1 for unfenced, 0 for unchanged, 1 for fenced. A controlled
 * shutdown cannot be revoked.
 */
export function mergeBroker(old: BrokerRegistration, change: BrokerRegistrationChangeRecord): BrokerRegistration {
  return {
    ...old,
    fenced: change.fenced === 0 ? old.fenced : change.fenced === 1,
    inControlledShutdown: old.inControlledShutdown || change.inControlledShutdown === 1,
    logDirs: change.logDirs.length === 0 ? old.logDirs : change.logDirs,
    cordonedLogDirs: change.cordonedLogDirs ?? old.cordonedLogDirs,
  }
}
