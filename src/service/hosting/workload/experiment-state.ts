/**
 * Holds what the experiment runner has told the workload of a service with a `command`: which records to send, which
 * faults it has injected, and when to stop. The runner sends these as recorded events, so that a replay sees the same.
 */
import { Future, Signal, type Task } from '../../../base/task.ts'
import type { Micros } from '../../../base/time.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { Stall } from '../../../../checkers/stall.ts'
import type { ServiceComparison } from '../../verdict/comparison.ts'
import { coded, type UnknownReason } from '../../../../checkers/verdict.ts'
import type { ReasonCode } from '../../../../checkers/catalogue/reason-codes.ts'
import type { LeftFile } from '../service-files.ts'
import type { CommitWait } from '../../record/service-record.ts'

/** The host name under which the runner's events are recorded, apart from those of the processes. */
export const RUNNER_HOST = 'rounds'

export type OperatorTask = 'add-partitions' | 'rewind'

/** An event from the runner. Its ids are those that the service sees. Recordings store these field names. */
export type ExperimentEvent =
  /**
   * Sends the records with these ids, and skips those with smaller ids. `isCalm` means that no fault has come yet. The
   * steps of entities in `held` wait until another such event names them.
   */
  | { readonly feed: readonly number[]; readonly isCalm: boolean; readonly held?: readonly number[] }
  /** The runner has reset a connection of the process on this host, or has injected another `fault` into one. */
  | { readonly cut: string; readonly text: string; readonly fault?: string }
  | { readonly createsLateTopics: true }
  | { readonly commitWait: CommitWait }
  | { readonly operator: OperatorTask }
  /** The service does not process a large record in a reference run either. */
  | { readonly rejectsLarge: true }
  /** The callers of an API make their final reads. Older recordings lack `readsItems`, and have no such reads. */
  | { readonly finalReads: true; readonly readsItems?: true }
  /** All processes get SIGTERM, and none starts again. */
  | { readonly stop: true }
  /**
   * The processes have ended. `uncommitted` has the ids of the records that the service had not yet committed. `doubt`
   * says why the runner could not wait for the end of the service's work.
   */
  | {
      readonly uncommitted: readonly number[]
      readonly doubt?: string
      readonly reasonCode?: ReasonCode | undefined
      readonly stall?: Stall
      /** The files that hold results. Only the stored comparison depends on the others, so they are not recorded. */
      readonly files?: readonly LeftFile[]
      readonly unreadFiles?: readonly string[]
    }
  /** What the reference runs have shown. A replay starts no process, so it cannot make them again. */
  | { readonly comparison: ServiceComparison }

/** `failed`: the response was an error, or the connection was closed. `timed-out`: the caller has waited in vain. */
export type RequestOutcome = 'accepted' | 'failed' | 'timed-out'

export class ExperimentState {
  /** What the reference runs have shown. */
  comparison: ServiceComparison | undefined = undefined
  rejectsLarge = false
  readonly stop = new Future<void>()
  /** Records that were fed before any fault. */
  readonly faultFree = new Set<number>()
  /** By id, the `topic-partition` and offset of each record that Kafka has acknowledged. */
  readonly stored = new Map<number, { readonly partition: string; readonly offset: number }>()
  /** The outcome of each request that has ended, by its id. */
  readonly requestOutcomes = new Map<number, RequestOutcome>()
  uncommitted: ReadonlySet<number> = new Set()
  unknownReason: UnknownReason | undefined = coded(
    'incomplete-recording',
    'the recording ends before the processes have',
  )
  stall: Stall | undefined = undefined
  commitWait: CommitWait | undefined = undefined
  unreadFiles: readonly string[] | undefined = undefined
  cuts = 0
  /**
   * When the runner injected its first fault, such as a connection reset. The nemesis does not know of these faults.
   */
  firstCutAt: Micros = Infinity
  /** For each time that final reads were asked for and have ended, whether they succeeded. */
  readonly finalReads: boolean[] = []
  readsItems = false
  readonly finishedTasks = new Set<OperatorTask>()
  private readonly askedTasks: OperatorTask[] = []
  private finalReadsAsked = 0
  private readonly asked = new Set<number>()
  private readonly held = new Set<number>()
  private last = 0
  /** The place of each id in the order of feeding, counted from `FIRST_ID`. By default an id is its own place. */
  private places = new Map<number, number>()
  private readonly changed = new Signal()

  feed(ids: readonly number[], isBaseline: boolean, held: readonly number[] = []): void {
    for (const id of ids) {
      this.asked.add(id)
      if (held.includes(id)) this.held.add(id)
      else this.held.delete(id)
      if (isBaseline) this.faultFree.add(id)
    }
    // Even an empty list must start the sender of a reference run, which waits until `last` reaches `FIRST_ID`.
    this.last = Math.max(this.last, FIRST_ID, ...ids.map(id => this.placeOf(id)))
    this.changed.notifyAll()
  }

  askForFinalReads(readsItems: boolean): void {
    this.readsItems = readsItems
    this.finalReadsAsked++
    this.changed.notifyAll()
  }

  *serveFinalReads(read: () => Task<boolean>): Task<void> {
    while (!this.stop.isSettled)
      if (this.finalReads.length < this.finalReadsAsked) this.finalReads.push(yield* read())
      else yield* this.changed.wait()
  }

  askOperator(task: OperatorTask): void {
    this.askedTasks.push(task)
    this.changed.notifyAll()
  }

  *serveOperator(run: (task: OperatorTask) => Task<void>): Task<void> {
    while (!this.stop.isSettled) {
      const task = this.askedTasks.shift()
      yield* task === undefined ? this.changed.wait() : run(task)
      if (task !== undefined) this.finishedTasks.add(task)
    }
  }

  finish(): void {
    this.held.clear()
    this.feed([Infinity], false)
    if (!this.stop.isSettled) this.stop.complete()
  }

  /** Waits until it is known whether this record is to be sent. */
  *isAsked(id: number): Task<boolean> {
    while (this.last < this.placeOf(id) || this.held.has(id)) yield* this.changed.wait()
    return this.asked.has(id)
  }

  /** The ids of an input variant tell the entities of their records, so they do not rise from batch to batch. */
  feedsInOrderOf(ids: readonly number[]): void {
    if (this.places.size > 0) return
    this.places = new Map(ids.map((id, at) => [id, FIRST_ID + 1 + at]))
    // A backlog is asked for before any client has started.
    if (this.asked.size > 0) this.last = Math.max(...[...this.asked].map(id => this.placeOf(id)))
  }

  private placeOf(id: number): number {
    return this.places.get(id) ?? id
  }
}
