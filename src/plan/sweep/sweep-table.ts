/** The result of a sweep as a table of injection points by fault. */
import { type Experiment, faultsOf } from './experiment.ts'
import { FAULT_NAMES, faultNamed } from './fault-catalogue.ts'
import type { Sweep, TriedExperiment } from './sweep.ts'
import { count } from '../../base/text/words.ts'

export interface SweepCell {
  /**
   * `missed`: the experiment ran, but its fault did not fire. `weak`: a loss might not have shown. `risk`: it
   * passed, but a risk of the campaign has this fault. `possible risk`: a risk comes from one of the experiments of its
   * run.
   */
  readonly outcome:
    | 'passed'
    | 'weak'
    | 'risk'
    | 'possible risk'
    | 'expected'
    | 'failed'
    | 'unknown'
    | 'missed'
    | 'not tried'
  readonly anomaly?: string
  /** The path of its report. */
  readonly report?: string
  /** The report shows the same anomaly in another trial, which may have had another fault. */
  readonly isSimilar?: true
}

export interface SweepTable {
  readonly title: string
  readonly faults: readonly string[]
  /** A cell is undefined if the sweep has no such experiment. */
  readonly rows: readonly { readonly point: string; readonly cells: readonly (SweepCell | undefined)[] }[]
  /** Notes on pairs of faults, on runs without faults, and on why the sweep ended early. */
  readonly notes: readonly string[]
  readonly cutShort?: Sweep['cutShort']
}

interface SweepFailure {
  readonly anomaly: string
  readonly report: string | null
  readonly seed?: string
  readonly others?: readonly { readonly seed: string }[]
  readonly repetition?: { readonly round: string }
  readonly origin?: { readonly options: { readonly scenario?: Experiment | undefined } }
}

interface SweepRisk {
  readonly anomaly: string
  readonly report: string | null
  readonly faults?: string
  readonly candidates?: readonly string[]
}

const CUT_SHORT: Readonly<Record<NonNullable<Sweep['cutShort']>, string>> = {
  time: 'the time limit has ended the sweep',
  rounds: 'the number of rounds has limited the sweep',
  seeds: 'the number of trials has limited the sweep',
  shard: 'other shards have the rest of the sweep',
  failures: 'failures have ended the sweep',
  interrupt: 'the sweep was interrupted',
  unknown: 'the sweep has ended without a verdict',
}

/** The text of a single fault is its name and its injection point. */
const faultOf = (text: string): string => text.slice(0, text.indexOf(' '))
const pointOf = (text: string): string => text.slice(text.indexOf(' ') + 1)

/** `crash` is also the name of a family, which includes the crash of a service. */
export const nameOfFault = (fault: string): string => FAULT_NAMES.find(name => faultNamed(name) === fault) ?? fault

const experimentOf = ({ repetition, origin }: SweepFailure): string | undefined =>
  repetition?.round ?? faultsOf(origin?.options ?? {}).faults

/** The failures and the risks are those of this workload. */
export function sweepTable(
  workload: string,
  sweep: Sweep,
  failures: readonly SweepFailure[],
  risks: readonly SweepRisk[] = [],
): SweepTable {
  const { moments, planned, tried, isComplete, untried = [], cutShort, stall } = sweep
  const singles = [...tried.flatMap(({ faults, round }) => (faults === 1 ? round : [])), ...untried]
  const faults = [...new Set(singles.map(faultOf))]
  const cellOf = (text: string): SweepCell | undefined => {
    if (!singles.includes(text)) return undefined
    const runs = tried.filter(({ round }) => round === text)
    const cell = outcomeOf(runs)
    const seeds = runs.flatMap(({ seed }) => seed ?? [])
    const isOwn = (one: SweepFailure): boolean => experimentOf(one) === text || seeds.includes(one.seed!)
    if (cell.outcome === 'unknown') return linked(cell, stall?.round === text ? stall : undefined)
    // Other trials repeat an experiment under conditions, or with other input.
    const own = failures.find(one => isOwn(one) && (cell.anomaly ?? one.anomaly) === one.anomaly)
    if (own !== undefined) return linked({ outcome: 'failed', anomaly: own.anomaly }, own)
    const risk = cell.outcome === 'passed' ? risks.find(one => one.faults === text) : undefined
    if (risk !== undefined) return linked({ outcome: 'risk', anomaly: risk.anomaly }, risk)
    const shared = cell.outcome === 'passed' ? risks.find(one => one.candidates?.includes(text)) : undefined
    if (shared !== undefined) return linked({ outcome: 'possible risk', anomaly: shared.anomaly }, shared)
    // Failures with one anomaly may have different causes, each with a report of its own.
    const alike = failures.filter(({ anomaly }) => anomaly === cell.anomaly)
    const similar = alike.find(({ others = [] }) => others.some(({ seed }) => seeds.includes(seed))) ?? alike[0]
    return typeof similar?.report === 'string' ? linked({ ...cell, isSimilar: true }, similar) : cell
  }
  const pairs = tried.filter(one => one.faults > 1 && one.isInjected)
  const failedPairs = pairs.flatMap(({ round, anomaly }) => (anomaly === undefined ? [] : `${anomaly}: ${round}`))
  const inputs = tried.flatMap(one => (one.faults === 0 ? `${one.round} ${one.anomaly ?? one.verdict}` : []))
  const share = `${isComplete ? planned : Math.min(planned, tried.length)} of ${count(planned, 'experiment')}`
  return {
    title: `${workload}: faults by injection point (${share})`,
    faults,
    rows: [...new Set([...moments, ...singles.map(pointOf)])].map(point => ({
      point,
      cells: faults.map(fault => cellOf(`${fault} ${point}`)),
    })),
    notes: [
      ...(pairs.length === 0 ? [] : [`and ${count(pairs.length, 'pair')} of these faults`]),
      ...failedPairs,
      ...(inputs.length === 0 ? [] : [`without a fault: ${inputs.join('; ')}`]),
      ...(cutShort === undefined ? [] : [`${CUT_SHORT[cutShort]}; ${count(untried.length, 'fault')} not tried`]),
    ],
    ...(cutShort !== undefined && { cutShort }),
  }
}

const linked = (cell: SweepCell, found: Pick<SweepFailure, 'report'> | undefined): SweepCell =>
  typeof found?.report === 'string' ? { ...cell, report: found.report } : cell

/** An experiment may run several times, with other input or after it has missed its injection point. */
function outcomeOf(runs: readonly TriedExperiment[]): SweepCell {
  const failed = runs.find(({ verdict }) => verdict === 'invalid')
  if (failed !== undefined) return { outcome: 'failed', ...(failed.anomaly && { anomaly: failed.anomaly }) }
  const injected = runs.filter(({ isInjected }) => isInjected)
  if (injected.length === 0) return { outcome: runs.length === 0 ? 'not tried' : 'missed' }
  if (injected.some(({ verdict }) => verdict !== 'valid')) return { outcome: 'unknown' }
  if (injected.some(({ isExpected }) => isExpected)) return { outcome: 'expected' }
  return { outcome: injected.every(({ isWeak }) => isWeak) ? 'weak' : 'passed' }
}
