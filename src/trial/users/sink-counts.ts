/** Adds up, and puts into words, how many records of a service have reached each table, topic and called host. */
import type { CheckResult, SinkCounts } from '../../../checkers/contract.ts'
import type { AbsenceReason, SinkCoverage } from '../../../checkers/sinks.ts'
import { groupBy } from '../../base/group-by.ts'
import { count } from '../../base/text/words.ts'
import { coverageLines, mergeCoverage, uncomparedParts } from './sink-coverage.ts'
import { addApiCounts, apiParts } from './api-counts.ts'
import { STEP_EXEMPTIONS } from '../../../checkers/exemptions.ts'
import { SHORTEN_TIMER } from '../../service/record/timer-limit.ts'
import { shortList } from '../../base/text/short-list.ts'

type Place = SinkCounts['places'][number]

const ABSENCES: Readonly<Record<AbsenceReason, string>> = {
  lost: 'lost',
  'dead-lettered': 'dead-lettered',
  'not-expected': 'not expected there',
  late: 'late',
  unacknowledged: 'unacknowledged',
  unexplained: 'unexplained',
}
const ABSENCE_REASONS = Object.keys(ABSENCES) as AbsenceReason[]

const ACCOUNTS = Object.entries({
  checked: { label: 'checked' },
  ...STEP_EXEMPTIONS,
  unexcused: { label: 'in findings or unknown' },
}) as [keyof NonNullable<SinkCounts['steps']>, { readonly label: string }][]

/** Of sinks without ids, such as the endpoints of a host, only so many get lines of their own. */
const MAX_FURTHER_SINKS = 6

/** Undefined for a trial of anything but a service, or one that could not be checked. */
export const sinkCountsOf = (results: readonly CheckResult[]): SinkCounts | undefined =>
  results.find(({ sideEffects }) => sideEffects !== undefined)?.sideEffects

/** The sum does not depend on the order in which trials end. */
export function addSinkCounts(sum: SinkCounts | undefined, more: SinkCounts): SinkCounts {
  const all = [...(sum?.places ?? []), ...more.places]
  const lists = (['unchecked', 'unfed', 'reads', 'timers', 'unreadFiles'] as const)
    .map(field => [field, [...new Set([...(sum?.[field] ?? []), ...(more[field] ?? [])])].sort()] as const)
    .filter(([, names]) => names.length > 0)
  const steps = ACCOUNTS.map(([code]) => [code, (sum?.steps?.[code] ?? 0) + (more.steps?.[code] ?? 0)] as const)
  const copies = (sum?.copies ?? 0) + (more.copies ?? 0)
  const sumsOf = (field: 'filtered' | 'orderedPairsBySink') =>
    Object.keys({ ...sum?.[field], ...more[field] })
      .sort()
      .map(name => [name, (sum?.[field]?.[name] ?? 0) + (more[field]?.[name] ?? 0)])
  const filtered = sumsOf('filtered')
  const pairsBySink = sumsOf('orderedPairsBySink')
  const apis = [sum?.api ?? [], more.api ?? []].flat()
  const hasState = (sum?.state ?? more.state) !== undefined
  const uncomparedRecords = (sum === undefined ? 0 : uncomparedIn(sum)) + uncomparedIn(more)
  return {
    ...Object.fromEntries(lists),
    ...((sum?.steps ?? more.steps) && { steps: Object.fromEntries(steps.filter(([, amount]) => amount > 0)) }),
    ...(copies > 0 && { copies }),
    ...(filtered.length > 0 && { filtered: Object.fromEntries(filtered) }),
    ...((sum?.allowed ?? more.allowed) && { allowed: { ...sum?.allowed, ...more.allowed } }),
    ...((sum?.hasOthers ?? more.hasOthers) === true ? { hasOthers: true } : {}),
    ...((sum?.orderedPairs ?? more.orderedPairs) === undefined
      ? {}
      : { orderedPairs: (sum?.orderedPairs ?? 0) + (more.orderedPairs ?? 0) }),
    ...(pairsBySink.length > 0 && { orderedPairsBySink: Object.fromEntries(pairsBySink) }),
    ...(apis.length > 0 && { api: apis.reduce(addApiCounts) }),
    records: (sum?.records ?? 0) + more.records,
    ...((sum?.requests ?? more.requests) === undefined
      ? {}
      : { requests: (sum?.requests ?? 0) + (more.requests ?? 0) }),
    places: [...new Set(all.map(({ place }) => place))]
      .sort()
      .map(place => sumOf(all.filter(one => one.place === place))),
    ...(hasState && { state: mergeCoverage([...(sum?.state ?? []), ...(more.state ?? [])]) }),
    ...(hasState && uncomparedRecords > 0 && { uncomparedRecords }),
  }
}

const uncomparedIn = ({ state, records, uncomparedRecords = 0 }: SinkCounts): number =>
  state === undefined ? records : uncomparedRecords

function sumOf(same: readonly Place[]): Place {
  const total = (of: (one: Place) => number | undefined): number => same.reduce((sum, one) => sum + (of(one) ?? 0), 0)
  const absent = ABSENCE_REASONS.map(why => [why, total(one => one.absent?.[why])] as const).filter(([, n]) => n > 0)
  const [role] = same.flatMap(one => one.role ?? []).sort()
  return {
    place: same[0]!.place,
    reached: total(({ reached }) => reached),
    isRequired: same.some(({ isRequired }) => isRequired),
    ...(role !== undefined && { role }),
    ...(absent.length > 0 && { absent: Object.fromEntries(absent) }),
  }
}

function inputsOf({ records, requests }: SinkCounts): string {
  if (requests === records) return count(records, 'request')
  return requests === undefined || requests === 0 ? count(records, 'record') : `${records} records and requests`
}

/** Accounts for all records that are not in a required sink. Trials that did not require it leave a remainder. */
function absenceText({ reached, absent = {} }: Place, records: number): string {
  const parts = ABSENCE_REASONS.flatMap(why => (absent[why] ? [`${absent[why]} ${ABSENCES[why]}`] : []))
  const remainder = ABSENCE_REASONS.reduce((left, why) => left - (absent[why] ?? 0), records - reached)
  if (remainder > 0) parts.push(`${remainder} in trials that did not require it`)
  return parts.length === 0 ? '' : `; ${parts.join(', ')}`
}

const ROLES = { result: undefined, 'dead-letter': 'dead-letter sink', bookkeeping: 'bookkeeping, not checked' }

const isCompared = ({ method }: SinkCoverage): boolean => method !== undefined

function reachedText(place: Place, counts: SinkCounts, coverage: readonly SinkCoverage[]): string {
  const reached = `${place.reached} of ${inputsOf(counts)}`
  const role = ROLES[place.role ?? 'result']
  if (place.isRequired) return `${reached}, required${absenceText(place, counts.records)}`
  if (role !== undefined) return `${reached}, ${role}`
  if (place.reached > 0) return reached
  return coverage.some(isCompared) ? `${reached} found by id` : `${reached}, so nothing was checked there`
}

/** Sinks with the same coverage share a line. What was not compared comes first, so that it is cut last. */
function furtherLines(state: readonly SinkCoverage[]): string[] {
  const sinks = [...groupBy(state, ({ sink }) => sink)]
    .map(([sink, entries]) => ({
      sink,
      isCovered: entries.every(isCompared),
      text: coverageLines(entries).join('; ') || ROLES[entries[0]!.role],
    }))
    .sort((a, b) => Number(a.isCovered) - Number(b.isCovered))
  const groups = [...groupBy(sinks, ({ text }) => text).values()]
  const rest = groups.splice(MAX_FURTHER_SINKS).flat()
  const lines = groups.map(same => `${shortList(same.map(({ sink }) => sink))}: ${same[0]!.text}`)
  if (rest.length === 0) return lines
  const covered = rest.filter(({ isCovered }) => isCovered).length
  return [...lines, `and ${count(rest.length, 'more sink')}, ${covered} compared; the JSON reporter lists all`]
}

/** Accounts for all steps that were sent. Empty if none of them needed an exception beside a user's check. */
export function sentParts({ steps = {}, copies, filtered = {} }: SinkCounts): string[] {
  const sent = Object.values(steps).reduce((sum, amount) => sum + amount, 0)
  if (sent === (steps.checked ?? steps['own-check'] ?? 0)) return []
  const parts = ACCOUNTS.flatMap(([code, { label }]) => (steps[code] ? `${steps[code]} ${label}` : []))
  const ofCopies = copies === undefined ? [] : [`${count(copies, 'copy', 'copies')} accepted`]
  const ignored = Object.entries(filtered).map(([name, amount]) => `${name} (${amount})`)
  const ofIgnored = ignored.length === 0 ? [] : [`ignored: ${ignored.join(', ')}`]
  return [`${count(sent, 'input')}: ${parts.join(', ')}`, ...ofIgnored, ...ofCopies]
}

/** A retry topic gets records only in some trials. */
const unfedTopics = ({ unfed = [], places }: SinkCounts): string[] =>
  unfed.map(topic => `topic ${topic}`).filter(sink => !places.some(({ place }) => place === sink))

const UNFED = 'subscribed, but without input'
const UNCOMPARED_TRIALS = 'their trials had a stall, an anomaly or no verdict: resolve that first'

/** With more sinks than this, a summary only names them. */
const MAX_COUNTED_SINKS = 3

/** The summary of `sinkLines`, whose length hardly depends on the number of sinks. */
export function checkedParts(counts: SinkCounts): { checked: string[]; notChecked: string[] } {
  const { places, unchecked = [], orderedPairs, state = [], uncomparedRecords, records } = counts
  const compared = state.filter(one => one.role === 'result' && isCompared(one))
  const results = places.filter(({ role = 'result', isRequired }) => isRequired || role === 'result')
  const counted = results.filter(({ isRequired, reached }) => isRequired || reached > 0)
  const sinks = [...new Set([...counted.map(({ place }) => place), ...compared.map(({ sink }) => sink)])]
  const columns = sinks.length === 1 ? shortList(compared.flatMap(one => one.compared)) : ''
  const areAll = records >= Object.values(counts.steps ?? {}).reduce((sum, amount) => sum + amount, 0)
  const isFull = ({ isRequired, reached }: Place): boolean => isRequired && reached === records
  const full = counted.filter(isFull).map(({ place }) => place)
  const partial = counted.filter(place => !isFull(place))
  const further = partial.splice(MAX_COUNTED_SINKS).map(({ place }) => place)
  const empty =
    counts.api && records === 0 ? [] : results.map(({ place }) => place).filter(place => !sinks.includes(place))
  const bookkeeping = [...places.map(({ place, role }) => ({ sink: place, role })), ...state]
    .filter(({ sink, role }) => role === 'bookkeeping' && !sinks.includes(sink))
    .map(({ sink }) => sink)
  const allowed = Object.entries(counts.allowed ?? {}).map(([sink, names]) => `${names.join(' and ')} in ${sink}`)
  const part = (before: string, names: readonly string[], after = ''): string[] =>
    names.length === 0 ? [] : [before + shortList(names, MAX_COUNTED_SINKS) + after]
  return {
    checked: [
      ...apiParts(counts.api),
      ...part('', full, `: ${records === 1 || !areAll ? '' : 'all '}${inputsOf(counts)}`),
      ...partial.map(place => {
        const why = place.isRequired ? absenceText(place, records).slice('; '.length) : 'not every input must reach it'
        return `${place.place}: ${place.reached} of ${inputsOf(counts)} (${why})`
      }),
      ...part('', further, ': some of them'),
      ...part('values of ', columns === '' ? compared.map(({ sink }) => sink) : [columns]),
      ...(orderedPairs ? [`order of keys in ${count(orderedPairs, 'pair')}`] : []),
    ],
    notChecked: [
      ...part('', empty, ' (reached by no record: add input that is written there)'),
      ...part('', allowed, ' (remove it from `allowed`)'),
      ...part('the records of ', unchecked, ' (remove `checked: false`)'),
      ...part('', unfedTopics(counts), ` (${UNFED}: if others write to it, add it to \`feeds\`)`),
      ...part('effects of ', counts.reads ?? [], ' (if such a call changes something, list it in `sinks`)'),
      ...part('work after the timer at ', counts.timers ?? [], ` (${SHORTEN_TIMER})`),
      ...part('', counts.unreadFiles ?? []),
      ...part('ignored input of ', Object.keys(counts.filtered ?? {}), ' (it changes no compared value)'),
      ...uncomparedParts(state),
      ...part(
        'whether a duplicate makes up for a lost result in ',
        sinksWithoutIds(counts),
        ' (write the id of the input there)',
      ),
      ...(uncomparedRecords === undefined
        ? []
        : [`values for ${uncomparedRecords} of ${inputsOf(counts)} (${UNCOMPARED_TRIALS})`]),
      ...part('', bookkeeping, ' (declared as bookkeeping)'),
      ...(orderedPairs === 0
        ? ['order of keys (let several records share a key)']
        : part('order of keys in ', sinksWithoutOrder(counts), ` (${WITHOUT_ORDER})`)),
    ],
  }
}

const WITHOUT_ORDER = 'let several records share a key, and set `ordered: true`'

const sinksWithoutOrder = ({ orderedPairsBySink = {} }: SinkCounts): readonly string[] =>
  Object.keys(orderedPairsBySink).filter(sink => orderedPairsBySink[sink] === 0)

function sinksWithoutIds({ state = [] }: SinkCounts): readonly string[] {
  return [...new Set(state.flatMap(({ sink, canHideLoss }) => (canHideLoss ? sink : [])))]
}

/** A line for each sink, `table bills: 20 of 30 records, required; 10 late`, and indented lines about its values. */
export function sinkLines(counts: SinkCounts): readonly string[] {
  const { places, unchecked = [], orderedPairs, state = [], uncomparedRecords } = counts
  const lines = (counts.api && counts.records === 0 ? [] : places).flatMap(place => {
    const coverage = state.filter(({ sink }) => sink === place.place)
    return [
      `${place.place}: ${reachedText(place, counts, coverage)}`,
      ...coverageLines(coverage).map(line => `  ${line}`),
    ]
  })
  lines.push(...furtherLines(state.filter(({ sink }) => !places.some(({ place }) => place === sink))))
  const unnamed = sinksWithoutIds(counts)
  if (unnamed.length > 0) lines.push(`without ids, a repeat can hide a loss: ${shortList(unnamed, MAX_COUNTED_SINKS)}`)
  if (uncomparedRecords !== undefined)
    lines.push(`values were not compared in some trials, which had ${uncomparedRecords} of ${inputsOf(counts)}`)
  if (orderedPairs !== undefined)
    lines.push(
      `order of keys: ${count(orderedPairs, 'pair')} compared${orderedPairs === 0 ? ', so it was not checked' : ''}`,
    )
  const unordered = orderedPairs === 0 ? [] : sinksWithoutOrder(counts)
  if (unordered.length > 0) lines.push(`order of keys was not checked in ${shortList(unordered, MAX_COUNTED_SINKS)}`)
  lines.push(...sentParts(counts), ...unfedTopics(counts).map(sink => `${sink}: ${UNFED}`))
  return [...apiParts(counts.api), ...lines, ...unchecked.map(feed => `feed ${feed}: sent, but not checked`)]
}
