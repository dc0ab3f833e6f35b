/** Brokers in ZooKeeper mode, and the requests of their controller. */
import type { ControlRequestObservation } from '../../../src/simulator/api/observations/control-requests.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { partitionNameOf, partitionList, unlisted, type WordsFor } from './phrases.ts'

export const CONTROL_REQUEST_WORDS: WordsFor<ControlRequestObservation> = {
  'control-request': ({ api, controllerId, controllerEpoch, isLate, partitions }, names) => {
    const request = `${api} of ${names.host(controllerId)}, the controller of epoch ${controllerEpoch}`
    // The roles that follow from a request in order have their own events.
    if (!isLate) return unlisted(() => `accepts ${request}`)
    const subject = partitions.length === 0 ? 'the live brokers' : partitionList(partitions)
    return {
      kind: 'quorum',
      weight: 3,
      text: `applies an old copy of ${request}, about ${subject}, after later requests`,
      label: `late ${api}`,
      about: partitions.map(partitionNameOf),
    }
  },
  'control-request-refused': ({ api, controllerId, controllerEpoch, errorCode }, names) => ({
    kind: 'quorum',
    weight: 1,
    text:
      `refuses ${api} of ${names.host(controllerId)}, the controller of epoch ${controllerEpoch}: ` +
      (errorCode === ErrorCode.STALE_BROKER_EPOCH ? 'it names another broker epoch' : 'it knows a later controller'),
    label: `refuses ${api}`,
  }),
}
