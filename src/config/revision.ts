/**
 * The revisions of the simulated cluster. A correction that changes the size or the timing of messages also changes
 * the course of a run, so that a stored plan may lose its anomaly. A plan therefore names the revision that it runs on.
 * Every new plan has the newest. Add a revision only if stored plans would lose their anomalies without it.
 */

interface Behaviour {
  /** Brokers time their heartbeats as before KAFKA-19294. */
  readonly backsOffHeartbeats: boolean
  /** Controllers register (KIP-919), as they always do in Kafka. */
  readonly registersControllers: boolean
  /** A response has every field and error of Kafka's, including those that only some clients read. */
  readonly hasExactResponses: boolean
  /** A read ends at the log end, although a failed append has left batches after it. */
  readonly hidesFailedAppends: boolean
}

/** From revision 1 on. Plans store these numbers, so only add to the end. */
const REVISIONS: readonly Behaviour[] = [
  { backsOffHeartbeats: true, registersControllers: false, hasExactResponses: false, hidesFailedAppends: false },
  { backsOffHeartbeats: true, registersControllers: true, hasExactResponses: false, hidesFailedAppends: false },
  { backsOffHeartbeats: false, registersControllers: false, hasExactResponses: false, hidesFailedAppends: false },
  { backsOffHeartbeats: false, registersControllers: true, hasExactResponses: false, hidesFailedAppends: false },
  { backsOffHeartbeats: false, registersControllers: false, hasExactResponses: true, hidesFailedAppends: false },
  { backsOffHeartbeats: false, registersControllers: true, hasExactResponses: true, hidesFailedAppends: false },
  { backsOffHeartbeats: false, registersControllers: true, hasExactResponses: true, hidesFailedAppends: true },
]

export const NEWEST_REVISION = REVISIONS.length

/** Takes a cluster, or the configuration of one of its servers. */
export function behaviourOf({ revision = NEWEST_REVISION }: { readonly revision?: number }): Behaviour {
  return REVISIONS[revision - 1]!
}
