/** The monitors that are lists of rules: one for each component, and for requests, causes, timeouts and duties. */
import { ASSIGNMENT_RULES } from './assignment-rules.ts'
import { calm } from './calm.ts'
import { CAUSE_RULES } from './cause-rules.ts'
import { CONSUMER_RULES } from './consumer-rules.ts'
import { CONTROLLER_RULES } from './controller-rules.ts'
import { DUTY_RULES } from './duty-rules.ts'
import { EXCHANGE_RULES } from './exchange-rules.ts'
import { FOLLOWER_RULES } from './follower-rules.ts'
import { GROUP_RULES } from './group-rules.ts'
import {
  controllerFollowsQuorum,
  coordinatorFollowsLeader,
  holdsRecordLock,
  keepsShareSession,
} from './held-state-rules.ts'
import { PRODUCER_RULES } from './producer-rules.ts'
import { QUORUM_RULES } from './quorum-rules.ts'
import { REPLICA_RULES } from './replica-rules.ts'
import { REQUEST_RULES } from './request-rules.ts'
import type { RuleBook } from './rule-monitor.ts'
import { SHARE_RULES } from './share-rules.ts'
import { TIMEOUT_RULES } from './timeout-rules.ts'
import { TRANSACTION_RULES } from './transaction-rules.ts'
import { commitsAfterIsrChange } from './watermark-rules.ts'

const BOOKS: readonly RuleBook[] = [
  {
    name: 'replica-rules',
    describes: 'a broker acknowledges, serves and reloads only what its replica has, in its role and epoch',
    anomaly: 'replica-breaks-rule',
    rules: [...REPLICA_RULES, commitsAfterIsrChange, ...FOLLOWER_RULES, coordinatorFollowsLeader],
  },
  {
    name: 'quorum-rules',
    describes: 'voters vote, lead and commit by majorities, and only in their epoch',
    anomaly: 'voter-breaks-rule',
    rules: QUORUM_RULES,
  },
  {
    name: 'controller-rules',
    describes: 'the controller refuses outdated requests, and confirms only sound and committed states',
    anomaly: 'controller-breaks-rule',
    rules: [...CONTROLLER_RULES, controllerFollowsQuorum],
  },
  {
    name: 'group-rules',
    describes:
      'a group accepts exactly its members in their generation or epoch, assigns soundly, and stores what it confirms',
    anomaly: 'group-breaks-rule',
    rules: [...GROUP_RULES, ...ASSIGNMENT_RULES],
  },
  {
    name: 'transaction-rules',
    describes: 'a transaction coordinator confirms only its stored state, and completes only after all markers',
    anomaly: 'transaction-breaks-rule',
    rules: TRANSACTION_RULES,
  },
  {
    name: 'share-rules',
    describes: 'share-partitions count deliveries, and confirm only acknowledgements that are stored',
    anomaly: 'share-breaks-rule',
    rules: [...SHARE_RULES, keepsShareSession, holdsRecordLock],
  },
  {
    name: 'producer-rules',
    describes: 'the reference producer sends nothing that its state forbids, and reports only confirmed outcomes',
    anomaly: 'producer-breaks-rule',
    rules: PRODUCER_RULES,
  },
  {
    name: 'consumer-rules',
    describes: 'reference consumers and fetchers keep to their epochs and sessions, and report only confirmed commits',
    anomaly: 'consumer-breaks-rule',
    rules: CONSUMER_RULES,
  },
  {
    name: 'request-rules',
    describes:
      'requests get a complete response in time and are not taken for malformed, and senders heed the responses',
    anomaly: 'request-breaks-rule',
    rules: [...EXCHANGE_RULES, ...REQUEST_RULES],
  },
  {
    name: 'disturbances',
    describes: 'every election, fencing, ISR shrink, rebalance, expiry, abort, epoch bump and truncation has a cause',
    anomaly: 'uncaused-disturbance',
    rules: [...CAUSE_RULES, calm],
  },
  {
    name: 'timeouts',
    describes: 'a broker, voter, member or transaction that stays silent is given up, and checkpoints are written',
    anomaly: 'missed-timeout',
    rules: TIMEOUT_RULES,
  },
  {
    name: 'duties',
    describes: 'logs are cleaned and trimmed, replicas are spread over racks, and consumers read in their rack',
    anomaly: 'ignored-setting',
    rules: DUTY_RULES,
  },
]

/** The rules state Kafka 4.3. ZooKeeper mode follows 3.9, whose brokers and coordinators differ. */
export const RULE_BOOKS: readonly RuleBook[] = BOOKS.map(book => ({ ...book, only: 'kraft' }))
