/**
 * Turns the result of the id check into findings about lost and repeated records and requests. Each finding suggests
 * the entry of `sinks` that would accept it, in case the behaviour is intended.
 */
import { serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { isRequiredTopic, type ServiceBaseline } from '../baseline/baseline.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { Sinks, type Sink } from '../../definition/sinks.ts'
import { isTopic } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import { type CheckedStep, checkIds, type RepeatedEffect } from './check-ids.ts'
import {
  othersHandledText,
  handledUncommitted,
  lostRecord,
  SKIPPED_BY_NEW_GROUP,
  repeatedRecord,
} from './record-findings.ts'
import { lostRequest, repeatedRequest } from './request-findings.ts'
import type { ServiceComparison } from '../comparison.ts'
import { missedWithoutFaults, repeatedWithoutFaults } from './serial-findings.ts'
import { reusedKeyFindings } from './reused-keys.ts'
import { asExpired } from './expired-results.ts'
import {
  whyNotCopies,
  differingFields,
  differingTimes,
  fieldsOfDifferingCopies,
  ownItems,
  type RepeatedRecords,
} from '../acceptance/record-copies.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { SinkDefinition } from '../../definition/sink-definition.ts'
import { shortList } from '../../../base/text/short-list.ts'
import type { Mutable } from '../../../base/mutable.ts'

/** Holds a run with the result of its id check, and what is needed to interpret that result. */
export interface CheckedRun {
  readonly definition: ResolvedService
  readonly run: RunObservation
  readonly steps: readonly CheckedStep[]
  readonly comparison: ServiceComparison
  readonly baseline: ServiceBaseline
  readonly sinks: Sinks
  /** The run had no fault and no condition, so the service may drop records on purpose, and the finding says so. */
  readonly isFaultFree: boolean
}

export function checkedRunOf(
  definition: ResolvedService,
  run: RunObservation,
  comparison: ServiceComparison,
  isFaultFree = false,
): CheckedRun {
  const { baseline } = comparison
  const sinks = new Sinks(definition, baseline)
  return { definition, run, steps: checkIds(run, comparison, sinks), comparison, baseline, sinks, isFaultFree }
}

/** Matches the topic configs that make Kafka remove records. */
const RETENTION_CONFIGS = /^(?:retention\.|cleanup\.policy$)/

/** Reports the lost steps, the repeats that no sink accepts, and the results of records that were never committed. */
export function idFindings(checkedRun: CheckedRun): readonly UserFinding[] {
  const { definition, steps } = checkedRun
  const handled = othersHandledText(steps)
  const losses = steps.flatMap(step => {
    // overtaking-findings.ts reports a step that has lost its result by overtaking in the trial itself.
    if (step.outcome !== 'lost' || step.exemption === 'overtaking') return []
    const finding = step.request === undefined ? lostRecord(step, checkedRun, handled) : lostRequest(step, checkedRun)
    if (finding === undefined) return []
    if (finding.anomaly === SKIPPED_BY_NEW_GROUP) return finding
    return (
      missedWithoutFaults(finding, step, checkedRun) ??
      asExpired(finding, step, checkedRun.run) ??
      withSuggestion(finding, suggestionForLoss(step, checkedRun))
    )
  })
  // A record that retention or compaction has removed would look as if it had never been committed.
  const keepsAllRecords = !definition.feeds.some(({ configs = {} }) =>
    Object.keys(configs).some(name => RETENTION_CONFIGS.test(name)),
  )
  const uncommitted = steps.filter(
    ({ record, request, isAcknowledged, checks, results }) =>
      keepsAllRecords && (record ?? request) === undefined && !isAcknowledged && checks !== 'none' && results.size > 0,
  )
  const repeats = [...repeatFindings(checkedRun, { isAllowed: false }), ...repeatedWithoutFaults(checkedRun)]
  return [
    ...losses,
    ...furtherLosses(checkedRun, handled),
    ...reusedKeyFindings(checkedRun),
    ...repeats,
    ...uncommitted.map(handledUncommitted),
  ]
}

/** That a step misses one sink even without faults may be an expected failure, and must not hide its loss in another. */
function furtherLosses(checkedRun: CheckedRun, handled: string): readonly UserFinding[] {
  const { run, comparison, sinks } = checkedRun
  const violations = comparison.serialViolations?.filter(({ effects }) => effects === 0) ?? []
  if (!sinks.expectsFailures || violations.length === 0) return []
  return checkIds(run, { ...comparison, serialViolations: [] }, sinks).flatMap(step => {
    const known = violations.flatMap(({ id, sink }) => (id === step.id ? sink : []))
    const rest = { ...step, missed: step.missed.filter(sink => !known.includes(sink)) }
    if (known.length === 0 || step.outcome !== 'lost' || rest.missed.length === 0) return []
    return (step.request === undefined ? lostRecord(rest, checkedRun, handled) : lostRequest(rest, checkedRun)) ?? []
  })
}

/**
 * Returns a finding for each repeat that its sink accepts if `isAllowed` is true, and otherwise for each other repeat.
 */
export function repeatFindings(
  { run, steps, sinks, comparison }: CheckedRun,
  { isAllowed }: Pick<RepeatedEffect, 'isAllowed'>,
): readonly UserFinding[] {
  const repeats = steps.flatMap(step =>
    step.repeats
      .filter(repeat => repeat.isAllowed === isAllowed)
      .map(repeat => {
        const items = ownItems(repeat, step.id, comparison.batchFields?.[sinks.endpointOf(repeat.sink)])
        const timesIn = ({ effects }: RepeatedRecords) => differingTimes(effects, step, sinks.of(repeat.sink), run)
        return { step, repeat, items, times: [...new Set([repeat, items].flatMap(timesIn))] }
      }),
  )
  // The suggested entry must accept all repeats of its sink, with as few ignored fields as possible.
  const entries = new Map<string, SinkDefinition>()
  for (const [name, ofSink] of groupBy(repeats, ({ repeat }) => repeat.sink)) {
    const sink = sinks.of(name)
    const areCopiesWithout = (fields: readonly string[]): boolean =>
      ofSink.every(
        ({ repeat }) => whyNotCopies(repeat, { ...sink, ignore: [...sink.ignore, ...fields] }, run) === undefined,
      )
    const ignore = [[], [...new Set(ofSink.flatMap(({ times }) => times))]].find(areCopiesWithout)
    // Copies with different values contradict each other, and `allowed` would hide that.
    const differ = ofSink.some(({ items, times }) =>
      fieldsOfDifferingCopies(items, sink).some(one => !times.includes(one)),
    )
    if (comparison.exceptions.uneven?.includes(name)) entries.set(name, { optional: true })
    else if (ignore !== undefined) entries.set(name, { delivery: 'at-least-once', ignore })
    else if (!differ) entries.set(name, { allowed: ['handled-twice'] })
  }
  return repeats.map(({ step, repeat, items, times }) => {
    const finding = step.request === undefined ? repeatedRecord(step, repeat) : repeatedRequest(step, repeat)
    const sink = sinks.of(repeat.sink)
    const entry = entries.get(repeat.sink)
    const difference =
      entry?.ignore?.length && times.length > 0
        ? `The records differ only in ${shortList(times)}.`
        : describeDifference(sink.kind === 'topic' ? repeat : items, sink, run)
    const because = [finding.because, difference].filter(Boolean).join(' ')
    const differsIn = fieldsOfDifferingCopies(items, sink)
    const evidence: Mutable<ReturnType<typeof serviceEvidence>> = { ...serviceEvidence(finding) }
    if (entry?.delivery !== undefined) evidence.areCopies = true
    if (differsIn.length > 0) evidence.differsIn = differsIn
    const files = ownFilesWith(repeat)
    if (files > 0) evidence.inOwnFiles = true
    const title = files > 0 ? `${finding.title.slice(0, -1)}, in the files of ${files} instances.` : finding.title
    const endpoint = sinks.endpointOf(repeat.effects[0]!.seeded?.sink ?? repeat.sink)
    return withSuggestion(
      { ...finding, title, because, evidence },
      entry === undefined ? '' : sinks.line(endpoint, entry),
    )
  })
}

/** Counts the instances whose own database files hold the rows, or returns 0 if one place has too many by itself. */
function ownFilesWith({ effects, expected }: RepeatedRecords): number {
  const files = [...groupBy(effects, ({ host }) => host).values()]
  return files.every(rows => rows.length <= expected) ? files.length : 0
}

function describeDifference(repeat: RepeatedRecords, sink: Sink, run: RunObservation): string | undefined {
  if (sink.kind === 'topic') return whyNotCopies(repeat, sink, run)
  const fields =
    repeat.expected === 1 ? differingFields(repeat.effects, sink.ignore) : fieldsOfDifferingCopies(repeat, sink)
  return fields.length === 0 ? undefined : `The duplicates differ in ${shortList(fields)}.`
}

/** Returns the ids of the steps that these findings are about. */
export const reportedSteps = (findings: readonly UserFinding[]): ReadonlySet<number> =>
  new Set(findings.flatMap(finding => serviceEvidence(finding).id ?? []))

/** Returns the finding under another anomaly, which no entry of `sinks` can accept. */
export function withAnomaly(finding: UserFinding, anomaly: string, because: string): UserFinding {
  const { accept: _, ...evidence } = serviceEvidence(finding)
  return { ...finding, anomaly, because, evidence }
}

/** Adds the entry of `sinks` that would accept the finding. An empty string says that none should. */
const withSuggestion = (finding: UserFinding, accept: string): UserFinding => ({
  ...finding,
  evidence: { ...serviceEvidence(finding), accept },
})

/**
 * Whether nothing happened to the record after it reached this topic. The reader of a retry topic works on the record
 * again, whereas the reader of a dead-letter topic may only log it.
 */
function hasEndedIn(topic: string, id: number, { writes, errors }: RunObservation): boolean {
  const arrival = writes.find(({ sink, ids }) => sink === topic && ids.has(id))
  return arrival !== undefined && ![...writes, ...errors].some(({ ids, time }) => ids.has(id) && time > arrival.time)
}

/**
 * Returns the entry of `sinks` to suggest for a lost record, or an empty string. A sink that has the record only after
 * a fault may be a dead-letter sink, which the user must decide.
 */
function suggestionForLoss(
  { id, results, intermediate, missed, hasResult }: CheckedStep,
  checkedRun: CheckedRun,
): string {
  const { run, baseline, sinks, isFaultFree } = checkedRun
  const usedByBaseline = new Set(baseline.used.map(sink => sinks.endpointOf(sink)))
  const unread = run.undeclared.filter(sink => isTopic(sink) && !run.intermediate.has(sink))
  const possibleDeadLetterSink = [
    ...[...results].map(([sink, [effect]]) => sinks.endpointOf(effect!.seeded?.sink ?? sink)),
    ...unread.filter(sink => run.writes.some(write => write.sink === sink && write.ids.has(id))),
    ...[...intermediate.keys()].filter(topic => hasEndedIn(topic, id, run)),
  ].find(sink => !usedByBaseline.has(sink))
  if (possibleDeadLetterSink !== undefined) return sinks.line(possibleDeadLetterSink, { role: 'dead-letter' })
  if (!isFaultFree || !hasResult) return ''
  // Any other entry would make an intermediate topic a result, in which repeats fail.
  const topics = missed.filter(sink => isRequiredTopic(sink, baseline))
  const withTooFew = missed.filter(sink => results.has(sink))
  return [
    ...topics.map(sink => sinks.line(sink, { role: 'bookkeeping' })),
    ...withTooFew.map(sink => sinks.line(sink, { optional: true })),
  ].join(', ')
}
