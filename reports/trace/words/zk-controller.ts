/** The controller of ZooKeeper mode. */
import type { ZkControllerObservation } from '../../../src/simulator/api/observations/zk-controller.ts'
import { hosts, partitionNameOf, type WordsFor } from './phrases.ts'

export const ZK_CONTROLLER_WORDS: WordsFor<ZkControllerObservation> = {
  'broker-bounced': ({ brokerId }, names) => ({
    kind: 'quorum',
    weight: 2,
    text: `finds ${names.host(brokerId)} registered with a new session, and treats it as failed and started again`,
    label: 'broker bounced',
  }),
  'controller-ready': ({ epoch, liveBrokers }, names) => ({
    kind: 'quorum',
    weight: 1,
    text: `completes its failover in controller epoch ${epoch}, with ${hosts(liveBrokers, names)} registered`,
    label: 'failover complete',
  }),
  'deletion-mark-inherited': ({ topic }) => ({
    kind: 'quorum',
    weight: 2,
    text: `does not begin to delete ${topic}: an earlier topic of that name was marked as ineligible for deletion`,
    label: 'deletion held up',
  }),
  'controller-write-fenced': ({ epoch }) => ({
    kind: 'quorum',
    weight: 2,
    text: `is refused a write to ZooKeeper, because its controller epoch ${epoch} is no longer the newest`,
    label: 'controller fenced',
  }),
  'controller-event-failed': ({ error }) => ({
    kind: 'quorum',
    weight: 1,
    text: `gives up an event of its controller (${error})`,
    label: 'controller event fails',
  }),
  'state-change-refused': (event, names) => ({
    kind: 'quorum',
    weight: 0,
    text:
      `does not move ${event.brokerId === undefined ? '' : `the replica on ${names.host(event.brokerId)} of `}` +
      `${partitionNameOf(event)} to the state ${event.to}, since it is in the state ${event.from}`,
    label: 'invalid state change',
  }),
  'stale-replica-joined-isr': (event, names) => ({
    kind: 'isr',
    weight: 2,
    text:
      `lets ${names.host(event.brokerId)} join the ISR of ${partitionNameOf(event)}, although it ` +
      `caught up in broker epoch ` +
      `${event.brokerEpoch} and has registered again since, with epoch ${event.registeredEpoch}`,
    label: 'stale replica joins ISR',
  }),
  'removed-isr-member-passed': (event, names) => ({
    kind: 'isr',
    weight: 2,
    text:
      `commits records of ${partitionNameOf(event)} without ${names.host(event.brokerId)}, which a ` +
      `reassignment has removed ` +
      'from the replicas but not yet from the ISR',
    label: 'commits without ISR member',
  }),
  'unclean-replica-trusted': (event, names) => ({
    kind: 'isr',
    weight: 2,
    text:
      `keeps ${names.host(event.brokerId)} in the ISR of ${partitionNameOf(event)}, although it has ` +
      `restarted uncleanly`,
    label: 'trusts unclean replica',
  }),
  'isr-change-met-own-write': (event, names) => ({
    kind: 'isr',
    weight: 2,
    text:
      `refuses ${names.host(event.brokerId)} an ISR change of ${partitionNameOf(event)}: the version ` +
      `of the znode was ` +
      'raised by its own write, whose response was lost',
    label: 'meets its own write',
  }),
  'isr-change-of-unknown-partition': ({ brokerId, epoch }, names) => ({
    kind: 'isr',
    weight: 2,
    text: `refuses ${names.host(brokerId)} an ISR change: in controller epoch ${epoch} it knows no such partition`,
    label: 'unknown partition',
  }),
  'partition-creation-met-own-write': event => ({
    kind: 'elected',
    weight: 2,
    text:
      `leaves ${partitionNameOf(event)} without a leader: the znode exists, from its own write whose ` +
      `response was lost`,
    label: 'meets its own write',
  }),
}
