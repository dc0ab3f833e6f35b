/** What a campaign has tested: a row for each workload that is no service, the faults, and the enabled defects. */
import type { WorkloadRow } from '../../../reports/html/campaign-html.ts'
import { count, listed } from '../../base/text/words.ts'
import { allProblems, type CampaignOutcome } from '../campaign-outcome.ts'
import { namingOf } from '../setting-names.ts'
import { FAULT_FAMILIES, FAULT_KINDS, type FaultKind } from '../../nemesis/fault.ts'
import { firedMark } from '../../trial/coverage/fault-coverage.ts'
import type { SummaryOutput } from './summary-output.ts'
import { table } from '../../base/text/table.ts'
import { MAX_COLUMNS, wrapped } from '../../base/text/wrap.ts'

/** The family `crash` also has pauses and clean restarts. */
const CRASHES: readonly FaultKind[] = ['crash', 'outage']

export function workloadRows(outcome: CampaignOutcome): readonly WorkloadRow[] {
  const { workloads, properties = {} } = outcome
  return Object.entries(properties)
    .filter(([name]) => Object.hasOwn(workloads, name))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, property]) => {
      const { trials, operations = 0 } = workloads[name]!
      return { name, property, trials, operations, result: resultOf(name, outcome) }
    })
}

export function resultOf(name: string, outcome: CampaignOutcome): string {
  const { trials, invalid, unknown } = outcome.workloads[name]!
  if (invalid > 0) return 'FAIL'
  if (unknown === trials || outcome.unknownTrials.some(one => one.workload === name && one.isFailing)) return 'UNKNOWN'
  return allProblems(outcome).length === 0 ? 'PASS' : 'INCOMPLETE'
}

/** How many faults of each family the trials of these workloads had. */
export function faultCounts(names: readonly string[], { workloads }: CampaignOutcome) {
  const fired = (kinds: readonly FaultKind[]): number =>
    names
      .flatMap(name => kinds.map(kind => workloads[name]!.marks[firedMark(kind)] ?? 0))
      .reduce((sum, times) => sum + times, 0)
  const { partition, clock } = FAULT_FAMILIES
  const family = (times: number, noun: string, plural = `${noun}s`) => ({
    times,
    plural,
    text: count(times, noun, plural),
  })
  return [
    family(fired(partition), 'network partition'),
    family(fired(CRASHES), 'crash', 'crashes'),
    family(fired(clock), 'clock fault'),
    family(fired(FAULT_KINDS) - fired([...partition, ...CRASHES, ...clock]), 'other fault'),
  ]
}

/** Counts only the trials of the table, because the summary of a service lists its own faults. */
export function faultLines(outcome: CampaignOutcome): readonly string[] {
  const names = workloadRows(outcome).map(({ name }) => name)
  if (names.length === 0) return []
  const counts = faultCounts(names, outcome)
  return [`faults injected: ${counts.some(({ times }) => times > 0) ? counts.map(one => one.text).join(', ') : 'none'}`]
}

/** A campaign that misses its defect passes, which a reader must not take for proof that the defect is harmless. */
export function defectLines(outcome: CampaignOutcome): readonly string[] {
  const { totals, clusterBugs } = outcome
  const { defects = [] } = outcome.campaign
  if (defects.length === 0 || totals.trials === 0 || totals.invalid > 0 || clusterBugs.length > 0) return []
  const subject = defects.length === 1 ? `defect ${defects[0]} was` : `defects ${listed(defects)} were`
  const limits = ['seeds', 'time'].map(flag => namingOf(outcome)(flag)).join(', ')
  return [`${subject} not found in ${count(totals.trials, 'trial')}; a longer run may be needed (${limits})`]
}

export function printWorkloads(
  outcome: CampaignOutcome,
  output: Pick<SummaryOutput, 'columns' | 'style' | 'line' | 'row'>,
): void {
  const rows = workloadRows(outcome)
  if (rows.length === 0) return
  const cells = rows.map(({ name, property, trials, operations, result }) => {
    const totals = outcome.workloads[name]!
    const others = (['invalid', 'unknown', 'known', 'expected'] as const).filter(verdict => totals[verdict])
    const remark = others.map(verdict => `${totals[verdict]} ${verdict}`).join(', ')
    return [result, name, remark === '' ? trials : `${trials} (${remark})`, operations, property]
  })
  const [header = '', ...lines] = table(['result', 'workload', 'trials', 'operations', 'property'], cells)
  const width = output.columns === undefined ? Infinity : Math.min(output.columns, MAX_COLUMNS)
  output.row(output.style('dim', header))
  for (const [at, { result }] of rows.entries()) {
    const colour = result === 'PASS' ? 'green' : result === 'FAIL' ? 'red' : 'yellow'
    const text = wrapped(lines[at]!, width, header.indexOf('property')).join('\n')
    output.row(output.style(colour, result) + text.slice(result.length))
  }
  for (const line of faultLines(outcome)) output.line(line)
}
