/** The entries of the catalogue of causes (mistakes.ts) that lie in the layout or the settings of a cluster. */

export const CLUSTER_MISTAKES = {
  'unclean-election': {
    harm: 'loss',
    evidence: 'A record was lost, and a replica outside the ISR was elected.',
    fix: 'Set `unclean.leader.election.enable=false`. The partition then waits for a replica that has all records.',
  },
  'too-few-copies': {
    harm: 'loss',
    evidence: 'A record was lost, and more brokers lost unsynced writes than the replication settings allow for.',
    fix: 'Set `min.insync.replicas=2` with three replicas, and keep the replicas in different racks.',
  },
  'replicas-fail-together': {
    harm: 'loss',
    evidence: 'Writes to your cluster were lost when all replicas of a partition lost power at the same moment.',
    fix: 'Keep replicas on independent power, or set `flush.messages=1` and accept the lower throughput.',
  },
  'last-replica-emptied': {
    harm: 'loss',
    evidence: 'Writes were lost with `acks=all` and clean elections, after a replica had lost its disk.',
    fix: 'Keep three replicas with `min.insync.replicas=2`, and enable eligible leader replicas (Kafka 4.0).',
  },
  'metadata-lost': {
    harm: 'loss',
    evidence: 'Writes were lost after all controllers or ZooKeeper servers, or the only one, had lost their disks.',
    fix: 'Run three controllers or ZooKeeper servers, each with a persistent disk.',
  },
  'no-replica-left': {
    evidence: 'Writes to a partition of your cluster stopped while all its replicas were down or cut off.',
    fix: 'Keep more replicas, in different racks.',
  },
  'below-min-isr': {
    evidence: 'Writes stopped while fewer replicas were in sync than `min.insync.replicas`.',
    fix: 'If writes must go on, keep more replicas. A lower `min.insync.replicas` would risk the records instead.',
  },
  'quorum-lost': {
    evidence: 'Writes stopped while half of the voters or more were gone, so that nobody could change leader or ISR.',
    fix: 'Run three or five voters, and fewer than half of them in any rack.',
  },
  'no-in-sync-replica': {
    evidence: 'Writes stopped although a replica was running, because it was not in sync.',
    fix: 'Bring an in-sync replica back. An unclean election would restore writes, and lose records.',
  },
} as const
