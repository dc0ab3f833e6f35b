/** What leaders and clients did in a run, as far as dependence.ts needs it to connect a finding with a harm. */
import { type Detectors, keyOf } from './detector.ts'
import type { OffsetRange } from './offset-range.ts'

/** A transaction in the log of one partition. */
export interface LoggedTransaction {
  readonly producerId: number
  /** From its first record to its marker. */
  offsets: OffsetRange
  readonly openedAt: number
  /** Infinity while it is open. */
  endedAt: number
  isCommitted: boolean
}

/** A batch of an idempotent producer that reached the leader `node`. */
export interface ReceivedBatch {
  readonly producerId: number
  readonly producerEpoch: number
  /** Of its first record. */
  readonly sequence: number
  readonly node: string
  readonly time: number
}

class Lists<T> {
  private readonly lists = new Map<string, T[]>()

  of(key: string): readonly T[] {
    return this.lists.get(key) ?? []
  }

  add(key: string, item: T): void {
    const list = this.lists.get(key)
    if (list === undefined) this.lists.set(key, [item])
    else list.push(item)
  }
}

export class RunFacts {
  /** By partition. */
  readonly transactions = new Lists<LoggedTransaction>()
  /** By partition: abort markers, including those that end no records. */
  readonly aborts = new Lists<{ readonly producerId: number; readonly offset: number }>()
  /** By partition: offsets at which a leader appended although an earlier log had reached them. */
  readonly rewritten = new Lists<OffsetRange>()
  /** By partition: batches that leaders rejected for their sequence number. */
  readonly rejections = new Lists<ReceivedBatch>()
  /** By partition: where leaders let share groups start. */
  readonly shareStarts = new Lists<{ readonly offset: number; readonly time: number }>()
  /** By transactional id: the transactions that its producers have committed. */
  readonly commits = new Lists<{ readonly beganAt: number; readonly endedAt: number }>()
  /** The records that were committed until the late commit at `takenAt` moved the offset of their group back. */
  readonly undoneCommits: { readonly key: string; readonly offsets: OffsetRange; readonly takenAt: number }[] = []
  /** By group and partition. */
  private readonly committedOffsets = new Map<string, number>()
  /** By group and member: the time of a late commit that has not been confirmed yet. */
  private readonly lateCommits = new Map<string, number>()
  /** By partition. */
  private readonly lastOffsets = new Map<string, number>()
  /** By host and transactional id. */
  private readonly begun = new Map<string, number>()

  readonly detectors: Detectors = {
    'log-append': event => {
      if (!event.asLeader) return
      const key = keyOf(event)
      const before = this.lastOffsets.get(key) ?? -1
      const last = Math.max(before, event.batch.lastOffset)
      if (event.batch.baseOffset <= before) this.rewritten.add(key, [event.batch.baseOffset, last])
      this.lastOffsets.set(key, last)
    },
    'transaction-opened': (event, _node, openedAt) => {
      const { producerId, firstOffset } = event
      const offsets = [firstOffset, Infinity] as const
      this.transactions.add(keyOf(event), { producerId, offsets, openedAt, endedAt: Infinity, isCommitted: false })
    },
    'marker-written': (event, _node, time) => {
      if (!event.commit) this.aborts.add(keyOf(event), { producerId: event.producerId, offset: event.offset })
      if (event.firstOffset < 0) return
      const transaction = this.transactions
        .of(keyOf(event))
        .findLast(({ producerId, offsets }) => producerId === event.producerId && offsets[0] === event.firstOffset)
      if (transaction === undefined) return
      // A later leader that lacks the marker ends the transaction a second time.
      const isFirst = transaction.endedAt === Infinity
      transaction.offsets = [event.firstOffset, Math.max(event.offset, isFirst ? 0 : transaction.offsets[1])]
      transaction.isCommitted = event.commit && (isFirst || transaction.isCommitted)
      transaction.endedAt = time
    },
    'sequence-rejected': (event, node, time) => {
      const { producerId, producerEpoch, firstSequence: sequence } = event
      this.rejections.add(keyOf(event), { producerId, producerEpoch, sequence, node, time })
    },
    'share-records': (event, _node, time) => {
      if (event.change === 'initialized') this.shareStarts.add(keyOf(event), { offset: event.startOffset, time })
    },
    'late-commit-taken': ({ groupId, committer }, _node, time) => {
      this.lateCommits.set(`${groupId} ${committer}`, time)
    },
    'offset-committed': ({ groupId, memberId, offsets }) => {
      const member = `${groupId} ${memberId}`
      const takenAt = this.lateCommits.get(member)
      for (const { offset, ...partition } of offsets) {
        const key = keyOf(partition)
        const before = this.committedOffsets.get(`${groupId} ${key}`) ?? 0
        this.committedOffsets.set(`${groupId} ${key}`, offset)
        // Commits that were accepted before the late one may still be confirmed first, but they advance the offset.
        if (takenAt === undefined || offset > before) continue
        if (offset < before) this.undoneCommits.push({ key, offsets: [offset, before - 1], takenAt })
        this.lateCommits.delete(member)
      }
    },
    'client-transaction': ({ transactionalId, phase }, host, time) => {
      const producer = `${host} ${transactionalId}`
      if (phase === 'begin') this.begun.set(producer, time)
      if (phase === 'commit')
        this.commits.add(transactionalId, { beganAt: this.begun.get(producer) ?? 0, endedAt: time })
    },
  }
}
