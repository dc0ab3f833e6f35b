/** Observations of what brokers write to ZooKeeper by themselves: registrations, topics and configs. */

export type ZnodeObservation =
  /**
   * The znode of the broker's id belongs to another session: one of an earlier process (the new process exits), the one
   * in which this process last registered, or one of this process whose registration got no response.
   */
  | {
      readonly kind: 'zk-registration-refused'
      readonly brokerId: number
      readonly owner: 'earlier-process' | 'registered-session' | 'unknown-session'
    }
  /**
   * A write replaced a version of the znode that its writer had not read. Only the response shows that, `ageUs` after
   * the update began. `topic`: if the znode is about one.
   */
  | { readonly kind: 'zk-update-overwritten'; readonly path: string; readonly topic?: string; readonly ageUs: number }
  /** A broker finds no znode with the configs of a topic, and creates its logs with the defaults. */
  | { readonly kind: 'zk-topic-config-missed'; readonly topic: string }
  /** The repeated creation of a topic is refused; its first attempt, whose response was lost, may have created it. */
  | { readonly kind: 'zk-create-topic-met-own-write'; readonly topic: string }
