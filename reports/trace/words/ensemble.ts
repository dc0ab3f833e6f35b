/** ZooKeeper's servers: their elections, synchronization, commits and the expiry of sessions. */
import { count } from '../../../src/base/text/words.ts'
import type { EnsembleObservation } from '../../../src/simulator/api/observations/ensemble.ts'
import { zxidText } from '../../../src/kafka/protocol/zookeeper/transactions.ts'
import { label, type WordsFor } from './phrases.ts'

const SYNC_WORDS = {
  DIFF: 'sends the writes that it lacks (DIFF)',
  TRUNC: 'tells it to drop writes that were never committed (TRUNC)',
  SNAP: 'sends a whole snapshot (SNAP)',
} as const

const SOURCE_WORDS = {
  recovery: 'loads its snapshot and log',
  TRUNC: 'truncates its log',
  SNAP: "replaces its znodes by the leader's snapshot",
} as const

export const ENSEMBLE_WORDS: WordsFor<EnsembleObservation> = {
  'zk-role': ({ role, leader, epoch }) => ({
    kind: 'quorum',
    weight: role === 'leading' ? 2 : 1,
    text: {
      looking: 'serves no clients, and looks for a leader of the ensemble',
      following: `follows zookeeper-${leader} in epoch ${epoch} of the ensemble`,
      leading: `leads the ensemble in epoch ${epoch}`,
    }[role],
    label: role,
  }),
  'zk-sync': ({ follower, mode }) => ({
    kind: 'quorum',
    weight: mode === 'DIFF' ? 0 : 1,
    text: `brings zookeeper-${follower} up to date, and ${SYNC_WORDS[mode]}`,
    label: mode,
  }),
  'zk-tree': ({ zxid, mzxids }) => ({
    kind: 'quorum',
    weight: 0,
    text: `serves ${count(Object.keys(mzxids).length, 'znode')} as of zxid ${zxidText(zxid)}`,
    label: 'serves clients',
  }),
  'zk-state-loaded': ({ source, lastZxid }) => ({
    kind: 'quorum',
    weight: 1,
    text: `${SOURCE_WORDS[source]}, and now has the writes up to zxid ${zxidText(lastZxid)}`,
    label: 'loads znodes',
  }),
  'zk-epoch-before-log': ({ epoch, zxid }) => ({
    kind: 'quorum',
    weight: 1,
    text: `stores epoch ${epoch} before it has logged the leader's writes up to zxid ${zxidText(zxid)}`,
    label: 'epoch before log',
  }),
  'zk-damaged-beyond-checksum': ({ host }) => ({
    kind: 'fault',
    weight: 2,
    text: `damage on the disk of ${host} hits a file of ZooKeeper where no checksum covers it`,
    label: 'damage outside the checksum',
  }),
  'zk-new-leader-acked': ({ epoch }) => ({
    kind: 'quorum',
    weight: 0,
    text: `acknowledges the leader of epoch ${epoch} (NEWLEADER)`,
    label: 'acks NEWLEADER',
  }),
  'zk-proposed': ({ zxid, changes }) => ({
    kind: 'quorum',
    weight: 0,
    text: `proposes zxid ${[zxidText(zxid), ...changes.map(({ op, path }) => `${op} ${path}`)].join(', ')}`,
    label: 'proposes a write',
  }),
  'zk-logged': ({ zxid }) => ({
    kind: 'quorum',
    weight: 0,
    text: `has the writes up to zxid ${zxidText(zxid)} on its disk`,
    label: 'logs writes',
  }),
  'zk-committed': ({ operation, paths }) => ({
    kind: 'quorum',
    weight: 0,
    text: `commits ${[operation, paths.join(', ')].join(' ').trim()}`,
    label: label(`commits ${operation}`, 'commits a write'),
  }),
  'zk-session-expired': ({ host }) => ({
    kind: 'quorum',
    weight: 2,
    text: `expires the ZooKeeper session of ${host}, and deletes its ephemeral znodes`,
    label: 'session expires',
  }),
}
