/**
 * Makes and caches the baseline and the reference runs of a simulated service. These are the runs without faults with
 * which the verdict compares a trial. Each is a separate simulation.
 */
import { lateTopicsOf } from '../definition/feeds/options.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { commitOrder, idsOf, repeatedOrder } from '../verdict/baseline/commit-order.ts'
import {
  longestDelayOf,
  type ReferencePace,
  type ReferenceRuns,
  type SerialInput,
  timingOf,
} from '../verdict/baseline/reference-runs.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import type { RunObservation } from '../verdict/observation/observation.ts'
import { observeRun } from '../verdict/observation/observe-run.ts'
import { CALLER_HOST } from '../hosting/requests/sent-requests.ts'
import { ofApi, type StepPoint, type SurveyedPoints } from '../../config/injection-point.ts'
import { type HideSecrets, PointSurvey } from '../../../workloads/injection/point-survey.ts'
import { endpointsOf, withEndpoint } from '../hosting/injection/call-names.ts'
import { loadOf } from '../hosting/workload/baseline-load.ts'
import { RunCoverage } from '../hosting/coverage/run-coverage.ts'
import { closedGuards } from '../hosting/coverage/closed-guards.ts'
import type { InputOperation } from '../../config/input.ts'
import { withAims } from '../hosting/injection/aimed-input.ts'
import { withFailureResponses } from '../definition/failure-responses.ts'
import { withFurtherErrors } from '../../plan/sweep/refusals.ts'
import { Sinks } from '../definition/sinks.ts'
import { hasOnlyOperations } from '../hosting/operations/definition.ts'
import { QUIET_US } from '../hosting/traffic/quiet-periods.ts'
import type { KnownTimers } from '../hosting/traffic/timer-wait.ts'
import { FIRST_ID } from '../side-effects.ts'
import type { CoverageRecord, ServiceRecord } from '../record/service-record.ts'
import type { ReadTopic } from '../record/traffic-record.ts'
import type { ServiceRuns, ServiceSettings } from './service-settings.ts'

/** The cache is limited by steps, because the runs that trials share are small, and must outlast many others. */
const MAX_RECENT_STEPS = 5_000
/** A run takes about as much memory as this many steps, even if it has none. */
const STEPS_PER_RUN = 15
const MIN_RECENT_RUNS = 16
const MIN_BASELINE_STEPS = 60
/** A campaign may try many variants to find those that the service accepts, and each changes just one thing. */
export const SHORT_BASELINE_STEPS = 30
const BASELINE_STEPS_PER_FEED = 10
/** The repeated baseline begins in another second, and lasts beyond the end of a window of one minute. */
const REPEATED = { fromUs: msToUs(7_300), lastsUs: msToUs(75_000) }
/** A write later than this after the delivery may be the work of a timer, which the last step must wait for. */
const PROMPT_US = msToUs(100)

/** A short reference run waits at least this long for late work. Beyond the maximum, it waits as any other run does. */
const IDLE_US = { min: msToUs(3_000), max: msToUs(20_000) }

const PATIENT: SerialInput = {
  steps: undefined,
  stepUs: msToUs(250),
  commitUs: msToUs(2_000),
  quietUs: msToUs(10),
  followsRows: false,
  skipsGeneratedKeys: false,
  endsAt: 0,
  stopsAtOnce: false,
}

export class SimulatedReferences {
  private readonly definition: ResolvedService
  /** These runs depend on the definition alone, so every worker and every replay gets the same ones. */
  private readonly shared: Partial<Record<'baseline' | 'repeated' | 'slower' | 'idle', RunObservation>> = {}
  /**
   * Caches recent serial runs, because experiments share their input, and the report of a failure repeats its trial.
   */
  private readonly recent = new Map<string, RunObservation>()
  private coverage: RunCoverage | undefined = undefined
  private survey: PointSurvey | undefined = undefined
  private hasIsolatedWrites = false
  /** Which calls in the user's code have written in the baseline. */
  callsInCode: CoverageRecord['calls'] | undefined = undefined

  /** The feeds that the service loads at its start. The first baseline shows them, and each later run fills them. */
  loadedFeeds: readonly string[] = []

  /** Undefined until the baseline has run. */
  timers: KnownTimers | undefined = undefined
  /** The topics that programs load and leave in the baseline. Undefined unless it has run before each trial. */
  leftTopics: readonly ReadTopic[] | undefined = undefined

  private readonly minSteps: number

  constructor(definition: ResolvedService, minSteps = MIN_BASELINE_STEPS) {
    this.minSteps = minSteps
    this.definition = definition
  }

  /** Returns the injection points that the baseline has shown, so they cost no extra run. */
  async injectionPoints(runs: ServiceRuns, hide: HideSecrets, folder: string): Promise<SurveyedPoints> {
    const baseline = await this.baseline(runs)
    const namerOf = (calls: readonly string[]) => {
      const endpoints = endpointsOf(calls)
      return (name: string) => withEndpoint(name, endpoints)
    }
    const bySteps = new Map<InputOperation, StepPoint[]>()
    const { points: surveyed, commitsByTimer } = this.survey!.result(hide, namerOf, bySteps)
    const withErrors = withFurtherErrors(surveyed, this.hasIsolatedWrites)
    const points = withFailureResponses(withErrors, this.definition, ({ name, scope }) => {
      // A surveyed point lacks its scope if the host is a secret.
      const origin = scope ?? [...bySteps.values()].flat().find(point => point.name === name)?.scope
      return baseline.outsideOrigins?.find(outside => outside === origin)
    })
    return {
      ...withAims(this.definition, this.definition.api ? ofApi(points) : points, bySteps),
      commitsByTimer,
      guards: closedGuards(this.coverage!, folder, hide),
      load: loadOf(baseline),
      tokenLifetimesMs: baseline.tokenLifetimesMs,
    }
  }

  of(trial: RunObservation, runs: ServiceRuns): ReferenceRuns {
    const { definition, shared, recent } = this
    const observed = async (run: Promise<ServiceRecord>) => observeRun(definition, await run)
    const serial = (input: 'baseline' | 'trial', changes: Partial<SerialInput>) => this.serial(runs, input, changes)
    const cached: typeof serial = async (input, changes) => {
      // JSON leaves out a setting that is undefined, which only the defaults tell from one that is not changed.
      const key = JSON.stringify([input === 'trial' && runs.inputKey(), { ...PATIENT, ...changes }])
      const run = recent.get(key) ?? (await serial(input, changes))
      recent.delete(key)
      recent.set(key, run)
      while (recent.size > MIN_RECENT_RUNS && sizeOf(recent) > MAX_RECENT_STEPS)
        recent.delete(recent.keys().next().value!)
      return run
    }
    const baseline = () => this.baseline(runs)
    return {
      baseline,
      plannedIds: runs.plannedOrder?.map(id => FIRST_ID + id),
      async repeatedBaseline() {
        const first = await baseline()
        const gapUs = Math.ceil(REPEATED.lastsUs / Math.max(1, first.intervals.length - 1))
        const steps = repeatedOrder(first, REPEATED.fromUs, gapUs)
        return (shared.repeated ??= await serial('baseline', { steps, skipsGeneratedKeys: true }))
      },
      async slowerBaseline() {
        const steps = repeatedOrder(await baseline(), 0, 0)
        return (shared.slower ??= await serial('baseline', { steps, move: 'latency' }))
      },
      async serial(order, pace, move) {
        if (order.length === 0 && pace === 'patient') return (shared.idle ??= await serial('baseline', { steps: [] }))
        const steps = pace === 'as-trial' ? order : order.map(step => ({ ...step, at: 0 }))
        const idleUs = pace === 'quick' && runs.hasShortReferences ? idleTimeOf(await baseline()) : undefined
        return cached('trial', { steps, move, idleUs, ...settingsOf(pace, await baseline(), trial) })
      },
      control: (whole, steps, endsAt) => cached(whole === shared.baseline ? 'baseline' : 'trial', { steps, endsAt }),
      longer: () => observed(runs.again({ waitsLong: true })),
      withoutFaults: () => observed(runs.withoutFaults()),
    }
  }

  /** Runs the trial's input serially twice, with different timing. No cache is used, since the caller wants traces. */
  async repeat({ steps, writes, endedAt }: RunObservation, runs: ServiceRuns): Promise<void> {
    const written = new Set(writes.flatMap(idsOf))
    const taken = steps.filter(({ id, record, isAcknowledged }) => record || isAcknowledged || written.has(id))
    const order = commitOrder(taken, writes)
    await this.serial(runs, 'trial', { steps: order.map(step => ({ ...step, at: 0 })) })
    await this.serial(runs, 'trial', { steps: order, skipsGeneratedKeys: true, endsAt: endedAt })
  }

  private get operations(): number {
    const { records, feeds } = this.definition
    return records?.[1] ?? Math.max(this.minSteps, BASELINE_STEPS_PER_FEED * feeds.length)
  }

  get knownBaseline(): RunObservation | undefined {
    return this.shared.baseline
  }

  async baseline(runs: ServiceRuns): Promise<RunObservation> {
    if (this.shared.baseline !== undefined) return this.shared.baseline
    const survey = new PointSurvey()
    const coverage = new RunCoverage(true)
    const record = await this.runSerially(runs, 'baseline', { followsRows: true }, { pointSurvey: survey, coverage })
    const run = observeRun(this.definition, record)
    const loaded = this.loadableFeeds.filter(name => run.leftTopics?.includes(name) && !this.loadedFeeds.includes(name))
    if (loaded.length > 0) {
      this.loadedFeeds = [...this.loadedFeeds, ...loaded]
      return this.baseline(runs)
    }
    this.timers = { sites: record.traffic?.timerSites ?? new Set(), haveWork: hasTimedWork(run, this.definition) }
    if (this.precedesTrials) this.leftTopics = record.traffic?.leftTopics ?? []
    this.survey = survey
    this.hasIsolatedWrites = record.hasIsolatedWrites
    this.coverage = coverage
    this.callsInCode = record.coverage.calls
    return (this.shared.baseline = run)
  }

  /** Makes the baseline if a trial depends on it: for the feeds to fill, and the timers and topics to wait for. */
  async prepareTrial(runs: ServiceRuns): Promise<void> {
    if (this.precedesTrials) await this.baseline(runs)
  }

  private get precedesTrials(): boolean {
    const { definition } = this
    const mayDependOnIt = definition.defaultCheck || definition.writes.length > 0
    return (mayDependOnIt && !hasOnlyOperations(definition)) || this.loadableFeeds.length > 0
  }

  private get loadableFeeds(): readonly string[] {
    const late = lateTopicsOf(this.definition)
    return this.definition.feeds.flatMap(({ name, checked }) => (checked === false && !late.includes(name) ? name : []))
  }

  /** A baseline with few steps, which only shows whether the service accepts its input. */
  briefBaseline(runs: ServiceRuns, steps: number): Promise<RunObservation> {
    return this.serial(runs, 'baseline', { followsRows: true }, { waitsLong: true }, steps)
  }

  private async serial(...given: Parameters<SimulatedReferences['runSerially']>): Promise<RunObservation> {
    return observeRun(this.definition, await this.runSerially(...given))
  }

  private runSerially(
    runs: ServiceRuns,
    input: 'baseline' | 'trial',
    changes: Partial<SerialInput>,
    more: ServiceSettings = {},
    operations = this.operations,
  ): Promise<ServiceRecord> {
    const given = { ...PATIENT, ...changes }
    const lastsUs = Math.max(given.endsAt, given.steps?.at(-1)?.at ?? 0)
    const variant = (input === 'trial' ? 2 : 0) + (given.skipsGeneratedKeys ? 1 : 0)

    const options = { operations, input, sender: CALLER_HOST, variant, lastsUs, move: given.move }
    return runs.serial(options, { serialInput: given, waitsForInput: true, ...more })
  }
}

const sizeOf = (runs: ReadonlyMap<string, RunObservation>): number =>
  [...runs.values()].reduce((sum, { steps }) => sum + STEPS_PER_RUN + steps.length, 0)

/** Whether a write that is checked or compared has come so late that a timer may have made it. */
function hasTimedWork(baseline: RunObservation, definition: ResolvedService): boolean {
  const sinks = new Sinks(definition)
  const all = [...baseline.writes, ...(baseline.unlisted?.writes ?? [])]
  return (
    longestDelayOf({ ...baseline, writes: all.filter(({ sink }) => sinks.of(sink).role !== 'bookkeeping') }) > QUIET_US
  )
}

/** The baseline has waited for a minute, and so has shown how late the work of the service can come. */
function idleTimeOf(baseline: RunObservation): Micros | undefined {
  const us = IDLE_US.min + 2 * longestDelayOf(baseline)
  return us < IDLE_US.max ? us : undefined
}

function settingsOf(pace: ReferencePace, baseline: RunObservation, trial: RunObservation): Partial<SerialInput> {
  const { stepUs, hasLateWork } = timingOf(baseline)
  switch (pace) {
    case 'patient':
      return {}
    case 'at-once':
      return { stepUs: undefined }
    case 'as-trial':
      return { followsRows: true, skipsGeneratedKeys: true, endsAt: trial.endedAt }
    case 'quick':
      return { stepUs, commitUs: PROMPT_US, stopsAtOnce: !hasLateWork && stepUs < PROMPT_US }
  }
}
