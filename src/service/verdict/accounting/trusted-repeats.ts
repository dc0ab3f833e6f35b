/** Finds the repeats that the default check has accepted only because it trusts a host or the consumers of a topic. */
import type { Assumption } from '../../../../checkers/assumptions.ts'
import { groupBy } from '../../../base/group-by.ts'
import { hostOf, parseSink } from '../../../base/names/sink-name.ts'
import { idsIn, type SideEffect } from '../../side-effects.ts'
import { allowsAnomaly } from '../acceptance/sink-accepts.ts'
import type { CheckedRun } from '../ids/id-findings.ts'

export function assumptionsOfRepeats({ definition, run, steps, sinks }: CheckedRun): readonly Assumption[] {
  if (!definition.defaultCheck || definition.allowed.includes('handled-twice')) return []
  const forbidsRepeats = (sink: string): boolean =>
    sinks.of(sink).role === 'result' && !allowsAnomaly(sinks.of(sink), 'handled-twice')
  // A program under test shows by its own side effects what it does with a repeat.
  const calls = run.state.filter(
    ({ sink, isInternal }) => parseSink(sink).kind === 'call' && !isInternal && forbidsRepeats(sink),
  )
  const byTarget = groupBy(
    calls.filter(({ idempotencyKey }) => idempotencyKey !== undefined),
    ({ sink, replaces, idempotencyKey }) => replaces ?? `${sink} ${idempotencyKey}`,
  )
  const repeated = [...byTarget.values()].flatMap(same => same.slice(1, 2))
  const serverErrors = run.errors.filter(({ code }) => /^5\d\d$/.test(code))
  const repeatsFailedCall = ({ sink, text, time = Infinity, idempotencyKey }: SideEffect): boolean =>
    idempotencyKey === undefined &&
    serverErrors.some(
      error => error.sink === sink && error.time <= time && [...error.ids].every(id => idsIn(text).has(id)),
    )
  const about = (code: Assumption['code'], sink: string): Assumption => ({ code, subject: hostOf(sink) })
  return [
    ...repeated.map(({ sink, replaces }) => about(replaces ? 'idempotent-method' : 'idempotency-key', sink)),
    ...calls.filter(repeatsFailedCall).map(({ sink }) => about('failed-call', sink)),
    ...steps.flatMap(({ repeats }) =>
      repeats.flatMap(({ sink, isCopy }) => (isCopy && forbidsRepeats(sink) ? about('discarded-copies', sink) : [])),
    ),
  ]
}
