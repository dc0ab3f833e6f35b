/**
 * Recognizes a call that belongs to a process and not to a record, such as a login that is made when the first record
 * needs it. A trial has more processes than a reference run, and each of them may make that call.
 */
import { unescape } from 'node:querystring'
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import type { ObservedStep, RunObservation } from '../../observation/observation.ts'
import { cellsOf, inputFields, type StateRow } from '../../observation/rows.ts'

type Runs = Readonly<Record<'baseline' | 'expected' | 'actual', RunObservation>>

/** A shorter value of the input, such as `1`, may occur in any call by coincidence. */
const MIN_VALUE_LENGTH = 3

/** Returns the step's values that could identify it. The default keys have two characters, so such a key counts too. */
function inputValuesOf(step: ObservedStep): readonly string[] {
  const keys = [...cellsOf({ sink: '', text: '', fields: { key: step.key } }).values()]
  const shortKeys = keys.filter(key => key.length === MIN_VALUE_LENGTH - 1 && Number.isNaN(Number(key)))
  return [...shortKeys, ...[...keys, ...inputFields(step)].filter(({ length }) => length >= MIN_VALUE_LENGTH)]
}

const hasId = ({ ids, unnamed = [] }: StateRow): boolean => ids.length + unnamed.length > 0

/** Reduces a text to its words, because a value of the input may be escaped inside a path or a longer text. */
const asWords = (text: string): string => ` ${(unescape(text).match(/[\p{L}\p{N}]+/gu) ?? []).join(' ')} `

/**
 * Returns, for each call, the values of the trial's input that it contains, in its own order. The text around them is
 * left out, because it may differ in each login, as a nonce does.
 */
function inputOfCalls(calls: readonly StateRow[], { steps }: RunObservation): readonly (readonly string[])[] {
  const values = new Set(steps.flatMap(inputValuesOf))
  const input = [...values].map(value => ({ value, words: asWords(value) })).filter(({ words }) => words.trim() !== '')
  const inputIn = (cell: string): readonly string[] => {
    if (values.has(cell)) return [cell]
    const text = asWords(cell)
    const contained = input.filter(({ words }) => text.includes(words))
    return contained.sort((a, b) => text.indexOf(a.words) - text.indexOf(b.words)).map(({ value }) => value)
  }
  return calls.map(({ cells }) => [...cells.values()].flatMap(inputIn))
}

/**
 * Whether the calls to a sink belong to processes. Calls that fetch a token and hold no value of the input always do.
 * Of other calls, a run without faults must make exactly one, during its first step.
 * @param rowsIn returns the calls that a run has made to the sink
 */
export function isPerProcessCall(rowsIn: (run: RunObservation) => readonly StateRow[], runs: Runs): boolean {
  const { baseline, expected, actual } = runs
  const [baselineCalls, calls] = [rowsIn(baseline), rowsIn(actual)]
  // A service may fetch a token as often as it likes, and may renew it at an endpoint that only this trial needs.
  const issuers = [baseline, actual].flatMap(run => run.tokenIssuers ?? [])
  const all = [...baselineCalls, ...calls]
  const hasInput = (): boolean => all.some(hasId) || inputOfCalls(all, actual).some(({ length }) => length > 0)
  // Any endpoint may return the token too, so one that gets values of the input may still do the work of records.
  const isIssuer = all.length > 0 && all.every(row => issuers.includes(row.source.sink))
  if (isIssuer && !hasInput()) return true
  if (baselineCalls.length !== 1 || rowsIn(expected).length !== 1 || calls.length === 0) return false
  const { process, sink, time = Infinity } = baselineCalls[0]!.source
  if (process === undefined || !isOfFirstStep(time, baseline)) return false
  // A login may have a word of the input, such as a tenant or a scope. Each process may then make that same call.
  const isSameLogin = isIssuer && !all.some(hasId) && new Set(inputOfCalls(all, actual).map(String)).size === 1
  if (!isSameLogin && hasInput()) return false
  // A process logs in again whenever its credential is refused or has expired.
  if (!isIssuer && baseline.logins?.includes(sink) === true) return true
  // Otherwise each process may make the call once, and once more for each response that a fault has lost.
  const lost = actual.lostResponses?.filter(one => one.sink === sink) ?? []
  return [...groupBy(calls, ({ source }) => source.process)].every(
    ([caller, { length }]) => length <= 1 + lost.filter(one => one.process === caller).length,
  )
}

/** Whether the call came during the first of several similar steps. One that only a later step makes is its result. */
function isOfFirstStep(time: Micros, { intervals, steps }: RunObservation): boolean {
  const inOrder = intervals.flatMap(({ id }) => steps.find(step => step.id === id) ?? [])
  const step = inOrder.find(({ id }) => id === intervals.findLast(({ from }) => from <= time)?.id)
  const alike = inOrder.filter(
    one => one.source === step?.source && one.sample === step.sample && one.kind === step.kind,
  )
  return alike.length > 1 && alike[0] === step
}
