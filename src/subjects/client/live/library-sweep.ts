/** All experiments of `trial client`: each fault at each API, and then random faults, in as few runs as can be. */
import type { Finding } from '../../../../checkers/contract.ts'
import type { Sweep, TriedExperiment } from '../../../sweep/sweep.ts'
import { count } from '../../../base/words.ts'
import type { ExperimentFault } from '../../../plan/sweep/fault-catalogue.ts'
import { planSweep } from '../../../plan/sweep/plan-sweep.ts'
import { INTERRUPTED } from '../../process/live-run.ts'
import { besideClusterBugs } from '../../../trial/attribution/cluster-bugs.ts'
import { whyUnknown } from '../../../trial/trial-result.ts'
import type { LibraryPoint } from './library-cluster.ts'
import { isAimed, LEADER_MOVES, type LibraryExperiment, libraryExperimentText } from './library-experiment.ts'
import { failuresOf, type LibraryRun, type LibraryRunOptions, runLibrary } from './run-library.ts'

export interface LibrarySweepOptions extends Omit<LibraryRunOptions, 'next'> {
  readonly faults: readonly ExperimentFault[]
  /** The number of series of random faults. */
  readonly random: number
  /** The sweep ends with this many different failures. 0: no limit. */
  readonly maxFailures: number
  /** The experiments of a token, in place of the sweep. */
  readonly only?: readonly LibraryExperiment[] | undefined
  onExperiment(text: string): void
  onFailure(failure: LibraryFailure): Promise<void>
  /** A finding that needs a second run has not come back. */
  onUnconfirmed(failure: LibraryFailure): Promise<void>
}

export interface LibraryFailure {
  readonly run: LibraryRun
  readonly finding: Finding
  readonly experiments: readonly LibraryExperiment[]
  /** It has failed again in `failed` of `runs` runs of these experiments. */
  readonly failed: number
  readonly runs: number
}

export interface LibrarySweepResult {
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** Why it is unknown. */
  readonly reason: string | undefined
  readonly sweep: Sweep
  /** The run that has no verdict, or else the last one. */
  readonly lastRun: LibraryRun | undefined
  /** A run in which the simulated cluster broke a rule. */
  readonly clusterBug: { readonly run: LibraryRun; readonly finding: Finding } | undefined
}

/** A longer recording would make a slow report. */
const EXPERIMENTS_PER_RUN = 20
/** A race may need several tries. */
const REPETITIONS = 3
const MAX_UNKNOWN = 2
const MAX_EMPTY_RUNS = 3

/** A busy machine can cause the other findings, so they count only if they come back. */
const isProvenBy = (run: LibraryRun, { anomaly }: Finding): boolean =>
  anomaly === 'no-progress' ? run.isStallProven : anomaly !== 'skipped-record'

export class LibrarySweep {
  private readonly options: LibrarySweepOptions
  private readonly runOnce: typeof runLibrary
  private readonly tried: TriedExperiment[] = []
  private readonly anomalies = new Set<string>()
  private readonly unknownReasons: string[] = []
  private points: readonly LibraryPoint[] = []
  private queue: LibraryExperiment[] | undefined = undefined
  private planned = 0
  /** The number of the latest runs that have ended before their first experiment. */
  private emptyRuns = 0
  private lastRun: LibraryRun | undefined = undefined
  private clusterBug: LibrarySweepResult['clusterBug'] = undefined

  constructor(options: LibrarySweepOptions, runOnce = runLibrary) {
    this.options = options
    this.runOnce = runOnce
  }

  async run(): Promise<LibrarySweepResult> {
    const { unknownReasons, anomalies, tried } = this
    let cutShort: Sweep['cutShort']
    try {
      do cutShort = await this.search()
      while (cutShort === undefined && this.queue?.length !== 0)
    } catch (error) {
      if (error !== INTERRUPTED) throw error
      unknownReasons.unshift('interrupted before all experiments were checked')
      cutShort = 'interrupt'
    }
    // The first fault of a pair often keeps the client from reaching the second, so pairs count only for a token.
    const counted = this.options.only === undefined ? tried.filter(one => one.faults === 1) : tried
    const missed = counted.filter(({ isInjected }) => !isInjected).length
    if (missed > counted.length / 2) unknownReasons.push(`${missed} of ${count(counted.length, 'fault')} did not fire`)
    const untried = (this.queue ?? []).filter(one => isAimed(one) && one.length === 1)
    const isComplete = tried.length >= this.planned && this.queue !== undefined
    if (!isComplete) unknownReasons.push('the runs ended before their experiments, although their checks found nothing')
    const { faults, only } = this.options
    if (this.planned === 0 && faults.length > 0 && only === undefined)
      unknownReasons.push('none of the chosen faults applies to the requests of these programs')
    const reason = anomalies.size > 0 ? undefined : unknownReasons[0]
    return {
      verdict: anomalies.size > 0 ? 'invalid' : reason === undefined ? 'valid' : 'unknown',
      reason,
      sweep: {
        moments: [],
        planned: this.planned,
        tried,
        isComplete,
        untried: untried.map(libraryExperimentText),
        ...(!isComplete && cutShort && { cutShort }),
      },
      lastRun: this.lastRun,
      clusterBug: this.clusterBug,
    }
  }

  /** Makes one run. @returns why no other can follow */
  private async search(): Promise<Sweep['cutShort']> {
    const { options, anomalies, unknownReasons } = this
    const run = await this.runOnce({ ...options, next: (points, finished) => this.next(points, finished) })
    const failures = failuresOf(run)
    const finding = failures.find(one => isProvenBy(run, one)) ?? failures[0]
    const { result, finished } = run
    const bug = result.findings.find(({ status, isClusterBug }) => status === 'bad' && isClusterBug === true)
    if (bug !== undefined) this.clusterBug ??= { run, finding: bug }
    if (unknownReasons.length === 0) this.lastRun = run
    const { verdict, reason = whyUnknown(result) ?? '' } = besideClusterBugs(result) ?? { verdict: result.verdict }
    if (verdict === 'unknown') unknownReasons.push(reason)
    const suspects = run.isSuspect ? finished.slice(-1) : finished
    const anomaly = finding && (await this.confirm(run, finding, suspects))
    for (const one of finished) {
      const { experiment, isInjected, seconds } = one
      const isFailing = anomaly !== undefined && one === finished.at(-1)
      const isOpen = verdict === 'unknown' || (finding !== undefined && suspects.includes(one))
      this.tried.push({
        round: libraryExperimentText(experiment),
        isInjected,
        seconds,
        faults: isAimed(experiment) ? experiment.length : 0,
        ...(isFailing ? { verdict: 'invalid', anomaly } : { verdict: isOpen ? 'unknown' : 'valid' }),
      })
    }
    if (options.signal?.aborted === true && this.queue?.length !== 0) throw INTERRUPTED
    if (options.maxFailures > 0 && anomalies.size >= options.maxFailures) return 'failures'
    // A race at the start may spoil one run, but if the programs always fail there, no experiment can follow.
    this.emptyRuns = finished.length === 0 ? this.emptyRuns + 1 : 0
    // A baseline can look wrong for a moment, when a commit is confirmed before the lines of its records are read.
    const hasBaselineFailed = this.queue === undefined && verdict !== 'valid'
    if (hasBaselineFailed || this.emptyRuns >= MAX_EMPTY_RUNS) return finding === undefined ? 'unknown' : 'failures'
    return unknownReasons.length >= MAX_UNKNOWN ? 'unknown' : undefined
  }

  private next(points: readonly LibraryPoint[], finished: number): LibraryExperiment | undefined {
    const { faults, seed, random, only, onExperiment } = this.options
    if (this.queue === undefined) {
      // The catalogue takes the first point for the fetch.
      this.points = [...points].sort((a, b) => Number(b.kind === 'fetch') - Number(a.kind === 'fetch'))
      const series = Array.from({ length: random }, (_, part) => part)
      const moves: LibraryExperiment[] = faults.includes('move-leader') ? [LEADER_MOVES] : []
      this.queue = [...(only ?? [...moves, ...planSweep(this.points, { faults, seed }).experiments, ...series])]
      this.planned = this.queue.length
    }
    const experiment = finished < EXPERIMENTS_PER_RUN ? this.queue.shift() : undefined
    if (experiment !== undefined)
      onExperiment(`${this.planned - this.queue.length} of ${this.planned}: ${libraryExperimentText(experiment)}`)
    return experiment
  }

  /** @returns the anomaly, if it counts as a failure */
  private async confirm(run: LibraryRun, finding: Finding, suspects: LibraryRun['finished']) {
    const { options, anomalies } = this
    const { anomaly } = finding
    const isCertain = isProvenBy(run, finding)
    if (anomalies.has(anomaly) && isCertain) return anomaly
    const experiments = suspects.map(({ experiment }) => experiment)
    let failure: LibraryFailure = { run, finding, experiments, failed: 0, runs: 0 }
    const faults = experiments.map(libraryExperimentText).join('; ') || 'the baseline'
    const tries = options.only !== undefined && isCertain ? 0 : experiments.length === 1 ? REPETITIONS : 1
    while (failure.failed === 0 && failure.runs < (anomaly === 'no-progress' ? 1 : tries)) {
      options.onExperiment(`${anomaly} was seen; again: ${faults}`)
      const repetition = this.runOnce({ ...options, next: (_, finished) => experiments[finished] })
      // An interrupt must not drop a failure that the first recording has proved.
      const again = await repetition.catch(error =>
        error === INTERRUPTED && isCertain ? undefined : Promise.reject(error),
      )
      if (again === undefined) break
      const same = failuresOf(again).find(other => other.anomaly === anomaly)
      failure = { ...failure, runs: failure.runs + 1, ...(same && { run: again, finding: same, failed: 1 }) }
    }
    if (failure.failed === 0 && !isCertain) {
      const seen = `${anomaly} was seen once, but not in ${count(failure.runs, 'more run')}`
      this.unknownReasons.push(`${seen}: ${finding.title}`)
      await options.onUnconfirmed(failure)
      return undefined
    }
    if (!anomalies.has(anomaly)) await options.onFailure(failure)
    anomalies.add(anomaly)
    return anomaly
  }
}
