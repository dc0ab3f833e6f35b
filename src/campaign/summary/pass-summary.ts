/**
 * Prints a pass in a few lines and in a beginner's words: what was checked, assumed and not tested, and each risk.
 * `--verbose` and the page of the campaign have the rest.
 */
import type { Note } from '../../../checkers/contract.ts'
import { sourceText } from '../../../checkers/known-source.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { groupBy } from '../../base/group-by.ts'
import { inTurns } from '../../base/in-turns.ts'
import { shortList } from '../../base/text/short-list.ts'
import { count, listed } from '../../base/text/words.ts'
import { type CampaignOutcome, clusterBugLines } from '../campaign-outcome.ts'
import { type CampaignRisk, distinctRisks } from '../campaign-risks.ts'
import { campaignWarnings, scheduleRemedy } from '../campaign-warnings.ts'
import { namingOf } from '../setting-names.ts'
import { DEFAULT_TRIALS } from '../subjects/simulation/campaign-length.ts'
import { notesIn } from '../subjects/totals.ts'
import { statsLines } from '../../history/operation-stats.ts'
import { NOTE_KINDS, noteText } from '../../trial/users/notes.ts'
import { checkedParts } from '../../trial/users/sink-counts.ts'
import { allowedLines, lossLines } from './allowed-lines.ts'
import { triedConditions } from './condition-tables.ts'
import { type Fact, fact, type Field, fieldOf, fitFields, heightOf } from './fit-fields.ts'
import { knownLines } from './known-lines.ts'
import { gapsOf } from './service-gaps.ts'
import { printField } from './service-summary.ts'
import type { SummaryOutput } from './summary-output.ts'
import { firedFaults, sweepTablesOf } from './sweep-lines.ts'
import { countsOf, untriedExperiments } from './totals-line.ts'
import { defectLines, faultCounts } from './workload-table.ts'
import { assumptionText } from '../../../checkers/assumptions.ts'

/** On a terminal of 120 columns, with the lines above the trials. Only very many risks take more. */
const MAX_LINES = 8
const MAX_NAMED = 3

export interface PassOptions {
  /** The path of the HTML page that has the details. */
  readonly page?: string | undefined
  /** How many lines the command has printed before its trials. */
  readonly linesAbove?: number
  /** What the options of this run have left out. */
  readonly switchedOff?: readonly string[]
}

const BRIEF_NOTES: Readonly<Record<Exclude<Note['kind'], 'race'>, string>> = {
  wait: 'a long wait without a fault',
  crash: 'crashes without a fault',
  call: 'a call without a timeout',
  setting: 'an unused topic setting',
  sink: 'a sink that was not fully checked',
  version: 'an unsupported version',
  recovery: 'recovery that was not shown',
  unsimulated: 'code that ran outside the simulation',
  error: 'errors without a fault',
  exit: 'crashes of your process',
  denied: 'a statement that MySQL denied',
}

export function printPass(outcome: CampaignOutcome, options: PassOptions, output: SummaryOutput): void {
  const { page, linesAbove = 0, switchedOff = [] } = options
  const names = Object.keys(outcome.workloads).sort()
  const named = (name: string, one: Fact): Fact =>
    names.length === 1 ? one : { full: `${name}: ${one.full}`, brief: `${name}: ${one.brief}` }
  // The last facts are the first to be cut, so no workload's minor facts may stand before another's main ones.
  const ofEach = (factsOf: (name: string) => readonly Fact[]): Fact[] =>
    inTurns(names.map(name => factsOf(name).map(one => named(name, one))))
  const risks = distinctRisks(outcome)
  const checked = fieldOf(
    'checked',
    ofEach(name => checkedFacts(name, outcome)),
  )
  const untested = fieldOf('not tested', [
    ...trialsLeftOut(outcome),
    ...(switchedOff.length === 0 ? [] : [fact(switchedOff.join(', '), 'switched off by your options')]),
    ...(switchedOff.length === 0 ? randomTrialsLeftOut(outcome) : []),
    ...absentFaults(outcome),
    ...ofEach(name => [...faultsLeftOut(name, outcome), ...gapsOf(name, outcome)]),
  ])
  const assumptions = ofEach(name => (outcome.workloads[name]!.assumptions ?? []).map(one => fact(assumptionText(one))))
  // The verdict holds only with these, so none is cut.
  const assumed = { ...fieldOf('assumed', assumptions), cut: [] }
  const risky = riskField(risks, names.length > 1)
  const accepted = acceptedAnomalies(outcome)
  const ofCampaign = campaignFacts(outcome)
  const warnings = fieldOf(accepted.length + ofCampaign.length > 0 ? 'warning' : 'note', [
    ...accepted,
    ...NOTE_KINDS.flatMap(kind => ofEach(name => noteFacts(name, kind, outcome))),
    ...ofCampaign,
  ])

  const title = `PASS ${names.length > MAX_NAMED ? count(names.length, 'workload') : names.join(', ')}`
  const under = circumstancesOf(names, outcome)
  const ending = under.find(text => heightOf(`${title} ${text}`) === 1) ?? under.at(-1)!
  const last = [
    countsOf(outcome),
    ...(risks.length === 0 ? [] : [`${count(risks.length, 'risk')}, not counted as failing`]),
    `details: ${namingOf(outcome)('verbose', true)}${page === undefined ? '' : ` or ${page}`}`,
  ].join('; ')
  const room = MAX_LINES - linesAbove - heightOf(`${title} ${ending}`) - heightOf(last)
  const texts = fitFields([untested, warnings], [assumed, risky, checked, warnings, untested], room)
  output.line(`${output.style('green', title)} ${ending}`)
  for (const field of [checked, assumed, untested, risky, warnings])
    for (const text of texts.get(field)!) printField(field.label, [text], output)
  output.line(last)
}

/** The faults of a service have the names of `--faults`. Those of other workloads are counted. Longest first. */
function circumstancesOf(names: readonly string[], outcome: CampaignOutcome): string[] {
  const tables = sweepTablesOf(outcome)
  const kindsOf = (name: string): string[] => [
    ...firedFaults(tables.get(name)),
    ...Object.entries(outcome.workloads[name]!.faultsAtWork ?? {}).flatMap(([kind, times]) => (times > 0 ? kind : [])),
  ]
  const kinds = [...new Set(names.flatMap(kindsOf))]
  const others = names.filter(name => kindsOf(name).length === 0)
  const counted = faultCounts(others, outcome).flatMap(({ times, text }) => (times > 0 ? text : []))
  const conditions = new Set(names.flatMap(name => triedConditions(outcome.workloads[name]!.conditions))).size
  const ofConditions = conditions === 0 ? [] : [count(conditions, 'condition')]
  const text = (ofKinds: string): string => {
    const faults = [...(kinds.length === 0 ? [] : [ofKinds]), ...counted]
    if (faults.length > 0) return `under ${listed([...faults, ...ofConditions])}`
    return ['without faults', ...ofConditions].join(', under ')
  }
  const brief = `${count(kinds.length, 'kind')} of fault`
  return [...kinds.map((_, at) => `${brief} (${shortList(kinds, Math.max(2, kinds.length - at))})`), brief].map(text)
}

function checkedFacts(name: string, outcome: CampaignOutcome): Fact[] {
  const { sideEffects, stats } = outcome.workloads[name]!
  const property = outcome.properties?.[name]
  const outcomes = Object.values(stats ?? {})
  const ok = outcomes.reduce((sum, one) => sum + one.ok, 0)
  const all = outcomes.reduce((sum, one) => sum + one.fail + one.info, ok)
  const history = `the history of ${count(all, 'operation')}`
  return [
    ...(property === undefined ? [] : [fact(property)]),
    ...(sideEffects === undefined ? [] : checkedParts(sideEffects).checked.map(text => fact(text))),
    ...(outcome.withOwnCheck?.includes(name) ? [fact('your `check`')] : []),
    ...(all === 0 ? [] : [{ full: `${history} (${statsLines(stats).join('; ')})`, brief: `${history} (${ok} ok)` }]),
  ]
}

function trialsLeftOut(outcome: CampaignOutcome): Fact[] {
  const { workloads, properties = {}, withoutTrial = [], totals } = outcome
  const remedy = `raise ${namingOf(outcome)('seeds')}`
  const idle = [...withoutTrial, ...Object.keys(properties).filter(name => !Object.hasOwn(workloads, name))]
  return [
    ...(idle.length === 0 ? [] : [fact(`${shortList(idle, MAX_NAMED)}, without a trial`, remedy)]),
    ...(totals.unknown === 0 ? [] : [fact(`${count(totals.unknown, 'trial')} without a verdict`)]),
  ]
}

/** A workload of the user may have no sweep, or a whole one, and still lack trials of a default campaign. */
function randomTrialsLeftOut(outcome: CampaignOutcome): Fact[] {
  const { workloads, properties = {}, withEmptySweep = [], campaign } = outcome
  const named = namingOf(outcome)
  const own = Object.keys(workloads).filter(
    name => (name in properties && findWorkload(name) === undefined) || withEmptySweep.includes(name),
  )
  if (own.length === 0 || own.some(name => faultsLeftOut(name, outcome).length > 0)) return []
  if (campaign.shard !== null) return [fact(`the trials of other shards (${named('shard')})`)]
  const left = DEFAULT_TRIALS - (campaign.trials ?? Infinity)
  return left > 0 ? [fact(`${left} of the usual ${DEFAULT_TRIALS} trials (raise ${named('seeds')})`)] : []
}

/** The remedy stays in the brief wording, because it closes most other gaps as well. */
function faultsLeftOut(name: string, outcome: CampaignOutcome): Fact[] {
  const named = namingOf(outcome)
  if (outcome.withoutExperiment?.includes(name)) return [fact(`all planned faults (raise ${named('seeds')})`)]
  const { passes = [], campaign } = outcome
  return passes
    .filter(({ workload }) => workload === name)
    .flatMap(sweep => {
      const untried = untriedExperiments(sweep, campaign.shard !== null, named)
      const unknown = sweep.tried.filter(({ verdict }) => verdict === 'unknown').length
      const { trialsLeft } = sweep
      const why = campaign.shard === null ? scheduleRemedy(outcome) : named('shard')
      return [
        untried && `${untried.left === 0 ? 'some planned faults' : count(untried.left, 'planned fault')}${untried.why}`,
        !untried && trialsLeft !== undefined && `${count(trialsLeft, 'planned trial')} (${why})`,
        unknown > 0 && sweep.network !== undefined && `${count(unknown, 'run')} without a verdict`,
      ].flatMap(text => (text ? fact(text) : []))
    })
}

/** A service lists its own untried faults. */
function absentFaults(outcome: CampaignOutcome): Fact[] {
  const tables = sweepTablesOf(outcome)
  const all = Object.keys(outcome.workloads)
  const names = all.filter(name => outcome.workloads[name]!.faultsAtWork === undefined && !tables.has(name))
  const absent = faultCounts(names, outcome).flatMap(({ times, plural }) => (times === 0 ? plural : []))
  if (names.length === 0 || absent.length === 0) return []
  const owners = names.length < all.length ? `${shortList(names, MAX_NAMED)}: ` : ''
  return [fact(owners + absent.join(', '))]
}

/** Even the shortest wording names every risk. */
function riskField(risks: readonly CampaignRisk[], hasSeveral: boolean): Field {
  if (risks.length === 0) return fieldOf('risk', [])
  const owned = ({ workload }: CampaignRisk, text: string): string => (hasSeveral ? `${workload}: ${text}` : text)
  const circumstance = ({ conditions, variant, faults, limit }: CampaignRisk): string =>
    [...Object.keys(conditions), variant].filter(Boolean).join(' with ') || (limit ?? faults ?? 'any input')
  const briefs = [...groupBy(risks, risk => owned(risk, risk.anomaly))].map(
    ([anomaly, same]) => `${anomaly} (${same.map(circumstance).join(', ')})`,
  )
  return {
    label: 'risk',
    whole: [
      risks.map(risk => owned(risk, `${risk.text}: ${risk.command}`)),
      risks.map(risk => owned(risk, risk.report === null ? risk.text : `${risk.text}: ${risk.report}`)),
      [risks.map(risk => owned(risk, risk.text)).join('; ')],
      [briefs.join('; ')],
    ],
    cut: [],
  }
}

/** A race that cannot occur is left out here, because it is a gap. */
function noteFacts(name: string, kind: Note['kind'], outcome: CampaignOutcome): Fact[] {
  const notes = notesIn(outcome.workloads[name]!).filter(note => note.kind === kind)
  if (kind === 'race' || notes.length === 0) return []
  // Crashes and errors have their message in place of a sink.
  const sinks = kind === 'exit' || kind === 'error' ? [] : notes.flatMap(({ sink }) => sink ?? [])
  const where = sinks.length === 0 ? '' : ` (${shortList(sinks, MAX_NAMED)})`
  return [{ full: notes.map(noteText).join('; '), brief: BRIEF_NOTES[kind] + where }]
}

const briefly = (lines: readonly string[], brief: string): Fact[] => lines.map(full => ({ full, brief }))

function acceptedAnomalies(outcome: CampaignOutcome): Fact[] {
  return [
    ...briefly(lossLines(outcome.totals), 'acknowledged writes were lost where the settings allow it'),
    ...allowedLines(outcome.totals, false).map(line => fact(line)),
    ...briefly(clusterBugLines(outcome), 'the simulated cluster broke a rule'),
  ]
}

const SEVERAL_KNOWN = { kafka: 'known Kafka issues', client: 'known bugs of client libraries' }

function campaignFacts(outcome: CampaignOutcome): Fact[] {
  const { totals, known, unlistedKnown = {} } = outcome
  return [
    ...briefly(campaignWarnings(totals), "a producer's deliveryTimeoutMs was raised"),
    ...defectLines(outcome).map(full => ({ full, brief: full.split(';')[0]! })),
    ...[...groupBy(known, ({ source }) => source)].map(([source, findings]) => {
      const [heading, ...issues] = knownLines({ known: findings, unlistedKnown }, false).map(line => line.trim())
      const fixes = [...new Set(findings.map(({ fix }) => fix))]
      const what = fixes.length === 1 ? `a ${sourceText(source)}` : SEVERAL_KNOWN[source]
      const unlisted = fixes.reduce((sum, fix) => sum + (unlistedKnown[fix] ?? 0), 0)
      const trials = new Set(findings.map(({ seed }) => seed)).size
      // Of folded trials only the findings are counted, and one trial may have several.
      const often = unlisted === 0 ? `in ${count(trials, 'trial')}` : `(${findings.length + unlisted} findings)`
      return { full: `${heading} ${issues.join('; ')}`, brief: `${what} ${often}` }
    }),
  ]
}
