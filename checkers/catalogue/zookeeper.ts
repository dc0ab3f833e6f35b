/** Violations that only ZooKeeper mode can have. The monitors in `checkers/invariants/zookeeper` find them. */
import { defineAnomalies } from './anomaly.ts'

const ZAB = 'https://zookeeper.apache.org/doc/r3.8.4/zookeeperInternals.html'
const CONTROLLER =
  'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/controller/KafkaController.scala'

export const ZOOKEEPER_ANOMALIES = defineAnomalies([
  {
    id: 'lost-znode-write',
    title: 'ZooKeeper lost a committed write',
    checker: 'ensemble-agreement',
    definition: 'A leader of the ensemble serves with a history that lacks a write which an earlier leader committed.',
    forbiddenBy: ['metadata-durable'],
    example: ['zookeeper 201: commits 0x100000009', 'zookeeper 202: leads epoch 2, last write 0x100000007'],
    falseAlarm: 'Proposals that were never committed, which the next leader may drop or commit.',
    link: ZAB,
  },
  {
    id: 'divergent-znodes',
    title: 'Servers of ZooKeeper differ at one zxid',
    checker: 'ensemble-agreement',
    definition:
      'Two writes have the same zxid, or a server begins to serve with other znodes than the writes up to its zxid ' +
      'make.',
    forbiddenBy: ['metadata-durable'],
    example: ['0x100000009: create /brokers/ids/2', 'zookeeper 203: serves at 0x200000001 without /brokers/ids/2'],
    falseAlarm: 'A server that is behind; a server that has replayed its log but does not serve yet.',
    link: ZAB,
  },
  {
    id: 'unfenced-write',
    title: 'A deposed controller wrote to ZooKeeper',
    checker: 'partition-states',
    definition: 'The state of a partition is written with a controller epoch below the one in /controller_epoch.',
    forbiddenBy: ['metadata-durable'],
    example: ['/controller_epoch: 3', 'orders-0: state written with controller epoch 2'],
    falseAlarm: 'A deposed controller that still sends requests or responds from memory, but cannot write.',
    link: CONTROLLER,
  },
  {
    id: 'empty-isr',
    title: 'An ISR lost its last member',
    checker: 'partition-states',
    definition: 'The state of a partition has an empty ISR, so only an unclean election can give it a leader again.',
    forbiddenBy: ['metadata-durable'],
    example: ['orders-0: leader 1, ISR [1]', 'broker 1 dies', 'orders-0: no leader, ISR []'],
    falseAlarm: 'KRaft empties the ISR and keeps eligible leader replicas instead.',
    link: CONTROLLER,
  },
  {
    id: 'dead-broker-kept',
    title: 'A new controller kept a dead broker in an ISR',
    checker: 'partition-states',
    definition:
      'At the end of its failover, a controller has left a broker that it knows to be dead as a leader, or in an ISR ' +
      'with other members.',
    forbiddenBy: ['metadata-durable'],
    example: ['orders-0: leader 2, ISR [2 1]', 'broker 1, the controller, dies', 'broker 3 takes over: ISR [2 1]'],
    falseAlarm: 'The last member of an ISR; a broker that died during the failover.',
    link: CONTROLLER,
  },
  {
    id: 'unwritten-state',
    title: 'A broker acts on a state that ZooKeeper never held',
    checker: 'partition-states',
    definition: 'A broker leads or follows with a leader, epochs or an ISR that no version of the state znode had.',
    forbiddenBy: ['metadata-durable'],
    example: ['orders-0 in ZooKeeper: leader 1 in epoch 4', 'broker 2: leads orders-0 in epoch 5'],
    falseAlarm: 'A state that ZooKeeper has replaced since: requests may be old.',
    link: CONTROLLER,
  },
  {
    id: 'stale-control-request',
    title: 'A broker obeyed a request for its previous incarnation',
    checker: 'partition-states',
    definition: 'A broker accepts a control request with a broker epoch from before the start of its process.',
    forbiddenBy: ['metadata-durable'],
    example: ['broker 2: registers with epoch 40', 'broker 2: restarts', 'broker 2: obeys StopReplica for epoch 40'],
    falseAlarm: 'The epoch of an expired session of the same process, before it has registered again.',
    link: CONTROLLER,
  },
  {
    id: 'outdated-update-metadata',
    title: 'The controller spread an old leader epoch',
    checker: 'partition-states',
    definition: 'UpdateMetadata gives a broker a lower leader epoch than an earlier LeaderAndIsr has.',
    forbiddenBy: ['metadata-durable'],
    example: ['LeaderAndIsr: orders-0 in epoch 3', 'UpdateMetadata: orders-0 in epoch 2'],
    falseAlarm: 'A late copy of an old request, which sets the cache back until the next change.',
    link: CONTROLLER,
  },
  {
    id: 'unregistered-broker',
    title: 'A running broker is not registered after recovery',
    checker: 'control-plane',
    definition: 'All faults have ended, but no session of a running broker owns its znode in /brokers/ids.',
    forbiddenBy: ['liveness'],
    example: ['broker 2: session expires', 'broker 2: registration fails with NODEEXISTS', 'all faults have stopped'],
    falseAlarm: 'A broker that serves on without a session while faults last.',
  },
  {
    id: 'no-controller',
    title: 'No broker is the controller after recovery',
    checker: 'control-plane',
    definition: 'All faults have ended, but no running broker owns /controller, or its owner has not taken over.',
    forbiddenBy: ['liveness'],
    example: ['broker 1, the controller, dies', '/controller is deleted', 'all faults have stopped: no election'],
    falseAlarm: 'The time until the session of a dead controller expires.',
  },
  {
    id: 'leaderless-partition',
    title: 'A partition has no leader after recovery',
    checker: 'control-plane',
    definition:
      'All faults have ended and a replica that may be elected is registered, but the partition has no state, or no ' +
      'running leader. Internal topics count too.',
    forbiddenBy: ['liveness'],
    example: ['all faults have stopped', '__consumer_offsets-1: no leader, ISR [2]', 'broker 2 is registered'],
    falseAlarm: 'A topic that is being deleted; a broker with a failed log directory.',
  },
  {
    id: 'leader-out-of-step',
    title: 'A leader differs from ZooKeeper after recovery',
    checker: 'control-plane',
    definition:
      'All faults have ended, but the leader in the state znode does not know that it leads, has another partition ' +
      'epoch, or still has a pending ISR change. Its ISR then cannot change any more.',
    forbiddenBy: ['liveness'],
    example: ['orders-0 in ZooKeeper: ISR [1 2 3], partition epoch 5', 'broker 1: ISR [1 2], waits for [1 2 3]'],
    falseAlarm: 'A change whose response is on its way.',
  },
  {
    id: 'stale-metadata-cache',
    title: 'A broker names an old leader after recovery',
    checker: 'control-plane',
    definition:
      'All faults have ended, but the metadata cache of a registered broker lacks a partition, or has another leader ' +
      'or leader epoch than its state znode.',
    forbiddenBy: ['liveness'],
    example: ['orders-0 in ZooKeeper: leader 2 in epoch 4', 'cache of broker 3: leader 1 in epoch 3'],
    falseAlarm: 'A cache that is behind or steps back while faults last; an old ISR in the cache.',
  },
  {
    id: 'stray-replica',
    title: 'A broker kept a replica that it was told to delete',
    checker: 'control-plane',
    definition:
      'All faults have ended, and a broker still hosts a replica that is not assigned to it, although it has got a ' +
      'StopReplica request to delete it.',
    forbiddenBy: ['liveness'],
    example: ['orders-0: replicas [1 2]', 'broker 3: StopReplica with deletion', 'broker 3 still follows orders-0'],
    falseAlarm: 'A broker that was away when its replica was removed: the controller never tells it.',
  },
])
