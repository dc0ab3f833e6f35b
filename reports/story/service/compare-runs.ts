/**
 * Finds where a run diverges from its reference run, which has the same input and no faults. It compares the writes for
 * each record, and traces a differing write back to the last differing result that the service received.
 */
import { groupBy } from '../../../src/base/group-by.ts'
import type { InputDelivery, ServiceInput } from './deliveries.ts'
import { sinksWritten, touchesSink } from './row-match.ts'
import { isControl, valuesIn } from './service-queries.ts'
import { mayHaveWritten, type ServiceAttempt, type ServiceLog } from './attempt-log.ts'
import { signaturesOfTimers } from './timers.ts'

/** Two reference runs with the same input. Values that differ even between them, such as UUIDs, are not compared. */
export type ReferenceLogs = readonly [ServiceLog, ServiceLog]

export interface WriteDifference {
  /**
   * Whether the write is extra (`surplus`), has other values, is missing or comes late, compared with the reference
   * run.
   */
  readonly kind: 'surplus' | 'changed' | 'missing' | 'late'
  /** The record or request for which the write was made. */
  readonly input: ServiceInput
  readonly delivery: InputDelivery | undefined
  /** The write that differs. A missing write is taken from the reference run. */
  readonly write: ServiceAttempt
  /** For a changed write, the reference run's write. For a surplus write, the earlier write that it repeats. */
  readonly counterpart: ServiceAttempt | undefined
  /** The index of the event at which the difference appears. */
  readonly index: number
}

/** An attempt whose result differs from the reference run, and has led to a difference in the writes. */
export interface ResultDifference {
  readonly attempt: ServiceAttempt
  /** The same attempt in the reference run. It is undefined for a failed attempt that only this run has. */
  readonly reference: ServiceAttempt | undefined
  /**
   * A write that was visible to the read in only one of the runs. `own` is that write in the failing run, if it was
   * made there, and `isVisible` says whether the failing run is the one that saw it.
   */
  readonly racingWrite:
    | {
        readonly own: ServiceAttempt | undefined
        readonly reference: ServiceAttempt | undefined
        readonly isVisible: boolean
      }
    | undefined
}

/** An attempt without ids is not attributed to any record if more records than this are being processed. */
const MAX_BATCH = 20

/** Writes are compared only with writes of the same kind, such as the INSERTs into one table. */
const kindOf = ({ writeKind }: ServiceAttempt): string => writeKind
export const tokensOf = (text: string): string[] => text.split(/[\s,'"(){}[\]]+/)

/**
 * Returns whether a text of the failing run differs in a part on which both reference runs agree. If they have `7 a1`
 * and `7 b2`, then `7 c3` does not differ, but `8 c3` does.
 */
function differs(own: string, reference: string, secondReference: string | undefined): boolean {
  if (secondReference === undefined) return false
  if (reference === secondReference) return own !== reference
  const [tokens, first, second] = [own, reference, secondReference].map(tokensOf) as [string[], string[], string[]]
  if (first.length !== second.length || first.length !== tokens.length) return false
  return first.some((token, index) => token === second[index] && token !== tokens[index])
}

/** Returns the ids of the inputs that the attempt may belong to, or else the ids in its contents. */
const idsOf = ({ deliveries, ids }: ServiceAttempt): readonly string[] =>
  deliveries.length > 0 ? deliveries.map(({ input }) => input.id) : ids

/** Returns false if the attempt could also belong to another record of the batch. */
export const surelyBelongsTo = (attempt: ServiceAttempt, id: string): boolean =>
  idsOf(attempt).length === 1 || attempt.ids.includes(id)

/** Compares the attempts of the failing run (`own`) with those of the reference runs, input by input. */
export class RunComparison {
  readonly reference: ServiceLog
  private readonly own: ServiceLog
  /** The inputs that cannot be compared, because they were in a batch of more than `MAX_BATCH` records. */
  private readonly inLargeBatches = new Set<ServiceInput>()
  /** The attempts by record id, first for this run and then for each reference run. */
  private readonly byId: readonly ReadonlyMap<string, readonly ServiceAttempt[]>[]

  constructor(own: ServiceLog, references: ReferenceLogs) {
    const timerSignatures = signaturesOfTimers(references[0].attempts.filter(({ ids }) => ids.length === 0))
    const belongsToRecord = ({ query, signature, ids }: ServiceAttempt) =>
      !(query && isControl(query.data)) && (ids.length > 0 || !timerSignatures.has(signature))
    const isInLargeBatch = ({ deliveries, ids }: ServiceAttempt): boolean =>
      deliveries.length > MAX_BATCH && ids.length === 0
    this.own = own
    this.reference = references[0]
    for (const { deliveries } of own.attempts.filter(belongsToRecord).filter(isInLargeBatch))
      for (const { input } of deliveries) this.inLargeBatches.add(input)
    this.byId = [own, ...references].map(({ attempts }) => {
      const attributable = attempts.filter(attempt => belongsToRecord(attempt) && !isInLargeBatch(attempt))
      const pairs = attributable.flatMap(attempt => idsOf(attempt).map(id => ({ id, attempt })))
      return new Map([...groupBy(pairs, ({ id }) => id)].map(([id, all]) => [id, all.map(({ attempt }) => attempt)]))
    })
  }

  /** Returns the attempts for a record in this run or, with `isReference`, in the first reference run. */
  attemptsFor(id: string, { isReference = false } = {}): readonly ServiceAttempt[] {
    return this.byId[Number(isReference)]!.get(id) ?? []
  }

  /** Returns the differences in chronological order. */
  differences(): WriteDifference[] {
    return [...groupBy(this.own.deliveries, ({ input }) => input)]
      .flatMap(([input, deliveries]) => this.differencesOf(input, deliveries))
      .sort((a, b) => a.index - b.index)
  }

  /** Finds the result that led to a differing write. Returns undefined if all results match the reference run. */
  reasonFor({ kind, input: { id }, delivery, index, write }: WriteDifference): ResultDifference | undefined {
    const duringDelivery = this.attemptsFor(id).filter(({ deliveries }) => deliveries.includes(delivery!))
    const isRetried = ({ isInterrupted, index: failedAt, signature }: ServiceAttempt): boolean =>
      isInterrupted &&
      duringDelivery.some(later => later.index > failedAt && later.signature === signature && !later.isInterrupted)
    const candidates = duringDelivery.filter(
      attempt => !isRetried(attempt) && (kind === 'missing' || attempt.index < index),
    )
    // The nth execution of an attempt is compared with its nth execution in each reference run.
    const differing = candidates.flatMap((attempt, position) => {
      const nth = candidates.slice(0, position).filter(({ signature }) => signature === attempt.signature).length
      const [reference, second] = this.inReferenceRuns(id, attempt, nth)
      const isNewFailure = reference === undefined && attempt.effect !== 'done'
      return isNewFailure || (reference && resultDiffers(attempt, reference, second)) ? { attempt, reference } : []
    })
    // A skipped write is best explained by its guard: the last differing result before the point where it should have
    // been made, such as a SELECT that finds the record already handled.
    const guard = differing.findLast(({ reference }) => kind === 'missing' && (reference?.index ?? 0) < write.index)
    // The guard is uncertain if a later result also differs, but may belong to another record of the batch.
    const mayBeGuard = (attempt: ServiceAttempt): boolean => {
      const [reference, second] = this.inReferenceRuns(id, attempt, 0)
      if (reference === undefined || reference.index >= write.index) return false
      if (reference.index <= (guard?.reference?.index ?? -1)) return false
      return !surelyBelongsTo(attempt, id) && resultDiffers(attempt, reference, second)
    }
    if (kind === 'missing' && candidates.some(mayBeGuard)) return undefined
    // An INSERT that finds its row already present is usually harmless, so prefer a read or an error.
    const reason =
      guard ?? differing.findLast(({ attempt }) => !attempt.isWrite || attempt.error !== undefined) ?? differing.at(-1)
    return (
      reason && { ...reason, racingWrite: reason.reference && this.racingWriteOf(reason.attempt, reason.reference) }
    )
  }

  /** Returns the nth execution of the same attempt for this input in each of the two reference runs. */
  private inReferenceRuns(id: string, { signature }: ServiceAttempt, nth: number): (ServiceAttempt | undefined)[] {
    return this.byId.slice(1).map(log => log.get(id)?.filter(attempt => attempt.signature === signature)[nth])
  }

  private differencesOf(input: ServiceInput, deliveries: readonly InputDelivery[]): WriteDifference[] {
    const { id } = input
    // The reference run omits requests that failed without an effect, so they cannot be compared.
    if (!this.byId[1]!.has(id) || this.inLargeBatches.has(input)) return []
    const [own, first, second] = this.byId.map(log => groupBy((log.get(id) ?? []).filter(mayHaveWritten), kindOf))
    return [...new Set([...own!.keys(), ...first!.keys()])].flatMap((kind): WriteDifference[] => {
      const [writes = [], expected = [], secondExpected = []] = [own, first, second].map(byKind => byKind!.get(kind))
      // If even the reference runs disagree on the number of writes, there is no right number.
      if (expected.length !== secondExpected.length) return []
      const certain = writes.filter(write => surelyBelongsTo(write, id))
      const differenceAt = (
        how: WriteDifference['kind'],
        write: ServiceAttempt,
        counterpart: ServiceAttempt | undefined,
      ): WriteDifference => {
        const delivery = write.deliveries.find(candidate => candidate.input === input)
        return { kind: how, input, delivery, write, counterpart, index: write.index }
      }
      const changed = certain.flatMap((write, nth) => {
        const counterpart = expected[nth]
        if (counterpart?.signature !== write.signature || idsOf(write).length !== 1) return []
        const isChanged = differs(
          write.contents.join(),
          counterpart.contents.join(),
          secondExpected[nth]?.contents.join(),
        )
        return isChanged ? differenceAt('changed', write, counterpart) : []
      })
      const surplus = certain
        .slice(expected.length)
        .map(write => differenceAt('surplus', write, expected.length > 0 ? certain[0] : undefined))
      // A missing write is blamed on the last delivery to the program that makes it in the reference run.
      const missing = expected[writes.length]
      const topicAndProgram = missing?.deliveries[0]?.topicAndProgram
      const delivery =
        missing &&
        deliveries.findLast(candidate => topicAndProgram === undefined || candidate.topicAndProgram === topicAndProgram)
      if (delivery === undefined) return [...changed, ...surplus]
      const { index } =
        this.attemptsFor(id).findLast(attempt => attempt.deliveries.includes(delivery)) ?? delivery.start
      return [...changed, { kind: 'missing', input, delivery, write: missing!, counterpart: undefined, index }]
    })
  }

  /** Finds the latest write to the data of this read that was committed before the read in only one of the runs. */
  private racingWriteOf(read: ServiceAttempt, referenceRead: ServiceAttempt): ResultDifference['racingWrite'] {
    const values = read.query ? valuesIn(read.query.data) : []
    // A write has the same key in both runs: its input, its kind and its number among those writes.
    const writesIn = (log: ReadonlyMap<string, readonly ServiceAttempt[]>): Map<string, ServiceAttempt> =>
      new Map(
        [...log].flatMap(([id, attempts]) => {
          const related = attempts.filter(
            attempt => mayHaveWritten(attempt) && sinksWritten(attempt).some(sink => touchesSink(read, sink)),
          )
          return [...groupBy(related, kindOf)].flatMap(([kind, same]) =>
            same.map((write, nth) => [`${id} ${kind} ${nth}`, write] as const),
          )
        }),
      )
    const own = writesIn(this.byId[0]!)
    const reference = writesIn(this.byId[1]!)
    const isCommittedBefore = (write: ServiceAttempt | undefined, { index, end }: ServiceAttempt): boolean =>
      write !== undefined && write.index !== index && write.settledIndex < (end?.index ?? index)
    const found = [...new Set([...own.keys(), ...reference.keys()])]
      .map(key => ({
        own: own.get(key),
        reference: reference.get(key),
        isVisible: isCommittedBefore(own.get(key), read),
      }))
      .filter(candidate => candidate.isVisible !== isCommittedBefore(candidate.reference, referenceRead))
      .sort((a, b) => (a.own?.index ?? Infinity) - (b.own?.index ?? Infinity))
    // Prefer a write that has one of the read's values. Without such a value, only a single candidate is convincing.
    const sharesValue = (write: ServiceAttempt): boolean =>
      values.some(value => value.length > 1 && write.contents.join().includes(value))
    const sharing = found.filter(candidate => sharesValue((candidate.own ?? candidate.reference)!))
    return (sharing.length > 0 || found.length > 1 ? sharing : found).at(-1)
  }
}

const resultDiffers = (own: ServiceAttempt, reference: ServiceAttempt, second: ServiceAttempt | undefined): boolean =>
  differs(resultOf(own), resultOf(reference), second && resultOf(second))

/** Returns what the service got back, as a text that can be compared and shown. */
export const resultOf = ({ result, error }: ServiceAttempt): string => error ?? result ?? 'no response'
