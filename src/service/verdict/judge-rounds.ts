/**
 * Judges a session of real processes with the check of any service. It has no control runs, so its own records without
 * faults show which places are required. And it is timed by a real clock, so a record counts as lost only when its
 * offset is committed.
 */
import type { CheckResult } from '../../../checkers/contract.ts'
import type { ReadonlyOutside } from '../../../workloads/outside.ts'
import { count } from '../../base/words.ts'
import type { History } from '../../history/operation.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { SERVICE_ACTIVITY } from '../service-activity.ts'
import { storesOf } from '../definition/stores.ts'
import { TRACES } from '../traces.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { findUnhandled, processedRecords } from './default-check.ts'
import { leftTraces } from './left-traces.ts'
import { COMPARISON, type Comparison } from './lost-results.ts'
import { isForFailures, rejectedFeeds } from './rejected-feeds.ts'
import { missedPlaces, requiredPlaces } from './required-places.ts'
import { usesDefaultCheck } from '../definition/checks.ts'

export interface EndedRounds {
  readonly history: History
  readonly outside: ReadonlyOutside
  /** Records that were fed before any fault. */
  readonly calm: ReadonlySet<number>
  readonly uncommitted: ReadonlySet<number>
  /** Why the rounds could not wait for the end of the work. */
  readonly doubt: string | undefined
}

/** @param judge the check of any service */
export function judgeRounds(
  definition: ServiceDefinition,
  rounds: EndedRounds,
  judge: (outside: ReadonlyOutside) => CheckResult,
): CheckResult {
  const { outside, doubt } = rounds
  const compared = compare(definition, rounds)
  const result = judge(new Map([...outside, ...(compared ? COMPARISON.given(compared.comparison) : [])]))
  const unknown = (reason: string): CheckResult => ({ ...result, verdict: 'unknown', findings: [], bad: {}, reason })
  // What is there twice stays so, however long one waits. What a user's check misses may still have come.
  const isOurs = result.findings.some(({ status, isBuiltIn }) => status === 'bad' && isBuiltIn === true)
  const isCertain =
    result.verdict === 'invalid' && usesDefaultCheck(definition) && (definition.check === undefined || isOurs)
  if (doubt !== undefined && !isCertain) return unknown(doubt)
  if (compared === undefined || result.verdict === 'unknown') return result
  const { calmPlaces, waiting, idle } = compared
  const { lastWords } = SERVICE_ACTIVITY.in(outside)
  if (calmPlaces.length > 0 && calmPlaces.every(isForFailures))
    return unknown(
      `in the baseline run, records reach only ${calmPlaces.join(' and ')}, so the service seems to reject them. ` +
        `Set \`feeds[].value\` to a payload that it accepts. At the end, ${lastWords}`,
    )
  if (!usesDefaultCheck(definition))
    return TRACES.in(outside).length === 0 && storesOf(definition).length === 0
      ? unknown(`the service had no side effect for \`check\` to look at. At the end, ${lastWords}`)
      : result
  // Its records may be rejected, or go where the trial does not see them.
  if (idle.length > 0)
    return unknown(
      `in the baseline run, no record of ${idle.join(' or ')} had a side effect: set \`feeds[].value\`, or ` +
        `\`checked: false\` if they need none. At the end, ${lastWords}`,
    )
  if (result.verdict === 'invalid') return result
  for (const [feed, place] of compared.rejected)
    return unknown(
      `in the baseline run, records of ${feed} reach ${place}, so the service seems to reject them. ` +
        'Set `feeds[].value` to a payload that it accepts',
    )
  if (waiting.length === 0) return result
  return unknown(
    `${count(waiting.length, 'record')}, such as ${waiting[0]}, had neither all side effects nor a committed offset ` +
      `when the service was stopped. At the end, ${lastWords}`,
  )
}

/** The ids of all findings of the default check with this anomaly. A result lists only the first ones. */
export function failedIds(definition: ServiceDefinition, rounds: EndedRounds, anomaly: string): readonly number[] {
  const compared = compare(definition, rounds)
  if (compared === undefined) return []
  const { missed, late = new Set<number>() } = compared.comparison
  return [...findUnhandled({ ...compared.left, missed, late })].flatMap(found =>
    found.anomaly === anomaly ? [(found.evidence as { readonly id: number }).id] : [],
  )
}

/** The feeds whose records take the failure path without any fault. */
export const rejectedIn = (definition: ServiceDefinition, rounds: EndedRounds): readonly string[] => [
  ...(compare(definition, rounds)?.rejected.keys() ?? []),
]

function compare(definition: ServiceDefinition, { history, outside, calm, uncommitted, doubt }: EndedRounds) {
  const traffic = TRAFFIC.in(outside)
  if (traffic === undefined) return undefined
  const left = leftTraces(definition, history, outside, traffic)
  const records = processedRecords(left)
  const baseline = records.filter(({ id, places }) => calm.has(id) && places.size > 0)
  const required = requiredPlaces(baseline)
  const lacking = records
    .map(record => ({ ...record, missed: missedPlaces(required, record) }))
    .filter(({ places, missed }) => places.size === 0 || missed.length > 0)
  const mayCome = (id: number): boolean => doubt !== undefined || uncommitted.has(id)
  const waiting = lacking.map(({ id }) => id).filter(mayCome)
  const comparison: Comparison = {
    required,
    missed: new Map(
      lacking.flatMap(({ id, places, missed }) => (places.size === 0 || mayCome(id) ? [] : [[id, missed]])),
    ),
    late: new Set(waiting),
    withoutFaults: traffic.reads === 0 ? 'get no record' : baseline.length === 0 ? 'have no side effect' : 'work',
  }
  const idle = [...new Set(records.map(({ topic }) => topic))].filter(
    feed => !baseline.some(({ topic }) => topic === feed),
  )
  const calmPlaces = [...new Set(baseline.flatMap(({ places }) => [...places]))]
  return { left, comparison, waiting, idle, calmPlaces, rejected: rejectedFeeds(baseline, TRACES.in(outside)) }
}
