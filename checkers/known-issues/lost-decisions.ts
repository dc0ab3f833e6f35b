/**
 * Detects the mechanisms of `markers-before-replication` and `verified-before-replication` in a trace:
 *
 * 1. A new transaction coordinator loads a record above its high watermark. If the record is a decision, the
 *    coordinator writes the markers; if it is an open transaction, the coordinator verifies its partitions.
 * 2. Another coordinator takes over. Its log lacks the record, or has another decision or other partitions after it.
 *
 * That later record comes from the coordinator before step 1, whose write had timed out, and which did not know yet
 * that it had been replaced. The new coordinator had loaded the log before the later record was replicated.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { Detection } from './detector.ts'
import { transactionKey } from './subjects.ts'

type TransactionState = ObservationOf<'transaction-state'>

interface Loaded {
  readonly state: TransactionState
  readonly node: string
  readonly time: number
}

export class LostDecisions {
  /** By transactional id: the last record that a new coordinator loaded before the record was replicated. */
  private readonly unreplicated = new Map<string, Loaded>()

  /** @param node the coordinator */
  follow(event: TransactionState, node: string, time: number): Detection | undefined {
    const { transactionalId, coordinatorEpoch } = event
    const before = this.unreplicated.get(transactionalId)
    const loaded = before?.state
    if (loaded !== undefined && coordinatorEpoch < loaded.coordinatorEpoch) return undefined
    const isLost = loaded !== undefined && lacks(event, loaded)
    // Several coordinators in a row may load the same record, and the first one has acted on it already.
    const since = !isLost && loaded?.offset === event.offset ? before!.time : time
    if (!event.isReplicated && (isDecision(event) || event.state === 'Ongoing'))
      this.unreplicated.set(transactionalId, { state: event, node, time: since })
    // Once this record is replicated, the loaded record before it in the log is replicated too and cannot get lost.
    // After a loss it is forgotten as well, so that the loss is reported only once.
    else if (event.isReplicated || isLost) this.unreplicated.delete(transactionalId)
    return isLost ? { ...lostRecord(loaded, before!.node), since: before!.time, isSeenLate: true } : undefined
  }
}

function isDecision({ state }: TransactionState): boolean {
  return state.startsWith('Prepare')
}

/**
 * True if the record of a later coordinator shows that its log lacks the record that the earlier coordinator loaded.
 */
function lacks(event: TransactionState, loaded: TransactionState): boolean {
  if (event.coordinatorEpoch <= loaded.coordinatorEpoch) return false
  const isOtherDecision =
    isDecision(event) &&
    isDecision(loaded) &&
    event.state !== loaded.state &&
    event.producerEpoch === loaded.producerEpoch
  const hasOtherPartitions =
    event.state === 'Ongoing' &&
    loaded.state === 'Ongoing' &&
    event.producerEpoch === loaded.producerEpoch &&
    loaded.partitions.some(partition => !event.partitions.includes(partition))
  const isShorter = event.offset < loaded.offset || (event.offset === loaded.offset && event.state !== loaded.state)
  return isShorter || isOtherDecision || hasOtherPartitions
}

function lostRecord({ transactionalId, state, partitions }: TransactionState, previous: string): Detection {
  const keys = [...partitions, transactionKey(transactionalId)]
  if (state === 'Ongoing') {
    return {
      issue: 'verified-before-replication',
      keys,
      text:
        `coordinates ${transactionalId} and does not know its transaction on ${partitions.join(', ')}: ${previous}, ` +
        'the previous coordinator, had confirmed it before it was replicated',
    }
  }
  const outcome = state === 'PrepareCommit' ? 'committed' : 'aborted'
  return {
    issue: 'markers-before-replication',
    keys,
    text:
      `coordinates ${transactionalId} and does not know that its transaction was to be ${outcome}: ${previous}, the ` +
      'previous coordinator, had sent the markers for that before the decision was replicated',
  }
}
