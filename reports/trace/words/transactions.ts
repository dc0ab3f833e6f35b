/** Coordinators and their state, and the transactions that they decide. */
import { US_PER_MS } from '../../../src/base/time.ts'
import { duration } from '../../../src/base/text/words.ts'
import type { CoordinatorObservation } from '../../../src/simulator/api/observations/coordinator.ts'
import type { Names } from './event-words.ts'
import { type GroupObservation, partitionOf } from './groups.ts'
import { type Described, label, partitionNameOf, partitionList, shown, unlisted, type WordsFor } from './phrases.ts'

type TransactionObservation = Exclude<CoordinatorObservation, GroupObservation>
type Of<K extends TransactionObservation['kind']> = Extract<TransactionObservation, { readonly kind: K }>

export const TRANSACTION_WORDS: WordsFor<TransactionObservation> = {
  'coordinator-loaded': event => ({
    kind: 'group',
    weight: 1,
    text:
      `is coordinator for ${partitionNameOf(event)} from now on, with ` +
      (event.lastOffset < 0 ? 'an empty state' : `its records up to offset ${event.lastOffset}`),
    label: label(`coordinates ${partitionNameOf(event)}`, 'becomes coordinator'),
  }),
  // For the detectors of known issues.
  'coordinator-request': ({ subject }) => unlisted(() => `reads a request for the coordinator of ${subject}`),
  // For the checker that compares reads of old and new coordinators.
  'coordinator-read': event => unlisted(() => `responds from its state of ${partitionNameOf(event)}`),
  'coordinator-unloaded': event => ({
    kind: 'group',
    weight: 1,
    text: `is no longer coordinator for ${partitionNameOf(event)}`,
    label: 'no longer coordinator',
  }),
  // For the checker that compares the states of coordinators.
  'coordinator-state': event =>
    unlisted(() => `has the state of ${partitionNameOf(event)} up to offset ${event.offset}`),
  'outdated-values-loaded': event => ({
    kind: 'group',
    weight: 2,
    text:
      `has loaded the value at offset ${event.values[0]?.offset} of ${partitionNameOf(event)}, ` +
      'although the cleaner has removed its key during the load',
    label: 'loads a deleted value',
  }),
  'coordinator-read-stale': event => ({
    kind: 'group',
    weight: 2,
    text:
      `responds from the committed part of ${partitionNameOf(event)}, ` +
      `although it has loaded records up to ${event.loadedOffset}: ` +
      'commits that its predecessor acknowledged may be missing',
    label: 'responds from old state',
  }),
  'transaction-decided': ({ transactionalId, commit, isAsked }) => {
    const verb = commit ? 'commits' : 'aborts'
    const reason = isAsked ? '' : ', without an EndTxn of its producer'
    return {
      kind: 'transaction',
      weight: isAsked ? 1 : 2,
      text: `decides to ${commit ? 'commit' : 'abort'} the transaction of ${shown(transactionalId)}${reason}`,
      label: label(`${verb} ${shown(transactionalId)}`, `${verb} a transaction`),
    }
  },
  'transaction-state': transactionState,
  'coordinator-half-loaded': (event, names) => ({
    kind: 'transaction',
    weight: 2,
    text:
      `coordinates transactions of __transaction_state-${event.partition} with a partly loaded state` +
      `${event.lastOffset < 0 ? ', of which it has nothing' : `, up to offset ${event.lastOffset}`}`,
    label: 'state is partly loaded',
    about: [`__transaction_state-${event.partition}`, ...placesOf(event.partitions, names)],
  }),
  'transaction-begins-in-future': ({ transactionalId, aheadMs, partitions }, names) => ({
    kind: 'transaction',
    weight: 2,
    text:
      `cannot time out the transaction of ${shown(transactionalId)}, which by its clock begins in ` +
      `${duration(aheadMs * US_PER_MS)}`,
    label: 'begins in the future',
    about: [transactionalId, ...placesOf(partitions, names)],
  }),
  'transaction-timed-out': ({ transactionalId, timeoutMs, isForced }) => ({
    kind: 'transaction',
    weight: 2,
    text:
      `aborts the transaction of ${shown(transactionalId)}, ${isForced ? 'as if ' : ''}` +
      `open for longer than ${duration(timeoutMs * US_PER_MS)}`,
    label: label(`${shown(transactionalId)} timed out`, 'transaction timed out'),
  }),
  'late-init-taken': ({ transactionalId }) => ({
    kind: 'transaction',
    weight: 2,
    text:
      `takes a delayed InitProducerId for a newer instance of ${shown(transactionalId)}, and fences ` +
      `the running one`,
    label: label(`fences ${shown(transactionalId)}`, 'fences a producer'),
  }),
  'late-add-taken': ({ transactionalId }) => ({
    kind: 'transaction',
    weight: 2,
    text: `opens a transaction of ${shown(transactionalId)} for a delayed request, without the producer's knowledge`,
    label: 'opened by a late request',
  }),
  'epoch-retry-fenced': ({ transactionalId }) => ({
    kind: 'transaction',
    weight: 2,
    text: `fences the producer of ${shown(transactionalId)}, which repeats its request for the next epoch`,
    label: label(`fences ${shown(transactionalId)}`, 'fences a producer'),
  }),
  'stale-epoch-taken': ({ transactionalId }) => ({
    kind: 'transaction',
    weight: 2,
    text:
      `gives a fenced producer of ${shown(transactionalId)} the next epoch, which aborts the transaction of its ` +
      'successor',
    label: label(`fences ${shown(transactionalId)}`, 'fences a producer'),
  }),
}

const placesOf = (partitions: readonly string[], names: Names): string[] =>
  partitions.map(text => partitionNameOf(partitionOf(text, names)))

/** What the coordinator does when a transactional id reaches a state; the id follows. */
const STATES: Readonly<Record<string, string>> = {
  Empty: 'knows no open transaction of',
  Ongoing: 'knows an open transaction of',
  PrepareCommit: 'begins to commit the transaction of',
  PrepareAbort: 'begins to abort the transaction of',
  CompleteCommit: 'has committed, on all partitions, the transaction of',
  CompleteAbort: 'has aborted, on all partitions, the transaction of',
  PrepareEpochFence: 'begins to fence',
  Dead: 'has not been asked for transactional.id.expiration.ms, and forgets',
}

function transactionState(event: Of<'transaction-state'>, names: Names): Described {
  const { transactionalId, state, producerEpoch, isReplicated } = event
  const id = shown(transactionalId)
  const partitions = event.partitions.map(text => partitionOf(text, names))
  const where = partitions.length === 0 ? '' : ` on ${partitionList(partitions)}`
  const risk = isReplicated ? '' : '; the record of that is not replicated yet, and may be lost'
  return {
    kind: 'transaction',
    // The states before `Complete...` are routine: `transaction-decided` already tells of the decision to commit or
    // abort.
    weight: state === 'Dead' ? 2 : state.startsWith('Complete') ? 1 : 0,
    text: `${STATES[state] ?? `notes state ${state} of`} ${id}${where}, producer epoch ${producerEpoch}${risk}`,
    label: label(`${id}: ${state}`, state, 'transaction state'),
    about: [transactionalId, ...partitions.map(partitionNameOf)],
  }
}
