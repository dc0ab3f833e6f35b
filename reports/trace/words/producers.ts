/** What a log knows of its producers: repeated and rejected batches, transaction markers, and lost state. */
import type { ProducerStateObservation } from '../../../src/simulator/api/observations/producer-state.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import { count, isInternal, label, partitionNameOf, unlisted, type WordsFor } from './phrases.ts'

export const PRODUCER_WORDS: WordsFor<ProducerStateObservation> = {
  // Only checkers need the whole state. Readers see the events that change it, such as `producer-expired`.
  'producer-state': event =>
    unlisted(
      () =>
        `knows ${count(event.producers.length, 'producer')} of ${partitionNameOf(event)}, whose log ` +
        `ends at ${event.endOffset}`,
    ),
  'transaction-opened': (event, names) => ({
    kind: 'transaction',
    weight: isInternal(event.topic) ? 0 : 1,
    text:
      `gets the first record of a transaction of ${names.producer(event.producerId)} in ` +
      `${partitionNameOf(event)}, at offset ` +
      `${event.firstOffset}`,
    label: label(`transaction from ${event.firstOffset}`, 'transaction begins'),
  }),
  'marker-written': (event, names) => {
    const [done, verb] = event.commit ? ['commit', 'commits'] : ['abort', 'aborts']
    const what =
      event.firstOffset < 0 ? 'no transaction was open' : `it ${verb} the records from offset ${event.firstOffset} on`
    return {
      kind: 'transaction',
      weight: isInternal(event.topic) ? 0 : 1,
      text:
        `writes ${event.commit ? 'a' : 'an'} ${done} marker of ${names.producer(event.producerId)} to ` +
        `${partitionNameOf(event)} at offset ${event.offset}: ` +
        what,
      label: label(`${done} marker at ${event.offset}`, `${done} marker`),
    }
  },
  'operator-aborts': (event, names) => ({
    kind: 'transaction',
    weight: 2,
    text:
      `asks to abort the transaction of ${names.producer(event.producerId)} that hangs in ` +
      `${partitionNameOf(event)} from ` +
      `offset ${event.firstOffset} on, because its marker was lost`,
    label: label('aborts hanging transaction', 'aborts a transaction'),
  }),
  'duplicate-batch': (event, names) => ({
    kind: 'appended',
    weight: 2,
    text:
      `takes a batch of ${names.producer(event.producerId)} for a repetition of offset ${event.baseOffset} in ` +
      `${partitionNameOf(event)} (sequence ${event.firstSequence}), and does not append it`,
    label: label(`repetition of offset ${event.baseOffset}`, 'takes batch for a repeat'),
  }),
  'sequence-rejected': (event, names) => ({
    kind: 'failed',
    weight: 2,
    text:
      `rejects a batch of ${names.producer(event.producerId)} for ${partitionNameOf(event)}: it begins with sequence ` +
      `${event.firstSequence}${event.expected < 0 ? '' : ` instead of ${event.expected}`} ` +
      `(${errorName(event.errorCode)})`,
    label: label(`rejects sequence ${event.firstSequence}`, 'rejects a sequence'),
  }),
  'first-sequence-accepted': (event, names) => ({
    kind: 'appended',
    weight: 2,
    text:
      `knows nothing of ${names.producer(event.producerId)} in ${partitionNameOf(event)}, and so ` +
      `accepts a first batch with ` +
      `sequence ${event.firstSequence}: earlier ones may be missing`,
    label: label(`accepts sequence ${event.firstSequence}`, 'accepts any sequence'),
  }),
  'dedup-window-shrunk': (event, names) => ({
    kind: 'note',
    weight: 2,
    text:
      `remembers only the last batch of ${names.producer(event.producerId)} in ` +
      `${partitionNameOf(event)} since its restart, ` +
      'and so does not recognise an older one that comes again',
    label: 'knows only last batch',
  }),
  'producer-forgotten': (event, names) => ({
    kind: 'note',
    weight: 2,
    text:
      `forgets the sequences of ${names.producer(event.producerId)} in ${partitionNameOf(event)}, ` +
      `because retention has ` +
      'removed its batches: a repeated batch would count as new',
    label: 'forgets a producer',
  }),
  'producer-expired': (event, names) => ({
    kind: 'note',
    weight: 2,
    text:
      `forgets the sequences of ${names.producer(event.producerId)} in ${partitionNameOf(event)} after ` +
      'producer.id.expiration.ms: a repeated batch would count as new',
    label: 'forgets a producer',
  }),
  'producer-epoch-skipped': (event, names) => ({
    kind: 'note',
    weight: 2,
    text:
      `does not learn epoch ${event.producerEpoch} of ${names.producer(event.producerId)} in ` +
      `${partitionNameOf(event)} from ` +
      'an emptied marker batch, and so does not fence an older epoch',
    label: 'misses a producer epoch',
  }),
  'abort-entry-hides': (event, names) => ({
    kind: 'transaction',
    weight: 2,
    text:
      `has an abort index for ${partitionNameOf(event)} in which reads miss the aborted transaction of ` +
      `${names.producer(event.producerId)} from offset ${event.firstOffset} on`,
    label: label(`hides abort at ${event.firstOffset}`, 'hides an abort'),
  }),
}
