/**
 * What only the controller of ZooKeeper mode observes. It publishes those of controller.ts too, with its controller
 * epoch as `epoch`, and a partition only once ZooKeeper is known to hold its state.
 */

export type ZkControllerObservation =
  /** The znode of a broker has a higher epoch than the controller knew: it went and came between two looks. */
  { readonly kind: 'broker-bounced'; readonly brokerId: number; readonly brokerEpoch: number }
