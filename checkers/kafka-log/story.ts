/** Turns positions of a history into the steps of an explanation. */
import type { Json } from '../../src/history/operation.ts'
import type { ExplanationStep, StepFact } from '../contract.ts'
import { show } from '../show.ts'
import type { Scan } from './scan.ts'
import type { SendRecord } from './send-table.ts'
import type { OperationOrder } from './timeline.ts'

export class Story {
  private readonly timeline: OperationOrder

  constructor(scan: Scan) {
    this.timeline = scan.timeline
  }

  step(position: number, text: string, fact?: StepFact): ExplanationStep {
    return { text, operation: this.timeline.index(position), time: this.timeline.time(position), ...(fact && { fact }) }
  }

  who(position: number): string {
    return this.timeline.who(position)
  }

  time(position: number): number {
    return this.timeline.time(position)
  }

  error(position: number): Json {
    return this.timeline.error(position) ?? null
  }

  sent(send: SendRecord): ExplanationStep {
    return this.step(
      send.invoked,
      `${this.who(send.invoked)} sends record ${show(send.value)} to ${send.key ?? send.target}.`,
    )
  }

  /** The send, and its completion if there is one. */
  sending(send: SendRecord): ExplanationStep[] {
    const steps = [this.sent(send)]
    // Other steps may come between the send and its outcome, so each names the record.
    const record = show(send.value)
    if (send.outcome === 'ok')
      steps.push(
        this.step(send.completed, `Record ${record} is acknowledged at offset ${send.offset}.`, {
          code: 'acknowledged',
        }),
      )
    else if (send.outcome === 'fail' && send.isInTransaction && this.error(send.completed) === 'aborted')
      steps.push(
        this.step(send.completed, `${this.who(send.completed)} chooses to abort the transaction of record ${record}.`),
      )
    else if (send.outcome === 'fail')
      steps.push(
        this.step(
          send.completed,
          (send.isInTransaction
            ? `The transaction of record ${record} does not commit: `
            : `The producer learns that record ${record} was not written: `) +
            `${this.timeline.error(send.completed) ?? 'failed'}.`,
        ),
      )
    else if (send.outcome === 'unconfirmed' && this.timeline.error(send.completed) === undefined)
      steps.push(
        this.step(
          send.completed,
          // A transaction has one outcome. A faulty producer may commit it although it has refused this record.
          send.isInTransaction
            ? `The transaction succeeds, without an offset for record ${record}.`
            : `The send of record ${record} succeeds, without an offset.`,
        ),
      )
    else if (send.completed !== -1)
      steps.push(
        this.step(
          send.completed,
          `The outcome for record ${record} is unknown: ${this.timeline.error(send.completed) ?? 'no response'}.`,
        ),
      )
    return steps
  }

  read(position: number, key: string, offset: number, value: SendRecord['value']): ExplanationStep {
    const client = this.who(position)
    const text = `${client} reads record ${show(value)} at offset ${offset} of ${show(key)}.`
    return this.step(position, text, { code: 'read', client })
  }

  committedRead({ committedRead: { at, offset }, key, value }: SendRecord): ExplanationStep {
    return this.read(at, key!, offset, value)
  }

  /** The first faults that began between two positions, at most `most`. */
  faultsBetween(from: number, to: number, most: number): ExplanationStep[] {
    const steps: ExplanationStep[] = []
    for (const {
      at: position,
      operation: { f, value },
    } of this.timeline.faults) {
      if (position < from || position > to || steps.length === most) continue
      if (f === 'fault-stop') continue
      const { id, text } = (typeof value === 'object' && value !== null ? value : { text: value }) as Record<
        string,
        Json
      >
      const recorded = typeof text === 'string' && text !== '' ? text : f
      steps.push(
        this.step(position, `Fault: ${recorded}.`, { code: 'fault', id: typeof id === 'number' ? id : null, recorded }),
      )
    }
    return steps
  }

  /** Steps in the order of the history, without repetitions. */
  ordered(...steps: readonly ExplanationStep[]): ExplanationStep[] {
    const seen = new Set<string>()
    return [...steps]
      .sort((a, b) => (a.operation ?? 0) - (b.operation ?? 0))
      .filter(step => {
        const id = `${step.operation}:${step.text}`
        if (seen.has(id)) return false
        seen.add(id)
        return true
      })
  }
}
