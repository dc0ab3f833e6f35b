/** A client library as the subject of a campaign: each fault at each API, each condition, and then random faults. */
import type { Finding } from '../../../../../checkers/contract.ts'
import type { Sweep } from '../../../../plan/sweep/sweep.ts'
import { count } from '../../../../base/text/words.ts'
import type { Conditions } from '../../../../config/conditions.ts'
import { experimentText } from '../../../../plan/sweep/experiment.ts'
import type { ExperimentFault } from '../../../../plan/sweep/fault-catalogue.ts'
import { planSweep } from '../../../../plan/sweep/plan-sweep.ts'
import type { Scheduler } from '../../core/scheduler.ts'
import type { CaseProgress, Subject, SubjectEnding } from '../../core/subject.ts'
import { INTERRUPTED } from '../../../../base/interrupted.ts'
import {
  asReported,
  clusterBugOf,
  cutShortBy,
  type ExperimentResult,
  failuresOf,
  verdictOf,
} from '../../process/sweep-results.ts'
import type { ConsumerCall } from '../verifiable-protocol.ts'
import type { LibraryPoint } from './library-cluster.ts'
import { insertConditions } from './library-conditions.ts'
import {
  isAimed,
  isOfConditions,
  LEADER_MOVES,
  type LibraryExperiment,
  libraryExperimentText,
} from './library-experiment.ts'
import { type LibraryRun, type LibraryRunOptions, runLibrary } from './run-library.ts'
import { coded } from '../../../../../checkers/verdict.ts'

export interface LibraryOptions extends Omit<LibraryRunOptions, 'next'> {
  readonly faults: readonly ExperimentFault[]
  /** The number of series of random faults. */
  readonly random: number
  /** Each gets a run of its own. In contrast, `conditions` hold in every run after the baseline. */
  readonly swept?: readonly Conditions[]
  /** The calls that the consumers are asked to make. */
  readonly calls?: readonly ConsumerCall[]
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
  /** Without the conditions, which the plan of the run has. */
  readonly experiments: readonly LibraryExperiment[]
  /** It has failed again in `failed` of `runs` runs of these experiments. */
  readonly failed: number
  readonly runs: number
}

/** A longer recording would make a slow report. */
const EXPERIMENTS_PER_RUN = 20
/** A race may need several tries. */
const REPETITIONS = 3
const MAX_EMPTY_RUNS = 3

/** A busy machine can cause the other findings, so they count only if they come back. */
const isProvenBy = (run: LibraryRun, { anomaly }: Finding): boolean =>
  anomaly === 'no-progress' ? run.isStallProven : anomaly !== 'skipped-record'

export const roundText = (experiments: readonly LibraryExperiment[], conditions: Conditions | undefined): string =>
  [...(conditions === undefined ? [] : [{ conditions }]), ...experiments].map(libraryExperimentText).join('; ')

export class LibrarySubject implements Subject<LibraryExperiment> {
  readonly name = 'the client'
  readonly capabilities = []
  sweep: Sweep = { moments: [], planned: 0, tried: [], isComplete: false }
  /** The run that has no verdict, or else the last one. */
  lastRun: LibraryRun | undefined = undefined
  /** The first rule that the simulated cluster broke. */
  clusterBug: LibraryFailure | undefined = undefined
  /** The planned experiments with conditions, by their names in `sweep`. */
  readonly conditions = new Map<string, Conditions>()
  /** The calls that the consumers have reported in any run. */
  readonly calls = new Set<ConsumerCall>()
  private readonly options: LibraryOptions
  private readonly runOnce: typeof runLibrary
  private readonly tried: ExperimentResult[] = []
  private planned: number | undefined = undefined
  /** The number of the latest runs that have ended before their first experiment. */
  private emptyRuns = 0

  constructor(options: LibraryOptions, runOnce = runLibrary) {
    this.options = options
    this.runOnce = runOnce
  }

  async run(scheduler: Scheduler<LibraryExperiment>): Promise<void> {
    const named = this.options.conditions
    const [first] = scheduler.waiting
    const own = isOfConditions(first) ? first.conditions : undefined
    if (own !== undefined && scheduler.take() === undefined) return
    const conditions = this.planned === undefined ? undefined : (own ?? named)
    const next: LibraryRunOptions['next'] = (points, finished) => {
      this.planned ??= scheduler.plan(this.planAt(points)).length
      const fits = conditions === named && !isOfConditions(scheduler.waiting[0])
      return fits && finished < EXPERIMENTS_PER_RUN ? scheduler.take() : undefined
    }
    const run = await this.runOnce({ ...this.options, conditions, next })
    for (const call of run.calls) this.calls.add(call)
    const failures = failuresOf(run)
    const finding = failures.find(one => isProvenBy(run, one)) ?? failures[0]
    // Named conditions begin every run, but they are one experiment of the sweep.
    const finished = run.finished.filter(({ experiment }) => own !== undefined || !isOfConditions(experiment))
    const bug = clusterBugOf(run)
    this.clusterBug ??= bug && { run, finding: bug, experiments: [], failed: 0, runs: 0 }
    if (scheduler.unknownReason === undefined) this.lastRun = run
    const { verdict, ...why } = verdictOf(run)
    if (verdict === 'unknown') scheduler.unknown(why)
    const suspects = run.isSuspect ? finished.slice(-1) : finished
    const anomaly = finding && (await this.confirm(run, finding, suspects, conditions, scheduler))
    for (const one of finished) {
      const { experiment, isInjected, seconds } = one
      const isFailing = anomaly !== undefined && one === finished.at(-1)
      const isOpen = verdict === 'unknown' || (finding !== undefined && suspects.includes(one))
      this.tried.push({
        experiment: isAimed(experiment) ? experiment : [],
        name: libraryExperimentText(experiment),
        isInjected,
        seconds,
        ...(isFailing ? { verdict: 'invalid', anomaly } : { verdict: isOpen ? 'unknown' : 'valid' }),
      })
    }
    // A race at the start may spoil one run, but if the programs always fail there, no experiment can follow.
    this.emptyRuns = finished.length === 0 ? this.emptyRuns + 1 : 0
    // A baseline can look wrong for a moment, when a commit is confirmed before the lines of its records are read.
    if ((this.planned === undefined && verdict !== 'valid') || this.emptyRuns >= MAX_EMPTY_RUNS) scheduler.giveUp()
    // No fault can be tried under conditions that fail by themselves.
    if (named !== undefined && anomaly !== undefined && isOfConditions(finished.at(-1)?.experiment)) scheduler.giveUp()
  }

  finish(scheduler: Scheduler<LibraryExperiment>, ended: SubjectEnding): void {
    const { tried, planned = 0 } = this
    const { faults, only, conditions, calls = [] } = this.options
    const cutShort = cutShortBy(ended, scheduler)
    // The first fault of a pair often keeps the client from reaching the second, so pairs count only for a token.
    const counted =
      only === undefined
        ? tried.filter(({ experiment }) => experiment.length === 1)
        : tried.filter(({ name }) => !this.conditions.has(name!))
    const missed = counted.filter(({ isInjected }) => !isInjected).length
    if (missed > counted.length / 2)
      scheduler.unknown(coded('fault-not-fired', `${missed} of ${count(counted.length, 'fault')} did not fire`))
    const untried = scheduler.waiting.filter(isAimed).filter(one => one.length === 1)
    const isComplete = tried.length >= planned && this.planned !== undefined
    // A slow machine must not pass what a fast one fails.
    if (!isComplete && ended === 'time')
      scheduler.unknown(coded('ended-early', '--time ended before all required runs: raise it, or leave it out'))
    else if (!isComplete)
      scheduler.unknown(
        coded('client-protocol', 'the runs ended before their experiments, although their checks found nothing'),
      )
    if (conditions !== undefined && tried[0]?.isInjected !== true)
      scheduler.unknown(coded('condition-not-met', 'the named conditions did not come about'))
    const unmade = calls.filter(call => !this.calls.has(call))
    // A library may lack some calls, but a token needs each of its own.
    if (unmade.length > 0 && (only !== undefined || unmade.length === calls.length))
      scheduler.unknown(coded('client-protocol', `the run needs the call ${unmade[0]}, which no consumer has reported`))
    if (this.planned === this.conditions.size && faults.length > 0 && only === undefined)
      scheduler.unknown(coded('fault-not-fired', 'none of the chosen faults applies to the requests of these programs'))
    this.sweep = {
      moments: [],
      planned,
      tried: tried.map(asReported),
      isComplete,
      untried: untried.map(experimentText),
      ...(!isComplete && { cutShort }),
    }
  }

  describe(experiment: LibraryExperiment, { number, total }: CaseProgress): string {
    return `${number} of ${total}: ${libraryExperimentText(experiment)}`
  }

  private planAt(points: readonly LibraryPoint[]): readonly LibraryExperiment[] {
    const { conditions, swept = [], only = this.experimentsAt(points) } = this.options
    const all = conditions === undefined ? insertConditions(only, swept) : [{ conditions }, ...only]
    for (const one of all.filter(isOfConditions)) this.conditions.set(libraryExperimentText(one), one.conditions)
    return all
  }

  private experimentsAt(points: readonly LibraryPoint[]): readonly LibraryExperiment[] {
    const { faults, seed, random } = this.options
    // The catalogue takes the first point for the fetch.
    const sorted = points.toSorted((a, b) => Number(b.kind === 'fetch') - Number(a.kind === 'fetch'))
    const series = Array.from({ length: random }, (_, part) => part)
    const moves: LibraryExperiment[] = faults.includes('move-leader') ? [LEADER_MOVES] : []
    return [...moves, ...planSweep(sorted, { faults, seed }).experiments, ...series]
  }

  /** @returns the anomaly, if it counts as a failure */
  private async confirm(
    run: LibraryRun,
    finding: Finding,
    suspects: LibraryRun['finished'],
    conditions: Conditions | undefined,
    scheduler: Scheduler<unknown>,
  ) {
    const { options } = this
    const { anomaly } = finding
    const isCertain = isProvenBy(run, finding)
    if (!scheduler.isNew(anomaly) && isCertain) return anomaly
    const experiments = suspects.map(({ experiment }) => experiment).filter(one => !isOfConditions(one))
    let failure: LibraryFailure = { run, finding, experiments, failed: 0, runs: 0 }
    const faults = roundText(experiments, conditions) || 'the baseline'
    const tries = options.only !== undefined && isCertain ? 0 : suspects.length === 1 ? REPETITIONS : 1
    while (failure.failed === 0 && failure.runs < (anomaly === 'no-progress' ? 1 : tries)) {
      options.onExperiment(`${anomaly} was seen; again: ${faults}`)
      const repetition = this.runOnce({ ...options, conditions, next: (_, finished) => experiments[finished] })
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
      scheduler.unknown(coded('not-reproduced', `${seen}: ${finding.title}`))
      await options.onUnconfirmed(failure)
      return undefined
    }
    if (!scheduler.isNew(anomaly)) return anomaly
    scheduler.fail({ reason: anomaly })
    await options.onFailure(failure)
    return anomaly
  }
}
