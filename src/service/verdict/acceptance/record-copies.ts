/**
 * Decides whether the output records that a service has repeated for one input are harmless copies: equal in content,
 * and not overwriting a newer value of their key. A sink with `delivery: 'at-least-once'` accepts only such repeats.
 */
import { groupBy } from '../../../base/group-by.ts'
import { type Sink, isWithin } from '../../definition/sinks.ts'
import type { RunObservation, ObservedStep } from '../observation/observation.ts'
import { cellsWithout, contentOf, cellsOf, inputFields, ITEM_SEPARATOR, itemsOf } from '../observation/rows.ts'
import { idsIn, type SideEffect } from '../../side-effects.ts'
import { ClockTimes } from '../baseline/clock-times.ts'
import { shortList } from '../../../base/text/short-list.ts'

/** Holds the side effects that one input has in a sink, and how many it should have there. */
export interface RepeatedRecords {
  readonly effects: readonly SideEffect[]
  readonly expected: number
}

/** A time that is rounded down to whole seconds may lie this much before the start of the run. */
const ROUNDING_MS = 1_000

/** Returns a sentence that says why the surplus records are not harmless copies, or undefined if they are. */
export function whyNotCopies(
  { effects, expected }: RepeatedRecords,
  { kind, ignore }: Sink,
  run: Pick<RunObservation, 'effects'>,
): string | undefined {
  if (kind !== 'topic' || effects.some(({ fields }) => fields === undefined)) return 'The records cannot be compared.'
  const groups = [...groupBy(effects, effect => contentOf(effect, ignore)).values()]
  if (groups.length > expected)
    return `The records are not copies, because they differ in ${shortList(differingFields(effects, ignore))}.`
  return groups.some(([first, copy]) => copy !== undefined && replacesNewer(first!, ignore, run.effects))
    ? 'A copy came after a newer record of its key, so compaction keeps the stale value.'
    : undefined
}

/**
 * Returns the fields in which the records differ only because each has a new timestamp. A time in the key, or one that
 * was copied from the input, does not count.
 */
export function differingTimes(
  records: readonly SideEffect[],
  steps: ObservedStep | readonly ObservedStep[],
  { ignore }: Sink,
  { clocks = [] }: Pick<RunObservation, 'clocks'>,
): readonly string[] {
  const clock = new ClockTimes(...clocks)
  const input = [steps].flat().flatMap(inputFields)
  // A random number may look like a time, so a number must lie within the run.
  const isTime = (cell: string): boolean =>
    Number.isNaN(Number(cell))
      ? !Number.isNaN(clock.read(cell))
      : [0, ROUNDING_MS].some(ms => clock.isNow(clock.read(cell) + ms))
  const cellsOfRecords = records.map(cellsOf)
  return differingFields(records, ignore).filter(
    field =>
      !isWithin(field, 'key') &&
      cellsOfRecords.map(cells => cells.get(field) ?? '').every(cell => isTime(cell) && !input.includes(cell)),
  )
}

/**
 * Returns the fields in which a repeat differs from the side effects that are expected. Two rows always differ in their
 * primary key, and several expected side effects differ from each other even without a repeat.
 */
export function fieldsOfDifferingCopies({ effects, expected }: RepeatedRecords, sink: Sink): readonly string[] {
  const { key = [], generated = {} } = effects[0]!
  const ignore = [...sink.ignore, ...key, ...Object.keys(generated)]
  const contents = new Set(effects.map(effect => contentOf(effect, ignore)))
  return contents.size > expected ? differingFields(effects, ignore) : []
}

/**
 * Splits each batch into the items of one step and the fields beside all items, such as the path of a call.
 * @returns undefined if the side effects are no batches, or have no other step
 */
export function splitBatches(effects: readonly SideEffect[], id: number) {
  const split = effects.map(source => {
    const items = itemsOf({ source, cells: new Map(), ids: [...idsIn(source.text)] })
    return { source, items, own: items.filter(({ ids }) => ids.includes(id)) }
  })
  if (split.some(({ own }) => own.length === 0) || split.every(({ items, own }) => items.length === own.length))
    return undefined
  return split.map(({ source, items, own }) => {
    const ofItems = [...new Set(items.flatMap(({ cells }) => [...cells.keys()]))]
    const beside = [...cellsOf(source)].filter(([column]) => !ofItems.some(one => isWithin(one, column)))
    const columns = groupBy(
      own.flatMap(({ cells }) => [...cells]),
      ([column]) => column,
    )
    const cells = [...columns].map(
      ([column, all]) => [column, all.map(([, cell]) => cell).join(ITEM_SEPARATOR)] as const,
    )
    return { own: cells, beside: { ...source, row: Object.fromEntries(beside) } }
  })
}

/**
 * Removes the items of other steps from each batch, because a batch that is sent again may hold other steps.
 * @param batchFields the fields beside the items that vary with the batch without faults, and are removed too
 */
export function ownItems(repeat: RepeatedRecords, id: number, batchFields: readonly string[] = []): RepeatedRecords {
  const effects = splitBatches(repeat.effects, id)?.map(({ own, beside }) => {
    const kept = Object.entries(beside.row).filter(([column]) => !batchFields.includes(column))
    return { ...beside, row: Object.fromEntries([...kept, ...own]) }
  })
  return effects === undefined ? repeat : { ...repeat, effects }
}

/** Returns the fields, apart from the ignored ones, that are not equal in all records. */
export function differingFields(records: readonly SideEffect[], ignore: readonly string[]): readonly string[] {
  const all = records.map(record => cellsWithout(record, ignore))
  return [...new Set(all.flatMap(cells => [...cells.keys()]))].filter(field =>
    all.some(cells => cells.get(field) !== all[0]!.get(field)),
  )
}

/**
 * Whether a copy of the record has replaced a newer value of its key. In a compacted topic, the records A, B, A of one
 * key leave a stale value, but A, B, A, B do not.
 */
function replacesNewer(record: SideEffect, ignore: readonly string[], all: readonly SideEffect[]): boolean {
  if (record.replaces === undefined) return false
  const content = contentOf(record, ignore)
  const contentsOfKey = all
    .filter(({ sink, replaces }) => sink === record.sink && replaces === record.replaces)
    .map(one => contentOf(one, ignore))
  return contentsOfKey.at(-1) === content && [...new Set(contentsOfKey)].at(-1) !== content
}
