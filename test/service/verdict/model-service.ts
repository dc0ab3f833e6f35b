/**
 * Provides a model runtime for tests of the verdict, beside the simulator and real processes. A service is a function
 * that handles one record, and a trial is a list of deliveries. The model makes the same observations as the real
 * runtimes, including the baseline and the reference runs, but takes microseconds instead of seconds.
 */
import { withEntityKeys } from '../../../src/service/verdict/observation/entity-keys.ts'
import type { StateCheck } from '../../../workloads/contract.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { repeatedOrder } from '../../../src/service/verdict/baseline/commit-order.ts'
import type { ReferenceRuns, ReferenceStep } from '../../../src/service/verdict/baseline/reference-runs.ts'
import type { ServiceDefinition } from '../../../src/service/definition/definition.ts'
import { resolveService } from '../../../src/service/definition/resolve-service.ts'
import type { ObservedStep, RunObservation } from '../../../src/service/verdict/observation/observation.ts'
import { intermediateTopics } from '../../../src/service/verdict/observation/observe-run.ts'
import { FIRST_ID } from '../../../src/service/side-effects.ts'
import { compareRun, comparisonWithoutReferences } from '../../../src/service/verdict/compare-run.ts'
import type { ServiceComparison } from '../../../src/service/verdict/comparison.ts'
import { defaultVerdict } from '../../../src/service/verdict/default-verdict.ts'
import { checkedRunOf } from '../../../src/service/verdict/ids/id-findings.ts'
import { selectionOf } from '../../../src/service/definition/feeds/filtered.ts'
import { EPOCH_MS, usToMs } from '../../../src/base/time.ts'
import type { StepOrigin } from '../../../src/service/definition/feeds/seeds.ts'
import type { StepInterval } from '../../../src/service/record/service-record.ts'
import { RowHistory } from '../../../src/service/hosting/row-history.ts'
import { World } from './model-world.ts'

/**
 * Delivers the record `n`, which lies in partition `n % 2`. A fault is a word that the handler reacts to. The runtime
 * knows three: `drop` skips the handler, `restart` starts a new process, and `batch` marks input sent at once.
 */
export type Delivery = number | readonly [n: number, fault: string]

interface Delivered {
  /** Absent in control runs. */
  readonly offset?: number
  /** Only set in a reference run that has the timestamps of the trial. */
  readonly timestamp?: number | undefined
  readonly n: number
  readonly id: number
  readonly fault: string | undefined
}

export type Handler = (record: Delivered, world: World) => void

const SECOND = 1_000_000
const BASELINE_RECORDS = 12
export const idOf = (n: number): number => FIRST_ID + n
export const upTo = (count: number): number[] => Array.from({ length: count }, (_, n) => n)

/** Describes a model service: a definition, the code that it runs, and changes to what the runtime observes. */
export interface Model extends Partial<ServiceDefinition> {
  readonly handle: Handler
  readonly isFaultFree?: boolean
  /** Runs at each start. The fault `restart` is one. */
  readonly start?: (world: World) => void
  /** Runs after the offset of each delivery is committed, and before the next delivery. It gets their number. */
  readonly timer?: (world: World, count: number) => void
  /** The feed or route of each step. By default the feeds take turns. */
  readonly source?: (n: number) => string
  /** Runs after the wait for late work. */
  readonly end?: (world: World, hasWaitedLong: boolean) => void
  /** The value of each record. */
  readonly value?: string | ((n: number) => string)
  readonly hasRequests?: boolean | ((n: number) => boolean)
  /** The key of the entity to which a request belongs. */
  readonly keyOf?: (n: number) => string
  /** The offset of each record in the trial. */
  readonly offsetOf?: (n: number) => number
  /** The fault that marks each record of the baseline with slower calls. */
  readonly whenSlower?: string
  /** The request that gets a 422 in every run. */
  readonly invalid?: number
  /** The topics that the service reads. */
  readonly reads?: readonly string[]
  readonly stateCheck?: StateCheck
  /** The tables whose column `key` the database would number if the service left it out. */
  readonly numbered?: readonly string[]
  /** Changes the observation of the baseline. */
  readonly baseline?: Partial<RunObservation>
  /** Changes the observation of the trial. */
  readonly trial?: Partial<RunObservation>
  /** Applies to the steps of all runs, as an input variant does. */
  readonly origin?: (n: number) => StepOrigin | false
  readonly step?: (n: number) => Partial<ObservedStep> | false
  /** Changes the observation of each reference run of the trial's input. */
  readonly reference?: Partial<RunObservation>
  /** Gets the duration of each run without records. Only with this do such runs have a duration. */
  readonly onIdle?: (durationUs: number) => void
}

interface Timed extends Delivered {
  readonly at: number
}

/** Runs the service on these deliveries. `seed` selects the random numbers. */
function observe(model: Model, all: readonly Timed[], seed: number, hasWaitedLong = true): RunObservation {
  const world = new World(seed, model.numbered)
  model.start?.(world)
  const rowHistory = new RowHistory(world.rows)
  const commits = new Map<number, { committedAt: number }>()
  const intervals = all.map((record, count): StepInterval => {
    const from = (world.now = Math.max(world.now + 100, record.at))
    if (record.fault === 'restart') world.process++
    if (record.fault === 'restart') model.start?.(world)
    if (record.fault !== 'drop') model.handle(record, world)
    world.transaction = undefined
    if (model.timer) commits.set(record.n, { committedAt: world.now })
    model.timer?.(world, count)
    rowHistory.update(world.rows, record.id)
    return { id: record.id, from, until: world.now }
  })
  world.now += 100
  model.end?.(world, hasWaitedLong)
  rowHistory.update(world.rows, undefined)
  const state = [...world.rows, ...world.sent]
  const { writes, errors, now: endedAt } = world
  return withEntityKeys({
    steps: [...new Map(all.map(({ n, offset }) => [n, offset]))].map(([n, offset]) => ({
      ...stepOf(model, n, intervals, offset),
      ...commits.get(n),
    })),
    intervals,
    rowHistory,
    effects: state,
    state,
    writes,
    errors,
    endedAt,
    clocks: [{ from: EPOCH_MS, until: EPOCH_MS + usToMs(endedAt) }],
    groups: ['app'],
    intermediate: new Set(
      intermediateTopics(resolveService({ name: 'model', feeds: [], ...model }), new Set(model.reads)).map(
        name => `topic ${name}`,
      ),
    ),
    undeclared: [],
    gotInput: true,
    isStuck: false,
    wasShort: !hasWaitedLong,
    lastOutput: '',
    loggedErrors: world.loggedErrors,
    notes: [],
  })
}

/** Repeats a run with only these steps. The timer still fires at the times of the steps that are left out. */
function controlRun(model: Model, { intervals, endedAt }: RunObservation, steps: readonly ReferenceStep[]) {
  const isSent = ({ id }: { readonly id: number }): boolean => steps.some(step => step.id === id)
  const all = intervals.map(({ id, from }) => ({
    id,
    n: id - FIRST_ID,
    at: from,
    fault: isSent({ id }) ? undefined : 'drop',
  }))
  const end = (world: World) => model.end?.(Object.assign(world, { now: Math.max(world.now, endedAt) }), true)
  const run = observe({ ...model, end }, all, 2)
  return { ...run, steps: run.steps.filter(isSent), intervals: run.intervals.filter(isSent) }
}

export const requestOf = (n: number, status: number | undefined, key?: string): Partial<ObservedStep> => ({
  isAcknowledged: status === 200,
  request: {
    id: idOf(n),
    route: 'POST /',
    ...(key !== undefined && { key }),
    method: 'POST',
    path: '/',
    headers: {},
    body: '',
    host: 'client-3',
    response: status === undefined ? undefined : { status, headers: {}, body: '' },
  },
})

function stepOf(
  { feeds = [], hasRequests, invalid, keyOf, origin, source: sourceOf, value: given = '' }: Model,
  n: number,
  intervals: readonly StepInterval[],
  offset = n >> 1,
): ObservedStep {
  const source = sourceOf?.(n) ?? feeds[n % feeds.length]?.name ?? 'orders'
  const feed = feeds.find(({ name }) => name === source)
  const { checked = true, times = {} } = feed ?? {}
  const value = typeof given === 'string' ? given : given(n)
  const step: ObservedStep = {
    ...origin?.(n),
    id: idOf(n),
    source,
    times,
    isAcknowledged: true,
    checks: checked ? 'all' : 'repeats',
    ...((typeof hasRequests === 'function' ? hasRequests(n) : hasRequests)
      ? requestOf(n, n === invalid ? 422 : 200, keyOf?.(n))
      : { record: { topic: source, partition: n % 2, offset, value } }),
    deliveries: intervals.flatMap(({ id, from }) => (id === idOf(n) ? from : [])),
  }
  return { ...step, ...selectionOf(feed, step) }
}

/**
 * Runs the deliveries, one each second, and returns the trial with its reference runs. `paces` logs which of those are made.
 */
export function runModel(model: Model, deliveries: readonly Delivery[]) {
  const definition = resolveService({
    name: 'model',
    feeds: [{ name: 'orders' }],
    ...model,
  })
  const timed = deliveries.map((delivery, at): Timed => {
    const [n, fault] = typeof delivery === 'number' ? [delivery] : delivery
    return { n, id: idOf(n), offset: model.offsetOf?.(n) ?? n >> 1, fault, at: (at + 1) * SECOND }
  })
  const trialOf = (hasWaitedLong: boolean): RunObservation => {
    const run = observe(model, timed, 4, hasWaitedLong)
    const steps = run.steps.map(step => ({ ...step, ...model.step?.(step.id - FIRST_ID) }))
    return { ...run, steps, intervals: [], rowHistory: undefined, ...model.trial }
  }
  const serial = (steps: readonly ReferenceStep[], seed: number, fault?: string, start = 0) =>
    observe(
      model,
      steps.map(({ id, at, timestamp }, index) => {
        const ofPartition = steps.slice(0, index + 1).filter(step => step.id % 2 === id % 2)
        const offset = ofPartition.reduce((last, { gap = 0 }) => last + gap + 1, start - 1)
        return { id, n: id - FIRST_ID, offset, timestamp, fault, at: (seed % 2) * at }
      }),
      seed,
    )
  const baselineSteps = upTo(BASELINE_RECORDS).map(n => ({ id: idOf(n), partition: n % 2, at: 0 }))
  const baseline = { ...serial(baselineSteps, 0), ...model.baseline }
  const paces: string[] = []
  let repeated: RunObservation | undefined
  const runs: ReferenceRuns = {
    baseline: async () => baseline,
    repeatedBaseline: async () => (repeated ??= serial(repeatedOrder(baseline, 0, SECOND / 4), 1)),
    slowerBaseline: async () => serial(baselineSteps, 0, model.whenSlower),
    async serial(steps, pace, move) {
      paces.push(pace)
      return {
        ...serial(steps, pace === 'as-trial' ? 3 : 2, pace === 'at-once' ? 'batch' : undefined, move && 100),
        ...model.reference,
      }
    },
    async control(whole, steps, endsAt) {
      paces.push(whole === baseline ? 'control of the baseline' : 'control')
      return endsAt === 0 ? serial(steps, 2) : controlRun(model, whole, steps)
    },
    ...(model.onIdle && {
      async idle(durationUs: number) {
        model.onIdle!(durationUs)
        const end = (world: World) => model.end?.(Object.assign(world, { now: durationUs }), true)
        return observe({ ...model, end }, [], 2)
      },
    }),
    ...(model.trial?.realTime === undefined && { longer: async () => trialOf(true) }),
  }
  return { definition, trial: trialOf(false), runs, paces }
}

/** Runs the deliveries, and applies the default check to them. */
export async function verdictOf(model: Model, deliveries: readonly Delivery[]) {
  const { definition, trial, runs, paces } = runModel(model, deliveries)
  // A recording stores the comparison.
  const comparison = JSON.parse(
    JSON.stringify(
      (await compareRun(definition, trial, runs, model.stateCheck)) ?? comparisonWithoutReferences(definition, trial),
    ),
  ) as ServiceComparison
  const verdict = defaultVerdict(checkedRunOf(definition, trial, comparison, model.isFaultFree))
  const findings = verdict.findings.filter(({ anomaly }) => !definition.allowed?.includes(anomaly))
  const outcome = verdict.whyNothingChecked
    ? 'unknown'
    : (findings[0]?.anomaly ?? (verdict.whyPartlyChecked ? 'unknown' : 'valid'))
  const compared = { definition, run: trial, comparison, longer: runs.longer }
  return { ...verdict, ...comparison, findings, outcome, evidence: findings[0]?.evidence, paces, compared }
}

/** Returns `valid`, `unknown`, or the anomaly of the first finding. */
export const outcomeOf = async (...trial: Parameters<typeof verdictOf>) => (await verdictOf(...trial)).outcome

/**
 * Returns the most severe thing that the user is told: an exceeded limit, another failure or `unknown`, the limit of a
 * risk, a warning, or nothing.
 */
export async function worstReportOf(trial: Parameters<typeof verdictOf>): Promise<string> {
  const { outcome, risks, warnings, counts, findings } = await verdictOf(...trial)
  if (outcome === 'limit-exceeded') return `exceeds ${serviceEvidence(findings[0]!).limit}`
  if (outcome !== 'valid') return outcome
  return risks[0]?.limit ?? (warnings.length > 0 ? 'warning' : counts.unfed ? 'not checked' : 'nothing')
}

/** Returns a step that has one side effect in each of these sinks. */
export const stepIn = (sinks: readonly string[], source = 'orders', kind?: string) => ({
  source,
  kind,
  times: {},
  results: new Map(sinks.map(sink => [sink, [{ sink, text: '' }]])),
})

/** Returns a delivered record in the partition `in-0`. */
export const recordAt = (offset: number): ObservedStep => ({
  id: idOf(offset),
  source: 'in',
  record: { topic: 'in', partition: 0, offset, value: '' },
  isAcknowledged: true,
  checks: 'all',
  times: {},
  deliveries: [0],
})
