/** Offsets that clients outside commit to their groups, read back, or delete. */
import type { RecordedOperation } from '../../../history/history-recorder.ts'
import { ErrorCode, errorName } from '../../protocol/errors.ts'
import type { OffsetFetchResponse } from '../../protocol/generated/types.ts'
import { errorCodesOf, type Offset } from './decode.ts'
import { memberName } from './group-members.ts'
import { type LogNames, namedPartition, wireName } from './log-names.ts'
import type { TappedClient } from './session-tap.ts'
import type { TappedExchange, Subscriber } from './tap.ts'
import { producerName, type TappedTransactions } from './transactions.ts'

export class TappedOffsets implements Subscriber<TappedClient> {
  private readonly names: LogNames
  private readonly transactions: TappedTransactions

  constructor(names: LogNames, transactions: TappedTransactions) {
    this.names = names
    this.transactions = transactions
  }

  commit({ request, onResponse, onLost }: TappedExchange<'commit'>, client: TappedClient): void {
    const { groupId: group, generationId: generation, offsets, producer } = request
    const commit = this.begin({ group, generation, member: memberName(request) }, offsets, client)
    const end = (errorCodes: readonly number[] | undefined): void => {
      if (producer === undefined || errorCodes?.some(code => code !== 0)) settle(commit, errorCodes)
      else this.transactions.commitOffsets(producerName(producer.producerId, producer.producerEpoch), client, commit)
    }
    onResponse(({ errorCodes }) => end(errorCodes))
    onLost(() => end(undefined))
  }

  /** Recorded as a commit of nothing. */
  offsetDelete({ request, onResponse, onLost }: TappedExchange<'offsetDelete'>, client: TappedClient): void {
    const offsets = request.topics.flatMap(topic =>
      topic.partitions.map(({ partitionIndex }) => ({ ...namedPartition(topic, partitionIndex), offset: NONE })),
    )
    const deletion = this.begin({ group: request.groupId, generation: -1, member: '' }, offsets, client)
    onResponse(response => {
      if (response.errorCode !== 0) deletion.fail(errorName(response.errorCode))
      else settle(deletion, errorCodesOf(response))
    })
    onLost(() => settle(deletion, undefined))
  }

  /** Requests for all offsets of a group name no partitions, and are left out. */
  offsetFetch({ request, onResponse, onLost }: TappedExchange<'offsetFetch'>, { history }: TappedClient): void {
    const { groupId, topics, groups } = request
    const open = new Map<string, Fetch>()
    for (const group of groups.length > 0 ? groups : [{ groupId, topics }]) {
      for (const topic of group.topics ?? []) {
        for (const index of topic.partitionIndexes) {
          const named = namedPartition(topic, index)
          const partition = this.names.partition(named)
          // The coordinator deletes the offsets of a deleted topic a little later than the topic.
          if (partition === undefined || this.names.isRecreated(named)) continue
          const value = { group: group.groupId, partition }
          open.set(`${group.groupId} ${wireName(named)}`, { value, operation: history.invoke('fetch', value) })
        }
      }
    }
    const failOpen = (): void => open.forEach(({ operation }) => operation.fail('no answer'))
    onResponse(response => endFetches(open, groupId, response))
    onResponse(failOpen)
    onLost(failOpen)
  }

  private begin(
    member: { readonly group: string; readonly generation: number; readonly member: string },
    committed: readonly Offset[],
    { history }: TappedClient,
  ): RecordedOperation {
    const offsets: { [log: string]: number | null } = {}
    for (const one of committed) {
      const log = this.names.partition(one)
      if (log !== undefined) offsets[log] = offsetOrNone(one.offset)
    }
    return history.invoke('commit', { ...member, offsets })
  }
}

interface Fetch {
  readonly value: { readonly group: string; readonly partition: string }
  readonly operation: RecordedOperation
}

/** Completes those that have a response, and removes them from `open`. */
function endFetches(
  open: Map<string, Fetch>,
  groupId: string,
  { topics, errorCode, groups }: OffsetFetchResponse,
): void {
  for (const answer of groups.length > 0 ? groups : [{ groupId, topics, errorCode }]) {
    if (answer.errorCode !== 0) continue
    for (const topic of answer.topics) {
      for (const { partitionIndex, committedOffset, errorCode: error } of topic.partitions) {
        const name = `${answer.groupId} ${wireName(namedPartition(topic, partitionIndex))}`
        const fetch = open.get(name)
        if (fetch === undefined || error !== 0) continue
        open.delete(name)
        fetch.operation.ok({ ...fetch.value, offset: offsetOrNone(committedOffset) })
      }
    }
  }
}

/**
 * Stands for no committed offset. Other negative offsets are kept as they are: some clients commit -2 for the earliest.
 */
const NONE = -1
const offsetOrNone = (offset: number): number | null => (offset === NONE ? null : offset)

/** Coordinators return these errors also after they have written the commit. */
const UNCERTAIN: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.UNKNOWN_SERVER_ERROR,
])

/** `errors` undefined: there was no response. */
function settle(commit: RecordedOperation, errors: readonly number[] | undefined): void {
  const error = errors?.find(code => code !== 0)
  if (errors === undefined) commit.info('no answer')
  else if (error === undefined) commit.ok(null)
  else if (errors.some(code => code === 0 || UNCERTAIN.has(code))) commit.info(errorName(error))
  else commit.fail(errorName(error))
}
