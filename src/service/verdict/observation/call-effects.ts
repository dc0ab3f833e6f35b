/**
 * Filters a service's side effects before they are counted. An accepted HTTP call does not always show that a
 * record was handled, and a repeated call does not always show that it was handled twice.
 */
import { parseSink } from '../../../base/names/sink-name.ts'
import { idsIn, type SideEffect } from '../../side-effects.ts'

/**
 * Drops the calls between programs under test that led to nothing, because the receiver may accept a call and then lose
 * the record. This applies only to endpoints at which some other call did lead to a further side effect.
 */
export function withoutFruitlessCalls(traces: readonly SideEffect[]): readonly SideEffect[] {
  const elsewhere = new Set(traces.flatMap(({ isInternal, text }) => (isInternal === true ? [] : [...idsIn(text)])))
  const hasOthers = ({ text }: SideEffect): boolean => [...idsIn(text)].some(id => elsewhere.has(id))
  const passing = new Set(traces.filter(one => one.isInternal === true && hasOthers(one)).map(({ sink }) => sink))
  return traces.filter(trace => !passing.has(trace.sink) || hasOthers(trace))
}

/** Returns the calls that a later one has replaced. A PUT and a DELETE of one URL replace each other too. */
export function replacedCalls(effects: readonly SideEffect[]): ReadonlySet<SideEffect> {
  const calls = effects.filter(({ sink, replaces }) => replaces !== undefined && parseSink(sink).kind === 'call')
  const latest = new Map(calls.map(call => [call.replaces, call]))
  return new Set(calls.filter(call => latest.get(call.replaces) !== call))
}

/**
 * Drops the harmless repetitions, which are replaced objects and calls with one idempotency key, from a record's side
 * effects in one sink.
 * @param all the side effects of that record in every sink
 */
export function withoutHarmlessRepeats(
  same: readonly SideEffect[],
  all: Iterable<readonly SideEffect[]>,
): readonly SideEffect[] {
  // A program under test may deduplicate the calls that it gets. Its other side effects show whether it does.
  if (same[0]?.isInternal === true && [...all].some(([first]) => first?.isInternal !== true)) return same.slice(0, 1)
  const lasting = same.filter(({ isReplaced }) => !isReplaced)
  if (lasting.length === 0) return same.slice(-1)
  return lasting.filter(
    ({ idempotencyKey: key }, index) =>
      key === undefined || lasting.findIndex(one => one.idempotencyKey === key) === index,
  )
}
