/** ZooKeeper's servers: their elections, synchronization, commits and the expiry of sessions. */
import type { EnsembleObservation } from '../../env/observations/ensemble.ts'
import { label, type WordsFor } from './phrases.ts'

const SYNC_WORDS = {
  DIFF: 'sends the writes that it lacks (DIFF)',
  TRUNC: 'tells it to drop writes that were never committed (TRUNC)',
  SNAP: 'sends a whole snapshot (SNAP)',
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
