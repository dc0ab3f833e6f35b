/** What brokers write to ZooKeeper by themselves: registrations, topics and configs. */
import type { ZnodeObservation } from '../../../src/simulator/api/observations/znodes.ts'
import type { WordsFor } from './phrases.ts'

const OWNER_WORDS = {
  'earlier-process': 'the session of its previous process',
  'registered-session': 'its own expired session',
  'unknown-session': 'an expired session of its own, whose registration got no response',
} as const

export const ZNODE_WORDS: WordsFor<ZnodeObservation> = {
  'zk-registration-refused': ({ brokerId, owner }) => ({
    kind: 'quorum',
    weight: owner === 'earlier-process' ? 1 : 2,
    text: `cannot register: /brokers/ids/${brokerId} still belongs to ${OWNER_WORDS[owner]}`,
    label: 'cannot register',
  }),
  'zk-update-overwritten': ({ path }) => ({
    kind: 'quorum',
    weight: 2,
    text: `overwrites ${path}, which has changed since it read it`,
    label: 'overwrites an update',
  }),
  'zk-topic-config-missed': ({ topic }) => ({
    kind: 'quorum',
    weight: 2,
    text: `finds no configs of ${topic} in ZooKeeper, and creates its logs with the defaults`,
    label: 'misses topic configs',
  }),
  'zk-create-topic-met-own-write': ({ topic }) => ({
    kind: 'quorum',
    weight: 2,
    text: `responds that ${topic} exists already, though its own first write to ZooKeeper may have created it`,
    label: 'meets its own write',
  }),
}
