/** Tests that no table of a campaign shows as passed what one of its failures or risks contradicts. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { sweepHtml } from '../../reports/html/sweep-html.ts'
import type { CampaignOutcome } from '../../src/campaign/campaign-outcome.ts'
import { risksOf } from '../../src/campaign/campaign-risks.ts'
import { conditionTablesOf } from '../../src/campaign/summary/condition-tables.ts'
import { sweepLines, sweepTablesOf } from '../../src/campaign/summary/sweep-lines.ts'
import type { Conditions } from '../../src/config/conditions.ts'
import { conditionTotalsOf } from '../../src/plan/conditions/condition-totals.ts'
import { type Experiment, experimentText, faultsOf } from '../../src/plan/sweep/experiment.ts'

/** A trial of a service. Unless it is an experiment of the sweep, its scenario runs under conditions. */
interface Trial {
  readonly scenario: Experiment | undefined
  readonly conditions: Conditions
  /** `reordered` is valid, with the risk that the order of a key is broken. */
  readonly ends: 'valid' | 'reordered' | 'risk' | 'never-handled' | 'out-of-order'
}

const POINTS = ['before OffsetCommit', 'after Produce bills']
const EXPERIMENTS = (['kill', 'crash'] as const).flatMap(fault => POINTS.map((point): Experiment => [{ fault, point }]))

const TRIALS = fc.array(
  fc.record<Trial>({
    scenario: fc.option(fc.constantFrom(...EXPERIMENTS), { nil: undefined }),
    conditions: fc.record({ backlog: fc.integer({ min: 1, max: 9 }), ordered: fc.constant(1) }, { requiredKeys: [] }),
    ends: fc.constantFrom('valid', 'valid', 'valid', 'reordered', 'risk', 'never-handled', 'out-of-order'),
  }),
)

const hasFailed = ({ ends }: Trial): boolean => ends === 'never-handled' || ends === 'out-of-order'

/** Each experiment of the sweep has passed once before these trials. Only the first failure of an anomaly is shown. */
function outcomeOf(given: readonly Trial[]): CampaignOutcome {
  const passed = EXPERIMENTS.map((scenario): Trial => ({ scenario, conditions: {}, ends: 'valid' }))
  const trials = [...passed, ...given].map((trial, at) => ({
    ...trial,
    seed: `s${at}`,
    command: `replay s${at}`,
    ...faultsOf(trial),
  }))
  const ending = (ends: Trial['ends']) => trials.filter(trial => trial.ends === ends)
  const failures = (['never-handled', 'out-of-order'] as const).flatMap(anomaly => {
    const [first, ...others] = ending(anomaly)
    return first
      ? { workload: 'a', anomaly, seed: first.seed, report: `${first.seed}.html`, origin: { options: first }, others }
      : []
  })
  const tried = trials
    .filter(({ scenario, conditions, ends }) => scenario && Object.keys(conditions).length === 0 && ends !== 'risk')
    .map(one => ({
      round: one.faults,
      faults: 1,
      isInjected: true,
      seed: one.seed,
      verdict: hasFailed(one) ? 'invalid' : 'valid',
      ...(hasFailed(one) && { anomaly: one.ends }),
    }))
  const conditions = conditionTotalsOf({
    runs: trials.map(({ conditions, ends }) => ({ conditions, isValid: ends === 'valid' || ends === 'reordered' })),
    risks: ending('risk').map(one => ({ ...one, anomaly: 'no-progress', title: '', token: null, report: null })),
  })
  const damage = ending('reordered')
    .slice(0, 1)
    .map(one => ({ command: one.command, faults: one.faults, limit: 'ordered', amount: 1, text: '' }))
  const passes = [{ workload: 'a', moments: POINTS, planned: EXPERIMENTS.length, isComplete: true, tried }]
  return { failures, passes, workloads: { a: { conditions, damage } } } as unknown as CampaignOutcome
}

function cellsOf(outcome: CampaignOutcome) {
  const { faults, rows } = sweepTablesOf(outcome).get('a')!
  return new Map(rows.flatMap(({ point, cells }) => cells.map((cell, at) => [`${faults[at]} ${point}`, cell!])))
}

it('passes no experiment that a failure or a risk has had, and calls the report of another one similar', () => {
  const property = fc.property(TRIALS, trials => {
    const outcome = outcomeOf(trials)
    const cells = cellsOf(outcome)
    const ofFailures = outcome.failures.map(({ origin, report }) => ({ ...faultsOf(origin!.options), report }))
    for (const { faults } of [...ofFailures, ...risksOf(outcome)])
      if (faults !== undefined) expect(cells.get(faults)!.outcome).not.toBe('passed')
    for (const [experiment, { report, isSimilar }] of cells)
      if (report !== undefined)
        expect(ofFailures.find(one => one.report === report)!.faults === experiment).toBe(!isSimilar)
    const isHarmless = (text: string) => trials.every(one => one.ends === 'valid' || faultsOf(one).faults !== text)
    for (const text of EXPERIMENTS.map(experimentText).filter(isHarmless))
      expect(cells.get(text)!.outcome).toBe('passed')
  })
  fc.assert(property)
})

it('passes no value of a condition at which that condition alone has led to a failure or a risk', () => {
  const property = fc.property(TRIALS, trials => {
    const { rows } = conditionTablesOf(outcomeOf(trials))[0]!
    const passed = (name: string): string => rows.find(([condition]) => condition === name)![2]!
    if (trials.some(({ ends }) => ends === 'out-of-order')) expect(passed('ordered')).toBe('')
    for (const { conditions, anomaly } of risksOf(outcomeOf(trials))) {
      const names = Object.keys(conditions).join()
      if (anomaly === 'out-of-order' || names === 'ordered') expect(passed('ordered')).toBe('')
      if (names === 'backlog') expect(Number.parseInt(passed('backlog')) || 0).toBeLessThan(conditions.backlog!)
    }
    if (trials.every(({ ends }) => ends === 'valid'))
      expect(passed('ordered')).toBe(trials.some(({ conditions }) => conditions.ordered) ? 'yes' : '')
  })
  fc.assert(property)
})

it('passes none of the experiments of a run whose damage names no record', () => {
  const candidates = EXPERIMENTS.slice(0, 2).map(experimentText)
  const damage = [{ command: 'replay', limit: 'deadLetters', amount: 1, text: '', candidates }]
  const outcome = { ...outcomeOf([]), workloads: { a: { damage } } } as unknown as CampaignOutcome
  const outcomes = EXPERIMENTS.map(one => cellsOf(outcome).get(experimentText(one))!.outcome)
  expect(outcomes).toEqual(['possible risk', 'possible risk', 'passed', 'passed'])
})

it('has the same words on the page and in the terminal', () => {
  const [kill, , crash, otherCrash] = EXPERIMENTS
  const outcome = outcomeOf([
    { scenario: kill, conditions: {}, ends: 'never-handled' },
    { scenario: crash, conditions: {}, ends: 'never-handled' },
    { scenario: otherCrash, conditions: {}, ends: 'reordered' },
  ])
  const table = sweepTablesOf(outcome).get('a')!
  for (const text of [sweepHtml(table, String), sweepLines(table).join('\n')])
    for (const word of ['broker-crash', 'similar', 'risk', 'out-of-order']) expect(text).toContain(word)
  expect(conditionTablesOf(outcome)[0]!.rows).toContainEqual(['ordered', '', '', 'yes (risk)', ''])
})
