/** Defects of ZooKeeper mode: of ZooKeeper, its controller and its brokers. Fields: see `defect-details.ts`. */
import type { DefectDetailsById } from './defect-details.ts'

export const ZOOKEEPER_DEFECTS = {
  'KAFKA-6082': {
    only: 'zookeeper',
    area: 'controller',
    depth: 4,
    oracle: 'S',
    fixedIn: '2.1.0',
    mechanism:
      "The controller's writes to ZooKeeper do not check the controller epoch. A controller that returns from a " +
      'pause overwrites what its successor has written.',
  },
  'KAFKA-7235': {
    only: 'zookeeper',
    area: 'controller',
    depth: 3,
    oracle: 'S',
    fixedIn: '2.2.0',
    mechanism:
      'Brokers have no epoch (KIP-380). The controller does not notice a broker that went and came between two reads ' +
      'of /brokers/ids, and a broker obeys requests meant for its previous incarnation: it stops a replica, or never ' +
      'learns its roles.',
  },
  'KAFKA-9839': {
    only: 'zookeeper',
    area: 'replication',
    depth: 2,
    oracle: 'L',
    fixedIn: '2.5.1',
    mechanism:
      'A broker refuses control requests with a broker epoch above the one that it knows. If the controller sees its ' +
      'registration before the broker gets the response, the broker stays without roles or metadata.',
  },
  'KAFKA-7165': {
    only: 'zookeeper',
    area: 'controller',
    depth: 3,
    oracle: 'L',
    fixedIn: '2.2.0',
    mechanism:
      'A broker whose session has expired finds the znode of that session still there (ZOOKEEPER-2985), and gives up ' +
      'its registration. It runs on, unknown to the controller.',
  },
  'KAFKA-14154': {
    only: 'zookeeper',
    area: 'controller',
    depth: 3,
    oracle: 'L',
    fixedIn: '3.3.0',
    mechanism:
      'A deposed controller responds with FENCED_LEADER_EPOCH instead of NOT_CONTROLLER to a leader with a newer ' +
      'epoch than its own. The leader does not try again, and its ISR change stays pending.',
  },
  'KAFKA-14144': {
    only: 'zookeeper',
    area: 'controller',
    depth: 2,
    oracle: 'L',
    fixedIn: '3.3.0',
    mechanism:
      'The controller compares the partition epoch of an AlterPartition request before its content. It refuses the ' +
      "repeat of a change that it has accepted, and the leader's ISR change stays pending.",
  },
  'KAFKA-14140': {
    only: 'zookeeper',
    area: 'controller',
    depth: 3,
    oracle: 'S',
    fixedIn: '3.3.0',
    mechanism:
      'The controller accepts a broker into the ISR that is dead or shutting down. Nothing removes it again, and it ' +
      'may be elected when it returns without its records.',
  },
  'KAFKA-9539': {
    only: 'zookeeper',
    area: 'replication',
    depth: 4,
    oracle: 'L',
    fixedIn: '2.6.0',
    mechanism:
      'StopReplica carries no leader epoch (KIP-570). A delayed request stops a replica that a later LeaderAndIsr ' +
      'has started.',
  },
  'KAFKA-13972': {
    only: 'zookeeper',
    area: 'replication',
    depth: 2,
    oracle: 'W',
    fixedIn: '3.4.1',
    mechanism:
      'A broker ignores a StopReplica with the leader epoch that it already has. The cancellation of a reassignment ' +
      'does not raise the epoch, so the new replica stays on its broker as a stray.',
  },
  'KAFKA-9212': {
    only: 'zookeeper',
    area: 'controller',
    depth: 2,
    oracle: 'L',
    fixedIn: '2.4.0',
    mechanism:
      'When a reassignment begins, the controller raises the leader epoch in ZooKeeper but not in its memory. ' +
      'UpdateMetadata spreads the old epoch, and consumers are fenced until the reassignment ends.',
  },
  'KAFKA-5083': {
    only: 'zookeeper',
    area: 'controller',
    depth: 3,
    oracle: 'S',
    fixedIn: '1.1.0',
    mechanism:
      'The controller removes even the last member from the ISR when its broker dies. No replica can then be ' +
      'elected, except by an unclean election.',
  },
  'KAFKA-4443': {
    only: 'zookeeper',
    area: 'controller',
    depth: 2,
    oracle: 'L',
    fixedIn: '0.10.2',
    mechanism:
      'A new controller sends LeaderAndIsr before its first UpdateMetadata. A broker that has just started does not ' +
      'know the leaders as live brokers, and does not follow them.',
  },
  'KAFKA-3143': {
    only: 'zookeeper',
    area: 'controller',
    depth: 3,
    oracle: 'L',
    fixedIn: '2.3.0',
    mechanism:
      'A new controller skips the replicas of brokers that died while there was no controller. They stay in the ISR, ' +
      'and stay leaders where no other replica can be elected.',
  },
  'ZOOKEEPER-2845': {
    only: 'zookeeper',
    area: 'zookeeper',
    depth: 4,
    oracle: 'S',
    fixedIn: '3.5.4',
    mechanism:
      'A deposed leader votes and synchronizes by its tree instead of its log. A write that only it has logged is ' +
      'not truncated, and returns on that server alone after a restart.',
  },
  'ZOOKEEPER-3642': {
    only: 'zookeeper',
    area: 'zookeeper',
    depth: 5,
    oracle: 'S',
    fixedIn: '3.7.0',
    mechanism:
      'A follower keeps the tree of a SNAP whose leader died before NEWLEADER, and the next leader sends a DIFF on ' +
      'top. The snapshot is in memory only, and its writes are lost at the next restart.',
  },
  'zab-without-fsync': {
    only: 'zookeeper',
    area: 'zookeeper',
    depth: 3,
    oracle: 'S',
    fixedIn: '',
    isMutation: true,
    mechanism: 'Servers acknowledge a proposal before it is on disk. A power failure then loses committed writes.',
  },
  'zab-without-stored-epoch': {
    only: 'zookeeper',
    area: 'zookeeper',
    depth: 4,
    oracle: 'S',
    fixedIn: '',
    isMutation: true,
    mechanism:
      'Servers keep their epochs only in memory. After a restart an epoch is used again, and two different writes ' +
      'get one zxid.',
  },
  'lost-watch': {
    only: 'zookeeper',
    area: 'zookeeper',
    depth: 2,
    oracle: 'L',
    fixedIn: '',
    isMutation: true,
    mechanism:
      'A watch does not fire for a change that happened while its client was disconnected, so the client never ' +
      'learns of the change.',
  },
} as const satisfies DefectDetailsById
