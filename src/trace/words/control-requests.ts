/** Brokers in ZooKeeper mode, and the requests of their controller. */
import type { ControlRequestObservation } from '../../env/observations/control-requests.ts'
import type { WordsFor } from './phrases.ts'

export const CONTROL_REQUEST_WORDS: WordsFor<ControlRequestObservation> = {
  'control-request-refused': ({ api, controllerId, controllerEpoch }) => ({
    kind: 'quorum',
    weight: 1,
    text: `refuses ${api} of broker-${controllerId}, the controller of epoch ${controllerEpoch}`,
    label: `refuses ${api}`,
  }),
}
