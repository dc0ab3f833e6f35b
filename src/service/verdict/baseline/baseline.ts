/**
 * Learns from the baseline, a run of a service without faults, what trials must expect: which sinks the service uses,
 * and which ones each step (input record or request) must reach. The result is plain JSON, because the recording of a
 * real process stores it.
 */
import type { Note } from '../../../../checkers/contract.ts'
import type { BaselineEvidence } from '../../../../checkers/sinks.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { type KnownSinks, Sinks } from '../../definition/sinks.ts'
import { isTopic, type LocatedStep, locateSteps, withTopicsAsResults } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import { idsIn } from '../../side-effects.ts'
import { type BaselineProblem, errorText, findProblem } from './broken-service.ts'
import { mayBeResult, requiredTopics } from './intermediate-topics.ts'
import { type RequiredSink, requiredSinks } from './required-sinks.ts'
import { groupBy } from '../../../base/group-by.ts'
import { uncalledHosts } from '../../definition/failure-responses.ts'

export interface ServiceBaseline extends KnownSinks {
  readonly gotInput: boolean
  /** The service commits offsets when there is no fault. Absent in recordings of earlier releases. */
  readonly hasCommits?: boolean
  readonly required: readonly RequiredSink[]
  /** The intermediate topics that are required. Absent in recordings of earlier releases. */
  readonly requiredTopics?: readonly RequiredSink[]
  /** By feed or route, the sinks that have all of its steps. Absent in recordings of earlier releases. */
  readonly reachedByAll?: Readonly<Record<string, readonly string[]>>
  readonly usedBy: Readonly<Record<string, readonly string[]>>
  /** True if the input has led to a write that contains no id. */
  readonly hasUnnamedWrites: boolean
  readonly errors: NonNullable<BaselineEvidence['baselineErrors']>
  /** The last error of a statement, send or call. Absent in recordings of earlier releases. */
  readonly lastError?: string | undefined
  readonly problem: BaselineProblem | undefined
  readonly notes: readonly Note[]
}

const NO_RACE =
  'No two records or requests wrote the same row or key in the baseline, so this input cannot show a lost update. ' +
  'Let records share entities, as in `value: id => ({ id, account: id % 3 })` or with `samples.shared`, or define ' +
  '`entities`.'

/** @param runs the baseline, and further runs without faults that may show other paths through the service */
export function learnBaseline(
  definition: ResolvedService,
  runs: readonly [RunObservation, ...RunObservation[]],
  endpoints: readonly string[],
): ServiceBaseline {
  const [baseline] = runs
  const used = [...new Set(runs.flatMap(usedSinks))]
  const sinks = new Sinks(definition, { used, endpoints })
  const byRun = runs.map(run => locateSteps(run, sinks).filter(isUndisturbed))
  const possibleResults = [...baseline.intermediate].filter(topic => mayBeResult(topic, definition, baseline, sinks))
  const steps = withTopicsAsResults(byRun.flat(), topic => possibleResults.includes(topic))
  const required = requiredSinks(steps)
  // The first run with a feed decides, so that a loss early in a trial of real processes makes no sink optional.
  const bySource = new Map(byRun.toReversed().flatMap(own => [...groupBy(own, ({ source }) => source)]))
  const isCheckable = (sink: string): boolean => !baseline.uncheckable?.includes(sink)
  const reachedByAll = (own: readonly LocatedStep[]): readonly string[] =>
    own[0]!.reached.filter(sink => isCheckable(sink) && own.every(({ reached }) => reached.includes(sink)))
  const errors = baseline.errors.flatMap(({ sink, code }) => (sink === undefined ? [] : { place: sink, code }))
  const handled = groupBy(
    steps.filter(({ results }) => results.size > 0),
    ({ source }) => source,
  )
  const start = baseline.intervals[0]?.from ?? Infinity
  const lastError = baseline.errors.findLast(({ isConflict }) => !isConflict)
  const problem = findProblem(definition, baseline, sinks)
  return {
    used,
    endpoints,
    gotInput: baseline.gotInput,
    hasCommits: runs.some(run => run.hasCommits),
    required,
    requiredTopics: requiredTopics([...bySource.values()].flat()).filter(
      ({ group, sink }) => isCheckable(sink) && !required.some(one => one.group === group && one.sink === sink),
    ),
    reachedByAll: Object.fromEntries([...bySource].map(([source, own]) => [source, reachedByAll(own)])),
    usedBy: Object.fromEntries(
      [...handled].map(([source, own]) => [source, [...new Set(own.flatMap(({ results }) => [...results.keys()]))]]),
    ),
    hasUnnamedWrites: baseline.writes.some(
      ({ sink, ids, hasChanged, time }) =>
        hasChanged && ids.size === 0 && time >= start && sinks.of(sink).role === 'result',
    ),
    errors: [...new Map(errors.map(error => [`${error.place} ${error.code}`, error])).values()],
    lastError: lastError && errorText(lastError),
    problem: problem && {
      ...problem,
      text: `in the baseline run, ${problem.text}. At the end, ${baseline.lastOutput}`,
    },
    notes: [...baseline.notes, ...raceNotes(baseline), ...hostNotes(definition, runs)],
  }
}

/** Warns of hosts in `failureResponses` that get no call, because a misspelled one would seem to be tested. */
function hostNotes(definition: ResolvedService, runs: readonly RunObservation[]): readonly Note[] {
  const origins = runs.flatMap(({ outsideOrigins = [] }) => outsideOrigins)
  return uncalledHosts(definition, origins).map(host => ({
    kind: 'sink',
    sink: `host ${host}`,
    amount: 0,
    text: `\`failureResponses\` lists '${host}', but the baseline calls no such outside host. Check its name.`,
  }))
}

const isUndisturbed = ({ isRequired, missedBy, deadLetters }: LocatedStep): boolean =>
  isRequired && missedBy === undefined && deadLetters.length === 0

export const isRequiredTopic = (sink: string, baseline: ServiceBaseline): boolean =>
  baseline.requiredTopics?.some(one => one.sink === sink) === true

function usedSinks({ steps, effects, writes, intervals, rowHistory }: RunObservation): readonly string[] {
  const sent = new Set(steps.map(({ id }) => id))
  const hasStep = (ids: Iterable<number>): boolean => [...ids].some(id => sent.has(id))
  return [
    ...effects.flatMap(({ sink, seeded, text }) => (hasStep(idsIn(text)) ? (seeded?.sink ?? sink) : [])),
    ...writes.flatMap(({ sink, ids }) => (intervals.length > 0 || hasStep(ids) ? sink : [])),
    ...(rowHistory?.changes.keys() ?? []),
  ]
}

/**
 * Warns if no two steps write the same row or key, so that the input cannot show a lost update. The keys of output
 * records only count for a service without a database, whose state they may be.
 */
function raceNotes({ rowHistory, state, steps }: RunObservation): readonly Note[] {
  if (rowHistory === undefined || rowHistory.hasSharedRows) return []
  const keys = state.flatMap(({ sink, fields }) => (isTopic(sink) && fields?.['key'] ? sink + fields['key'] : []))
  // A cache sends one record for all the steps of a key.
  const isCombined = keys.length < steps.length && state.every(({ text }) => idsIn(text).size === 0)
  const cannotRace =
    rowHistory.changes.size > 0 || (keys.length > 0 && !isCombined && new Set(keys).size === keys.length)
  return cannotRace ? [{ kind: 'race', amount: 0, text: NO_RACE, isOfBaseline: true }] : []
}

/** Returns the part of a run of real processes that came before any fault. */
export function faultFreePart(run: RunObservation): RunObservation {
  const steps = run.steps.filter(({ id }) => run.realTime?.faultFree.has(id) === true)
  const errors = run.errors.filter(({ ids }) => steps.some(({ id }) => ids.has(id)))
  return { ...run, steps, errors }
}
