/**
 * Detects known issues of Kafka that affect what consumers and members of share groups read. `issue`: the switch
 * (`--fix`) that corrects the behaviour. `text`: a part of a sentence, see `Detection`.
 */
import { type Detectors, keyOf } from './detector.ts'
import type { PartitionRegistrations } from './partition-registrations.ts'

export function readerMechanisms(registrations: PartitionRegistrations): Detectors {
  return {
    'client-epoch-ignored': event => ({
      issue: 'validation-ignores-epoch',
      offsets: [event.position, event.position],
      keys: [keyOf(event)],
      text:
        `has read up to offset ${event.position - 1} in leader epoch ${event.epoch}, gets from the new leader that ` +
        `epoch ${event.found} ends at ${event.endOffset}, and checks only the offset,`,
    }),
    'timestamp-hidden': event => ({
      issue: 'timestamp-below-log-start',
      keys: [keyOf(event)],
      text:
        `finds timestamp ${event.timestamp} only below its log start in the first matching segment, and does not ` +
        'search later segments,',
    }),
    'read-beyond-end': event => {
      const leaderEpoch = registrations.leaderEpochOf(event)
      if (event.leaderEpoch >= leaderEpoch) return undefined
      const what = event.offset < 0 ? `epoch ${event.epoch} is unknown` : `offset ${event.offset} is out of range`
      return {
        issue: 'deposed-leader-resets-readers',
        offsets: [event.offset, Infinity],
        keys: [keyOf(event)],
        text:
          `responds to a consumer that ${what}, as leader of epoch ${event.leaderEpoch}, although epoch ` +
          `${leaderEpoch} has another leader,`,
      }
    },
    'share-records': event => {
      if (event.change !== 'acquired') return undefined
      const leaderEpoch = registrations.leaderEpochOf(event)
      if (event.leaderEpoch >= leaderEpoch) return undefined
      return {
        issue: 'deposed-leader-delivers',
        offsets: [event.firstOffset, event.lastOffset],
        keys: [keyOf(event)],
        text:
          `delivers offsets ${event.firstOffset}-${event.lastOffset} as leader of epoch ${event.leaderEpoch}, ` +
          `although epoch ${leaderEpoch} has another leader,`,
      }
    },
    'share-record-given-up': event => ({
      issue: 'lost-deliveries-count',
      offsets: [event.offset, event.offset],
      keys: [keyOf(event)],
      text:
        `gives up offset ${event.offset} for share group ${event.groupId}, because it counts deliveries to which no ` +
        'client has responded,',
    }),
    'share-state-emptied': event => ({
      issue: 'late-initialization-resets',
      keys: [keyOf(event)],
      text: `initializes the state of share group ${event.groupId} a second time`,
    }),
    'share-partition-added': event => ({
      issue: 'KAFKA-20742',
      keys: [keyOf(event)],
      text: `lets share group ${event.groupId} begin by share.auto.offset.reset in a topic that it reads already,`,
    }),
  }
}
