/**
 * Decides whether the output records that a service has repeated for one input are harmless copies: equal in content,
 * and not overwriting a newer value of their key. A sink with `delivery: 'at-least-once'` accepts only such repeats.
 */
import { groupBy } from '../../base/group-by.ts'
import type { Sink } from '../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { cellsWithout, contentOf } from '../observation/rows.ts'
import type { SideEffect } from '../side-effects.ts'

interface RepeatedRecords {
  readonly effects: readonly SideEffect[]
  readonly expected: number
}

const MAX_NAMED = 4

export const acceptsCopies = (records: RepeatedRecords, sink: Sink, run: Pick<RunObservation, 'effects'>): boolean =>
  sink.delivery === 'at-least-once' && whyNotCopies(records, sink, run) === undefined

/** @returns a sentence, or undefined if each record beyond the expected number is a harmless copy */
export function whyNotCopies(
  { effects, expected }: RepeatedRecords,
  { kind, ignore }: Sink,
  run: Pick<RunObservation, 'effects'>,
): string | undefined {
  if (kind !== 'topic' || effects.some(({ fields }) => fields === undefined)) return 'The records cannot be compared.'
  const groups = [...groupBy(effects, effect => contentOf(effect, ignore)).values()]
  if (groups.length > expected)
    return `The records are not copies, because they differ in ${differingFields(effects, ignore).join(', ')}.`
  return groups.some(([first, copy]) => copy !== undefined && replacesNewer(first!, ignore, run.effects))
    ? 'A copy came after a newer record of its key, so compaction keeps the stale value.'
    : undefined
}

function differingFields(records: readonly SideEffect[], ignore: readonly string[]): readonly string[] {
  const all = records.map(record => cellsWithout(record, ignore))
  return [...new Set(all.flatMap(cells => [...cells.keys()]))]
    .filter(field => all.some(cells => cells.get(field) !== all[0]!.get(field)))
    .slice(0, MAX_NAMED)
}

/** In a compacted topic, the records A, B, A of one key leave a stale value, but A, B, A, B do not. */
function replacesNewer(record: SideEffect, ignore: readonly string[], all: readonly SideEffect[]): boolean {
  if (record.replaces === undefined) return false
  const own = contentOf(record, ignore)
  const ofKey = all
    .filter(({ place, replaces }) => place === record.place && replaces === record.replaces)
    .map(one => contentOf(one, ignore))
  return ofKey.at(-1) === own && [...new Set(ofKey)].at(-1) !== own
}
