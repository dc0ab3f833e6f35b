/**
 * One transaction of a client outside, as an operation `txn`. Its records become known one after another, so the
 * operation begins without any, and its completion has them all.
 */
import type { Json } from '../../../history/operation.ts'
import type { RecordedOperation } from '../../../history/history-recorder.ts'
import { recordSends, type BatchOutcome } from './sent-batch.ts'
import type { TappedClient } from './session-tap.ts'

interface Part {
  readonly client: TappedClient
  readonly log: string
  readonly names: readonly string[]
  baseOffset: number | null | undefined
}

export class Transaction {
  /** Requests to commit without a response that excludes their success. */
  openCommits = 0
  private readonly operation: RecordedOperation
  private readonly parts: Part[] = []
  /** Offsets that count when the transaction commits. */
  private readonly offsets: RecordedOperation[] = []

  constructor(client: TappedClient, producer: string) {
    this.operation = client.history.invoke('txn', [], { producer })
  }

  send(client: TappedClient, log: string, names: readonly string[]): BatchOutcome {
    const part: Part = { client, log, names, baseOffset: undefined }
    this.parts.push(part)
    return {
      acknowledged: baseOffset => void (part.baseOffset = baseOffset),
      failed(_, isDefinite) {
        if (isDefinite) part.baseOffset = undefined
      },
    }
  }

  commitOffsets(commit: RecordedOperation): void {
    this.offsets.push(commit)
  }

  committed(): void {
    const stored = this.parts.filter(({ baseOffset }) => baseOffset !== undefined)
    this.operation.ok(stored.flatMap(sendsOf))
    // The offsets count when the coordinator of the group gets the marker, which may be later.
    for (const commit of this.offsets) commit.info('committed with its transaction')
    // The producer has committed although it does not know whether these were written.
    for (const { client, log, names, baseOffset } of this.parts)
      if (baseOffset === undefined)
        recordSends(client, log, names, { acks: -1, idempotent: true }).failed('no answer', false)
  }

  /** `isDefinite`: certainly nothing was committed. */
  failed(error: string, isDefinite = this.openCommits === 0): void {
    const sends = this.parts.flatMap(sendsOf)
    if (isDefinite) this.operation.fail(error, sends)
    else this.operation.info(error, sends)
    for (const commit of this.offsets) {
      if (isDefinite) commit.fail(error)
      else commit.info(error)
    }
  }
}

function sendsOf({ log, names, baseOffset }: Part): Json[] {
  return names.map((name, index): Json => [
    'send',
    log,
    baseOffset === undefined ? name : [baseOffset === null ? null : baseOffset + index, name],
  ])
}
