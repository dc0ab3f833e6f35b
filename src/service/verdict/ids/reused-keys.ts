/** Finds the steps whose call has the idempotency key of another step's call, so that its host would ignore it. */
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { groupBy } from '../../../base/group-by.ts'
import { idsIn, type SideEffect } from '../../side-effects.ts'
import { needsResults } from './changed-sinks.ts'
import type { CheckedRun } from './id-findings.ts'
import { subjectOf } from './serial-findings.ts'

export function reusedKeyFindings({ run, steps, sinks }: CheckedRun): readonly UserFinding[] {
  const keyOf = ({ sink, idempotencyKey }: SideEffect): string => `${sink} ${idempotencyKey}`
  const hasKey = (call: SideEffect): boolean =>
    call.idempotencyKey !== undefined && call.replaces === undefined && call.isInternal !== true
  const byKey = groupBy(run.effects.filter(hasKey), call => keyOf({ ...call, sink: sinks.endpointOf(call.sink) }))
  if (byKey.size === 0) return []
  const sent = new Set(steps.map(({ id }) => id))
  const ownersOf = (call: SideEffect) => [...idsIn(byKey.get(keyOf(call))![0]!.text)].filter(id => sent.has(id))
  return steps.filter(needsResults).flatMap(step =>
    [...step.results].flatMap(([sink, calls]) => {
      const { optional, allowed } = sinks.of(sink)
      const isIgnored = (call: SideEffect): boolean => hasKey(call) && !ownersOf(call).includes(step.id)
      if (optional || allowed.includes('never-handled') || !calls.every(isIgnored)) return []
      const [owner] = ownersOf(calls[0]!)
      return {
        anomaly: 'never-handled',
        title:
          `${subjectOf(step)} has no effect at ${sink}: its call has the idempotency key of ` +
          `${owner ?? 'another call'}.`,
        because:
          'A host ignores a call whose key it has seen, so derive the key from the id of the input. If only the first ' +
          'call should count, `optional` declares that, and hides any input that the service drops there without faults.',
        evidence: {
          id: step.id,
          missed: [sink],
          ...(owner !== undefined && { sameKeyAs: owner }),
          accept: sinks.line(sink, { optional: true }),
        },
      }
    }),
  )
}
