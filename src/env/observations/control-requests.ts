/** Observations of brokers in ZooKeeper mode, which get their roles and metadata by requests of the controller. */

export type ControlRequestObservation = {
  readonly kind: 'control-request-refused'
  readonly api: 'LeaderAndIsr' | 'UpdateMetadata' | 'StopReplica'
  readonly controllerId: number
  readonly controllerEpoch: number
  readonly errorCode: number
}
