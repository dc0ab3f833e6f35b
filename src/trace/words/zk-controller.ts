/** The controller of ZooKeeper mode. */
import type { ZkControllerObservation } from '../../env/observations/zk-controller.ts'
import type { WordsFor } from './phrases.ts'

export const ZK_CONTROLLER_WORDS: WordsFor<ZkControllerObservation> = {
  'broker-bounced': ({ brokerId }) => ({
    kind: 'quorum',
    weight: 2,
    text: `finds broker-${brokerId} registered with a new session, and treats it as failed and started again`,
    label: 'broker bounced',
  }),
}
