/** The result of a sweep as a table of injection points by fault. */
import type { Sweep, TriedExperiment } from './sweep.ts'
import { count } from '../../base/text/words.ts'

export interface SweepCell {
  /** `missed`: the experiment ran, but its fault did not fire. `weak`: a loss might not have shown. */
  readonly outcome: 'passed' | 'weak' | 'expected' | 'failed' | 'unknown' | 'missed' | 'not tried'
  readonly anomaly?: string
  /** The path of its report. */
  readonly report?: string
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

/** @param failures the failures of this workload */
export function sweepTable(workload: string, sweep: Sweep, failures: readonly SweepFailure[]): SweepTable {
  const { moments, planned, tried, isComplete, untried = [], cutShort, stall } = sweep
  const singles = [...tried.flatMap(({ faults, round }) => (faults === 1 ? round : [])), ...untried]
  const faults = [...new Set(singles.map(faultOf))]
  const cellOf = (text: string): SweepCell | undefined => {
    if (!singles.includes(text)) return undefined
    const cell = outcomeOf(tried.filter(({ round }) => round === text))
    const ofStall = cell.outcome === 'unknown' && stall?.round === text ? stall : undefined
    // Failures with one anomaly may have different causes, each with a report of its own.
    const alike = failures.filter(({ anomaly }) => anomaly === cell.anomaly)
    const seeds = tried.flatMap(({ round, seed }) => (round === text ? (seed ?? []) : []))
    const own = alike.find(
      one => one.repetition?.round === text || [one, ...(one.others ?? [])].some(({ seed }) => seeds.includes(seed!)),
    )
    const { report } = ofStall ?? own ?? alike[0] ?? {}
    return { ...cell, ...(typeof report === 'string' && { report }) }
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
