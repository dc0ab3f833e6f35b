/**
 * The scenes that have shown their issue on Kafka 4.3.1. The reference says so of each, so a scene is listed only once
 * it has passed. Importing this list starts nothing.
 *
 * - Wait for conditions, not for times. To show that a record never comes, read up to a later one.
 * - Throw, with `must`, if a step before the observation goes wrong: a busy machine must give `unknown`, never `not
 *   seen`.
 * - To add a release of Kafka to the manual's tables, copy its definite results to
 *   src/catalogue/known-issues/results-by-release.ts.
 */
import { ABSENT_REPLICA_SCENES } from './issues/absent-replicas.ts'
import { CONSUMER_GROUP_SCENES } from './issues/consumer-groups.ts'
import { DEPOSED_BROKER_SCENES } from './issues/deposed-brokers.ts'
import { IDEMPOTENCE_SCENES } from './issues/idempotence.ts'
import { TRANSACTION_SCENES } from './issues/late-transaction-requests.ts'
import { ONE_LOG_SCENES } from './issues/one-log.ts'
import { SHARE_GROUP_SCENES } from './issues/share-groups.ts'
import { REPLICATED_TRANSACTION_SCENES } from './issues/replicated-transactions.ts'
import { DIVERGING_REPLICA_SCENES } from './issues/diverging-replicas.ts'
import { ELECTION_SCENES } from './issues/elections.ts'
import { GROUP_FAILOVER_SCENES } from './issues/group-failovers.ts'
import { LOG_MOVE_SCENES } from './issues/log-moves.ts'
import { ASSIGNOR_SCENES } from './issues/assignors.ts'
import type { Scene } from './scene.ts'

export const SCENES: readonly Scene[] = [
  ...IDEMPOTENCE_SCENES,
  ...ONE_LOG_SCENES,
  ...TRANSACTION_SCENES,
  ...CONSUMER_GROUP_SCENES,
  ...SHARE_GROUP_SCENES,
  ...DEPOSED_BROKER_SCENES,
  ...ABSENT_REPLICA_SCENES,
  ...REPLICATED_TRANSACTION_SCENES,
  ...DIVERGING_REPLICA_SCENES,
  ...ELECTION_SCENES,
  ...GROUP_FAILOVER_SCENES,
  ...LOG_MOVE_SCENES,
  ...ASSIGNOR_SCENES,
]
