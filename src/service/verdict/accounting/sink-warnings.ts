/**
 * Builds the warnings that accompany a verdict: the sinks (tables, topics and endpoints) and inputs that the trial
 * could not check fully, and the differences that the definition does not make a failure.
 */
import type { Note } from '../../../../checkers/contract.ts'
import type { StateEvidence } from '../../../../checkers/sinks.ts'
import { groupBy } from '../../../base/group-by.ts'
import { hostOf, sinkName } from '../../../base/sink-name.ts'
import { count } from '../../../base/words.ts'
import type { ServiceComparison, StateResult } from '../comparison.ts'
import type { CheckedRun } from '../ids/id-findings.ts'
import { differenceText, suggestedSinksEntry } from '../state/state-findings.ts'

const MAX_NAMED_RECORDS = 5
/** The `amount` of a warning that is not about a number of records or rows. */
const NOT_COUNTED = 0

/** The released JSON calls the sink `place`. */
const sinkOf = ({ place }: StateEvidence): string => place

/**
 * Warns of lost records that the user's `check` has passed, since a check that forgets to return or to assert passes
 * everything. There is no warning for a service whose results never contain ids.
 */
export function userCheckWarnings({ definition, run, steps }: CheckedRun): readonly Note[] {
  const lost = steps.filter(({ outcome, hasResult }) => outcome === 'lost' && !hasResult).map(({ id }) => id)
  const keepsIds =
    steps.some(({ results, deadLetters }) => results.size + deadLetters.length > 0) || run.writes.length === 0
  if (definition.check === undefined || lost.length === 0 || !keepsIds) return []
  const text =
    `No result has the id of ${count(lost.length, 'record')}, ` +
    `such as ${lost.slice(0, MAX_NAMED_RECORDS).join(', ')}. ` +
    'Your `check` replaces the default check. Set `defaultCheck: true` to fail on this.'
  return [{ kind: 'sink', amount: lost.length, text }]
}

/** Returns the warnings of the default check. */
export function sinkWarnings(checkedRun: CheckedRun, comparison: ServiceComparison): readonly Note[] {
  const { state } = comparison
  return checkedRun.sinks.areDeclared
    ? [
        ...unmatchedEntryWarnings(checkedRun),
        ...uncheckedReaderWarnings(checkedRun),
        ...timestampWarnings(checkedRun, state),
        ...uncheckedLossWarnings(checkedRun, comparison),
      ]
    : warningsWithoutSinks(checkedRun, state)
}

/** Warns of the inputs and sinks in which a loss could have gone unnoticed. */
function uncheckedLossWarnings(
  { steps }: CheckedRun,
  { exceptions: exemptions, state }: ServiceComparison,
): readonly Note[] {
  const unconfirmed = steps.filter(({ id }) => exemptions.unconfirmed?.includes(id))
  const ofSources = [...groupBy(unconfirmed, ({ source }) => source)].map(([source, ofSource]): Note => {
    const isFiltered = ofSource.every(({ exemption, hasResult }) => exemption === 'filtered' && hasResult)
    const text = isFiltered
      ? `The input of ${source} was not checked, because the results are the same without it. Give it ` +
        '`checked: true` to fail on this, or `checked: false` if it only fills a cache.'
      : `The trial could not check whether the service drops input of ${source} even without faults, because a timer ` +
        "may have made the writes. Put the id of the input into its result, or give the timer's sink the role " +
        "'bookkeeping' if it holds no results."
    return {
      kind: 'sink',
      sink: ofSource[0]!.request ? source : sinkName('topic', source),
      amount: ofSource.length,
      text,
    }
  })
  const ofSinks = (state?.indistinguishable ?? []).map(({ sink, amount }): Note => {
    const text =
      `${sink} was not fully checked for losses: some of its writes cannot be told apart, so a repeat of one can ` +
      'hide the loss of another. Put the id of the input into each result.'
    return { kind: 'sink', sink, amount, text }
  })
  return [...ofSources, ...ofSinks]
}

/** Warns of stored timestamps that differ from the reference run, if the definition does not make that a failure. */
function timestampWarnings({ sinks }: CheckedRun, state: StateResult | undefined): readonly Note[] {
  return [...groupBy(state?.times ?? [], sinkOf)].map(([sink, differences]) => {
    const suggestedEntry = sinks.line(sink, {
      ignore: differences.flatMap(({ values }) => values.map(({ column }) => column)),
    })
    const text =
      `${differenceText(differences[0]!)}. Add \`strict: true\` to fail on this, ` +
      `or \`sinks: { ${suggestedEntry} }\` if it is intended.`
    return { kind: 'state', sink, amount: differences.length, text }
  })
}

/** Warns if all results are in topics that the service reads itself, because nothing shows what their reader does. */
function uncheckedReaderWarnings({ run, baseline }: CheckedRun): readonly Note[] {
  // `usedBy` has, for each kind of input, the sinks that it writes without faults.
  const resultSinks = [...new Set(Object.values(baseline.usedBy).flat())]
  if (!resultSinks.every(sink => run.intermediate.has(sink))) return []
  return resultSinks.map(sink => ({
    kind: 'sink',
    sink,
    amount: NOT_COUNTED,
    text: `The writes to ${sink} were checked, but not what its reader does: it has no result that the trial can see.`,
  }))
}

/** Warns of entries of `sinks` that match nothing, because a misspelled sink would otherwise seem to be checked. */
function unmatchedEntryWarnings({ definition, run, baseline, sinks }: CheckedRun): readonly Note[] {
  const seen = [...baseline.used, ...run.state.map(({ sink }) => sink), ...run.writes.map(({ sink }) => sink)]
  const matched = new Set([...new Set(seen)].flatMap(sink => [sinks.of(sink).entry, hostOf(sink)]))
  return Object.keys(definition.sinks)
    .filter(entry => !matched.has(entry) && sinks.of(entry).role === 'result')
    .map(sink => ({
      kind: 'sink',
      sink,
      amount: NOT_COUNTED,
      text:
        `\`sinks\` lists ${sink} as a result, but the baseline writes nothing there. ` +
        'Check its name, its role and the input.',
    }))
}

/** A definition without `sinks` gets warnings for guessed dead-letter sinks, and for what `strict` would fail. */
function warningsWithoutSinks(
  { steps, baseline: { problem: baselineProblem }, sinks }: CheckedRun,
  state: StateResult | undefined,
): Note[] {
  const excused = steps.filter(({ outcome }) => outcome === 'dead-lettered')
  const notes = [...groupBy(excused, ({ deadLetters }) => deadLetters[0]!)].map(([sink, { length }]): Note => {
    const text =
      `${sink} was taken for a dead-letter sink, so its records needed no result. If it is one, add ` +
      `\`sinks: { ${sinks.line(sink, { role: 'dead-letter' })} }\`. If not, add \`strict: true\`.`
    return { kind: 'dead-letter', sink, amount: length, text }
  })
  for (const [sink, differences] of groupBy(state?.differences ?? [], sinkOf)) {
    const suggestedEntry = suggestedSinksEntry(sink, state!, sinks)
    const text =
      `${differenceText(differences[0]!)}. Add \`strict: true\` to fail on this` +
      (suggestedEntry === '' ? '.' : `, or \`sinks: { ${suggestedEntry} }\` if it is intended.`)
    notes.push({ kind: 'state', sink, amount: differences.length, text })
  }
  if (state?.unknown !== undefined)
    notes.push({ kind: 'sink', amount: NOT_COUNTED, text: `The state could not be checked: ${state.unknown.text}.` })
  if (baselineProblem?.isCertain === false)
    notes.push({ kind: 'sink', sink: baselineProblem.sink, amount: NOT_COUNTED, text: baselineProblem.text })
  return notes
}
