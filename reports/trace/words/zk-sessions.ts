/** Brokers as clients of ZooKeeper: sessions, watches and repeated writes. */
import type { ZkSessionObservation } from '../../../src/simulator/api/observations/zk-session.ts'
import type { WordsFor } from './phrases.ts'

const WATCH_WORDS = {
  created: 'was created',
  deleted: 'was deleted',
  'data-changed': 'has changed',
  'children-changed': 'has other children',
} as const

export const ZK_SESSION_WORDS: WordsFor<ZkSessionObservation> = {
  'zk-session-state': ({ state, server }) => ({
    kind: 'quorum',
    weight: state === 'expired' ? 2 : 1,
    text: {
      connected: `has its ZooKeeper session at ${server}`,
      disconnected: `loses its connection to ${server}; its session may still be alive`,
      expired: 'learns that its ZooKeeper session has expired',
      closed: 'closes its ZooKeeper session',
    }[state],
    label: `session ${state}`,
  }),
  'zk-watch-fired': ({ type, path }) => ({
    kind: 'quorum',
    weight: 0,
    text: `learns by its watch that ${path} ${WATCH_WORDS[type]}`,
    label: 'watch fires',
  }),
  'zk-write-repeated': ({ path }) => ({
    kind: 'quorum',
    weight: 1,
    text: `repeats its write of ${path} after a lost connection, though the first may have been executed`,
    label: 'repeats a write',
  }),
}
