/** Observations of brokers in ZooKeeper mode, which get their roles and metadata by requests of the controller. */

interface OfRequest {
  readonly api: 'LeaderAndIsr' | 'UpdateMetadata' | 'StopReplica'
  readonly controllerId: number
  readonly controllerEpoch: number
}

export interface ControlledPartition {
  readonly topic: string
  readonly partition: number
  readonly leaderEpoch: number
  /** In LeaderAndIsr and UpdateMetadata; -2: the topic is being deleted. */
  readonly leader?: number
  /** In StopReplica. */
  readonly deletes?: boolean
}

export type ControlRequestObservation =
  /** The broker has accepted the epochs of a request, and is about to apply it. */
  | (OfRequest & {
      readonly kind: 'control-request'
      /** As in the request. */
      readonly brokerEpoch: number
      /** An old copy: the broker has already handled a request that this controller sent after it. */
      readonly isLate: boolean
      /** The live brokers of UpdateMetadata. */
      readonly brokers?: readonly number[]
      readonly partitions: readonly ControlledPartition[]
    })
  | (OfRequest & { readonly kind: 'control-request-refused'; readonly errorCode: number })
