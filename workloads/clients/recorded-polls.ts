/**
 * Polls a consumer and records each poll in the history, with the records that it returned, changes of leader epochs,
 * and resets of positions.
 */
import type { Task } from '../../src/base/task.ts'
import { US_PER_MS } from '../../src/base/time.ts'
import type { ConsumerRecord, EpochChange } from '../../src/kafka/client/completed-fetch.ts'
import type { Consumer, PollResult } from '../../src/kafka/client/consumer.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { Json } from '../../src/history/operation.ts'
import type { ClientRecorder } from '../contract.ts'
import type { NameOf } from './records.ts'
import { logName } from './topic-incarnations.ts'

type Records = { [key: string]: [number, Json][] }

/** Shared constants, because a long trial records hundreds of thousands of polls. */
const POLL: Json = Object.freeze([['poll']])
const NOTHING_POLLED: Json = Object.freeze([['poll', {}]])

export interface RecordedPollsOptions {
  readonly env: Env
  readonly recorder: ClientRecorder
  readonly nameOf: NameOf
  /** Topics that the plan deletes and creates again. */
  readonly recreated: ReadonlySet<string>
  /** Fields added to each recorded poll. */
  readonly extra?: { readonly [key: string]: Json }
  /** Called with each record before it is recorded. */
  readonly onRecord?: ((record: ConsumerRecord) => void) | undefined
}

export class RecordedPolls {
  private readonly consumer: Consumer
  private readonly env: Env
  private readonly recorder: ClientRecorder
  private readonly nameOf: NameOf
  private readonly recreated: ReadonlySet<string>
  private readonly extra: { readonly [key: string]: Json }
  private readonly onRecord: ((record: ConsumerRecord) => void) | undefined

  constructor(consumer: Consumer, { env, recorder, nameOf, recreated, extra = {}, onRecord }: RecordedPollsOptions) {
    this.consumer = consumer
    this.env = env
    this.recorder = recorder
    this.nameOf = nameOf
    this.recreated = recreated
    this.extra = extra
    this.onRecord = onRecord
  }

  /** Polls once and returns the number of records. */
  *poll(timeoutMs: number): Task<number> {
    const { recorder, extra } = this
    const invoked = recorder.invoke('poll', POLL, extra)
    const result = yield* this.consumer.poll(timeoutMs)
    const records = this.byLog(result.records)
    if (result.error !== undefined) invoked.fail(result.error)
    else invoked.ok(result.records.length === 0 ? NOTHING_POLLED : [['poll', records]])
    if (result.epochChanges.length > 0) this.recordEpochs(result.epochChanges)
    if (result.resets.length > 0) this.recordResets(result.resets)
    if (result.error === 'CORRUPT_MESSAGE') yield* this.readAgain(timeoutMs)
    return result.records.length
  }

  private byLog(polled: readonly ConsumerRecord[]): Records {
    const records: Records = {}
    for (const record of polled) {
      this.onRecord?.(record)
      const value = this.nameOf(record)
      if (value === undefined) continue
      const read: [number, Json] = [record.offset, value]
      const log = logName(this.recreated, record)
      const before = records[log]
      // Most polls return one record, and an array that grows by `push` reserves room for 17.
      if (before === undefined) records[log] = [read]
      else before.push(read)
    }
    return records
  }

  /** Records changes of leader epochs, by partition: `[[position, epoch below it, epoch from there on], ...]`. */
  private recordEpochs(changes: readonly EpochChange[]): void {
    const epochs: { [key: string]: Json[] } = {}
    for (const change of changes)
      (epochs[logName(this.recreated, change)] ??= []).push([change.position, change.before, change.leaderEpoch])
    this.recorder.invoke('leader-epochs', null, this.extra).ok(epochs)
  }

  private recordResets(resets: PollResult['resets']): void {
    const reset = this.recorder.invoke(
      'reset',
      Object.fromEntries(resets.map(({ topic, partition, from }) => [`${topic}-${partition}`, from])),
    )
    reset.ok(
      Object.fromEntries(resets.map(({ topic, partition, to, reason }) => [`${topic}-${partition}`, { to, reason }])),
    )
  }

  /**
   * A consumer keeps a batch that fails its CRC, and returns the error CORRUPT_MESSAGE from every poll until a seek. An
   * application that must not skip records waits, then drops the assignment and returns to its position to fetch the
   * batch again.
   */
  private *readAgain(afterMs: number): Task<void> {
    const { consumer } = this
    yield* this.env.sleep(afterMs * US_PER_MS).wait()
    const { assignment } = consumer
    const positions = assignment.map(({ topic, partition }) => consumer.currentPosition(topic, partition))
    consumer.assign(assignment.filter((_, index) => positions[index] === undefined))
    consumer.assign(assignment)
    assignment.forEach(({ topic, partition }, index) => {
      const position = positions[index]
      if (position !== undefined) consumer.seek(topic, partition, position)
    })
  }
}
