/**
 * Finds where a run diverges from its reference run, which has the same input and no faults. It compares the writes for
 * each record, and traces a differing write back to the last differing result that the service received.
 */
import { groupBy } from '../../src/base/group-by.ts'
import type { InputDelivery, ServiceInput } from './deliveries.ts'
import { sinksWritten, touchesSink } from './row-match.ts'
import { isControl, valuesIn } from './service-queries.ts'
import { mayHaveWritten, type ServiceOperation, type ServiceLog } from './operation-log.ts'

/** Two reference runs with the same input. Values that differ even between them, such as UUIDs, are not compared. */
export type ReferenceLogs = readonly [ServiceLog, ServiceLog]

export interface WriteDifference {
  /** Whether the write is extra, has other values, is missing or comes late, compared with the reference run. */
  readonly kind: 'surplus' | 'changed' | 'missing' | 'late'
  readonly input: ServiceInput
  readonly delivery: InputDelivery | undefined
  /** The write that differs. A missing write is taken from the reference run. */
  readonly write: ServiceOperation
  /** For a changed write, the reference run's write. For a surplus write, the earlier write that it repeats. */
  readonly counterpart: ServiceOperation | undefined
  /** The index of the event at which the difference appears. */
  readonly index: number
}

/** A result that differs, and has led to a difference in the writes. */
export interface ResultDifference {
  readonly operation: ServiceOperation
  /** The same operation in the reference run. It is undefined for a failed operation that only this run has. */
  readonly reference: ServiceOperation | undefined
  /** A write that was visible to the read in only one of the runs. `own` is undefined if this run never made it. */
  readonly racingWrite:
    | {
        readonly own: ServiceOperation | undefined
        readonly reference: ServiceOperation | undefined
        readonly isVisible: boolean
      }
    | undefined
}

/** An operation without ids is not attributed to any record if more records than this are being processed. */
const MAX_BATCH = 20

const kindOf = ({ writeKind }: ServiceOperation): string => writeKind
export const tokensOf = (text: string): string[] => text.split(/[\s,'"(){}[\]]+/)

/** Whether a text of the run differs in a part on which both reference runs agree. */
function differs(own: string, usual: string, other: string | undefined): boolean {
  if (other === undefined || usual === other) return other !== undefined && own !== usual
  const [tokens, first, second] = [own, usual, other].map(tokensOf) as [string[], string[], string[]]
  if (first.length !== second.length || first.length !== tokens.length) return false
  return first.some((token, at) => token === second[at] && token !== tokens[at])
}

const idsOf = ({ deliveries, ids }: ServiceOperation): readonly string[] =>
  deliveries.length > 0 ? deliveries.map(({ input }) => input.id) : ids

/** Returns false if the operation could also belong to another record of the batch. */
export const surelyBelongsTo = (work: ServiceOperation, id: string): boolean =>
  idsOf(work).length === 1 || work.ids.includes(id)

export class RunComparison {
  readonly reference: ServiceLog
  private readonly own: ServiceLog
  private readonly inLargeBatches = new Set<ServiceInput>()
  /** The operations by record id, first for this run and then for each reference run. */
  private readonly byId: readonly ReadonlyMap<string, readonly ServiceOperation[]>[]

  constructor(own: ServiceLog, references: ReferenceLogs) {
    // An operation that also runs while the service is idle, such as a timer's query, belongs to no record.
    const idle = new Set(references[0].operations.flatMap(one => (idsOf(one).length === 0 ? one.signature : [])))
    const isOfRecord = ({ query, signature, ids }: ServiceOperation) =>
      !(query && isControl(query.data)) && (ids.length > 0 || !idle.has(signature))
    const isOfMany = ({ deliveries, ids }: ServiceOperation): boolean =>
      deliveries.length > MAX_BATCH && ids.length === 0
    this.own = own
    this.reference = references[0]
    for (const { deliveries } of own.operations.filter(one => isOfRecord(one) && isOfMany(one)))
      for (const { input } of deliveries) this.inLargeBatches.add(input)
    this.byId = [own, ...references].map(({ operations }) => {
      const told = operations.filter(one => isOfRecord(one) && !isOfMany(one))
      const pairs = told.flatMap(work => idsOf(work).map(id => ({ id, work })))
      return new Map([...groupBy(pairs, ({ id }) => id)].map(([id, all]) => [id, all.map(({ work }) => work)]))
    })
  }

  /** Returns the operations for a record in this run or, with `isReference`, in the first reference run. */
  operationsFor(id: string, isReference = false): readonly ServiceOperation[] {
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
    const all = this.operationsFor(id).filter(({ deliveries }) => deliveries.includes(delivery!))
    const isRetried = (one: ServiceOperation): boolean =>
      one.isInterrupted &&
      all.some(later => later.index > one.index && later.signature === one.signature && !later.isInterrupted)
    const works = all.filter(one => !isRetried(one) && (kind === 'missing' || one.index < index))
    const found = works.flatMap((work, at) => {
      const nth = works.slice(0, at).filter(one => one.signature === work.signature).length
      const [usual, other] = this.byId
        .slice(1)
        .map(log => log.get(id)?.filter(one => one.signature === work.signature)[nth])
      const isNew = usual === undefined && work.effect !== 'done'
      return isNew || (usual && differs(resultOf(work), resultOf(usual), other && resultOf(other)))
        ? { operation: work, reference: usual }
        : []
    })
    // A skipped write is best explained by the last differing result before the point where it should have been made.
    const guard = found.findLast(({ reference: usual }) => kind === 'missing' && (usual?.index ?? 0) < write.index)
    // A differing result that may belong to another record of the batch leaves it open which request was the guard.
    const mayBeGuard = (one: ServiceOperation): boolean => {
      const [usual, other] = this.byId
        .slice(1)
        .map(log => log.get(id)?.find(({ signature }) => signature === one.signature))
      if (usual === undefined || usual.index >= write.index || usual.index <= (guard?.reference?.index ?? -1))
        return false
      return !surelyBelongsTo(one, id) && differs(resultOf(one), resultOf(usual), other && resultOf(other))
    }
    if (kind === 'missing' && works.some(mayBeGuard)) return undefined
    // An INSERT that finds its row already present is usually harmless, so prefer a read or an error.
    const last =
      guard ?? found.findLast(({ operation: work }) => !work.isWrite || work.error !== undefined) ?? found.at(-1)
    return last && { ...last, racingWrite: last.reference && this.writeBehind(last.operation, last.reference) }
  }

  private differencesOf(input: ServiceInput, deliveries: readonly InputDelivery[]): WriteDifference[] {
    const { id } = input
    // The reference run omits requests that failed without an effect, so they cannot be compared.
    if (!this.byId[1]!.has(id) || this.inLargeBatches.has(input)) return []
    const [own, first, second] = this.byId.map(log => groupBy((log.get(id) ?? []).filter(mayHaveWritten), kindOf))
    return [...new Set([...own!.keys(), ...first!.keys()])].flatMap((kind): WriteDifference[] => {
      const [writes = [], usual = [], other = []] = [own, first, second].map(one => one!.get(kind))
      if (usual.length !== other.length) return []
      const sure = writes.filter(one => surelyBelongsTo(one, id))
      const told = (
        what: WriteDifference['kind'],
        write: ServiceOperation,
        counterpart: ServiceOperation | undefined,
      ): WriteDifference => {
        const delivery = write.deliveries.find(one => one.input === input)
        return { kind: what, input, delivery, write, counterpart, index: write.index }
      }
      const changed = sure.flatMap((write, nth) => {
        const [texts, same] = [[write, usual[nth], other[nth]].map(one => one?.contents.join()), usual[nth]]
        const isComparable = same?.signature === write.signature && idsOf(write).length === 1
        return isComparable && differs(texts[0]!, texts[1]!, texts[2]) ? told('changed', write, same) : []
      })
      const surplus = sure
        .slice(usual.length)
        .map(write => told('surplus', write, usual.length > 0 ? sure[0] : undefined))
      const lacking = usual[writes.length]
      const route = lacking?.deliveries[0]?.route
      const delivery = lacking && deliveries.findLast(one => route === undefined || one.route === route)
      if (delivery === undefined) return [...changed, ...surplus]
      const { index } =
        this.operationsFor(id).findLast(({ deliveries: during }) => during.includes(delivery)) ?? delivery.start
      return [...changed, { kind: 'missing', input, delivery, write: lacking!, counterpart: undefined, index }]
    })
  }

  /** Finds the latest write to the data of this read that was committed before the read in only one of the runs. */
  private writeBehind(read: ServiceOperation, usualRead: ServiceOperation): ResultDifference['racingWrite'] {
    const values = read.query ? valuesIn(read.query.data) : []
    const writesIn = (log: ReadonlyMap<string, readonly ServiceOperation[]>): Map<string, ServiceOperation> =>
      new Map(
        [...log].flatMap(([id, works]) => {
          const related = works.filter(
            one => mayHaveWritten(one) && sinksWritten(one).some(place => touchesSink(read, place)),
          )
          return [...groupBy(related, kindOf)].flatMap(([kind, same]) =>
            same.map((one, nth) => [`${id} ${kind} ${nth}`, one] as const),
          )
        }),
      )
    const [own, usual] = this.byId.slice(0, 2).map(writesIn) as [
      Map<string, ServiceOperation>,
      Map<string, ServiceOperation>,
    ]
    const isBefore = (write: ServiceOperation | undefined, { index, end }: ServiceOperation): boolean =>
      write !== undefined && write.index !== index && write.settledIndex < (end?.index ?? index)
    const found = [...new Set([...own.keys(), ...usual.keys()])]
      .map(key => ({ own: own.get(key), reference: usual.get(key), isVisible: isBefore(own.get(key), read) }))
      .filter(one => one.isVisible !== isBefore(one.reference, usualRead))
      .sort((a, b) => (a.own?.index ?? Infinity) - (b.own?.index ?? Infinity))
    const shares = (write: ServiceOperation): boolean =>
      values.some(value => value.length > 1 && write.contents.join().includes(value))
    const sharing = found.filter(one => shares((one.own ?? one.reference)!))
    return (sharing.length > 0 || found.length > 1 ? sharing : found).at(-1)
  }
}

export const resultOf = ({ result, error }: ServiceOperation): string => error ?? result ?? 'no response'
