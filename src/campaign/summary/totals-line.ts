/** The last line of a campaign: how many trials and runs of real processes had each verdict, and which sweeps are incomplete. */
import { count, timeSpan } from '../../base/text/words.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import type { Sweep, TriedExperiment } from '../../plan/sweep/sweep.ts'
import { distinctRisks } from '../campaign-risks.ts'
import { asFlag, type NameSetting, namingOf } from '../setting-names.ts'

const limitsOf = (named: NameSetting): Readonly<Record<NonNullable<Sweep['cutShort']>, string>> => ({
  time: `raise ${named('time')}`,
  rounds: `raise ${named('rounds')}`,
  seeds: `raise ${named('seeds')}`,
  shard: named('shard'),
  failures: 'stopped after a failure',
  interrupt: 'interrupted',
  unknown: 'stopped without a verdict',
})

export const processSweeps = ({ passes = [] }: CampaignOutcome) => passes.filter(({ network }) => network !== undefined)

/** The number of valid results is shown even if it is 0. */
function counted(noun: string, counts: readonly (readonly [result: string, times: number, why?: string])[]): string {
  const all = counts.reduce((sum, [, times]) => sum + times, 0)
  const shown = counts.filter(([result, times]) => times > 0 || result === 'valid')
  return `${count(all, noun)}: ${shown.map(([result, times, why = '']) => `${times} ${result}${why}`).join(', ')}`
}

function experimentTotals(tried: readonly TriedExperiment[]): string {
  if (tried.length === 0) return 'no run with a fault'
  const results = tried.map(one =>
    one.verdict !== 'valid'
      ? one.verdict
      : one.isExpected
        ? 'expected'
        : one.faults > 0 && !one.isInjected
          ? 'missed'
          : 'valid',
  )
  const times = (result: string): number => results.filter(one => one === result).length
  const beside = tried.filter(one => one.verdict === 'unknown' && one.isBesideFailure).length
  const why = beside === 0 ? '' : ` (${beside < times('unknown') ? `${beside} ` : ''}in the same run as a failure)`
  return counted('run', [
    ['valid', times('valid')],
    ['failed as expected', times('expected')],
    ['invalid', times('invalid')],
    ['unknown', times('unknown'), why],
    ['missed', times('missed')],
  ])
}

/** How many experiments did not run, and why. Undefined for a complete sweep. */
export function untriedExperiments(
  { isComplete, cutShort, planned, tried, untried = [], seedsNeeded }: Sweep,
  isShard: boolean,
  named: NameSetting,
) {
  if (isComplete && cutShort === undefined) return undefined
  const limit = cutShort === 'seeds' && isShard ? 'shard' : cutShort
  const enough = limit === 'seeds' && seedsNeeded !== undefined ? ` to ${seedsNeeded}` : ''
  const left = Math.max(untried.length, planned - tried.length)
  return { left, why: limit === undefined ? '' : ` (${limitsOf(named)[limit]}${enough})` }
}

/** Empty for a complete sweep. */
export function incompleteSweep(sweep: Sweep, name = 'the sweep', isShard = false, named = asFlag): string[] {
  const untried = untriedExperiments(sweep, isShard, named)
  if (untried === undefined) return []
  const rest = untried.left === 0 ? '' : `: ${count(untried.left, 'experiment')} did not run`
  return [`${name} is incomplete${rest}${untried.why}`]
}

function sweepRemarks(outcome: CampaignOutcome): string[] {
  const { workloads, passes = [], withoutExperiment = [], campaign } = outcome
  const nameOf = (workload: string): string => `the sweep${Object.keys(workloads).length > 1 ? ` of ${workload}` : ''}`
  return [
    // The verdict on real processes may come from their baseline, or from the sweep as a whole.
    ...processSweeps(outcome).flatMap(({ workload, tried }) =>
      (['invalid', 'unknown'] as const)
        .filter(verdict => workloads[workload]![verdict] > 0 && !tried.some(one => one.verdict === verdict))
        .map(verdict => `${workload} is ${verdict}`),
    ),
    ...passes.flatMap(({ workload, ...sweep }) => {
      if (sweep.cutShort === 'failures' && workloads[workload]!.invalid > 0)
        return sweep.network === undefined
          ? []
          : `${nameOf(workload)} stopped after a failure (-x N looks for N different ones)`
      return incompleteSweep(sweep, nameOf(workload), campaign.shard !== null, namingOf(outcome))
    }),
    ...withoutExperiment.map(workload => `${nameOf(workload)} is incomplete: no experiment ran`),
  ]
}

const timeOf = ({ wallSeconds }: CampaignOutcome): string =>
  wallSeconds === null ? '' : ` in ${timeSpan(wallSeconds * 1000)}`

/** The new trials by their verdict, and their duration. */
export function countsOf(outcome: CampaignOutcome): string {
  const { totals, workloads, replayed = [] } = outcome
  const swept = processSweeps(outcome)
  // As in released JSON, `totals` counts each sweep of real processes as one trial.
  const ofSweeps = [...new Set(swept.map(({ workload }) => workloads[workload]!))]
  const besideSweeps = replayed.filter(name => swept.every(({ workload }) => workload !== name))
  const ofNew = { ...totals, invalid: totals.invalid - besideSweeps.length }
  const trials = (['valid', 'invalid', 'unknown', 'known', 'expected'] as const).map(result => {
    const times = ofSweeps.reduce((left, own) => left - (own[result] ?? 0), ofNew[result] ?? 0)
    return [result === 'expected' ? 'failed as expected' : result, times] as const
  })
  // A run of real processes is checked together with others, so an expected failure is not told from their results.
  const beside = ofSweeps.some(({ expected }) => expected) ? ', apart from expected failures' : ''
  const ran = [
    ...(swept.length === 0 || trials.some(([, times]) => times > 0) ? [counted('trial', trials)] : []),
    ...(swept.length === 0 ? [] : [experimentTotals(swept.flatMap(({ tried }) => tried)) + beside]),
  ]
  return ran.join('; ') + timeOf(outcome)
}

export function totalsOf(outcome: CampaignOutcome): string {
  const { totals, replayed = [] } = outcome
  const earlier = replayed.length === 0 ? [] : [`${count(replayed.length, 'earlier trial')} failed again`]
  if (outcome.ended === 'failures' && replayed.length > 0 && totals.trials === replayed.length)
    return `${earlier[0]}${timeOf(outcome)}; no new trial ran (-x N stops only after N failures)`
  const { length } = distinctRisks(outcome)
  const risks = length === 0 ? [] : [count(length, 'risk')]
  return [...earlier, countsOf(outcome), ...risks, ...sweepRemarks(outcome)].join('; ')
}
