/** Plans the runs with conditions for a simulated service, for real processes and for a client library. */
import { groupBy } from '../../base/group-by.ts'
import { type ConditionName, type Conditions, onlyConditions, type ServiceFacts } from '../../config/conditions.ts'
import type { Experiment } from '../sweep/experiment.ts'
import type { ExperimentFault } from '../sweep/fault-catalogue.ts'
import { planSweep, recordPointsFor } from '../sweep/plan-sweep.ts'
import { CATALOGUE, conditionNamed } from './catalogue.ts'
import { BEYOND_BATCH_LIMITS } from './catalogue/backlog.ts'
import {
  CHEAP,
  CROWDING,
  FOR_ORDER,
  isTooSlow,
  LATER_RUNS,
  NEED_METADATA,
  OUTAGES,
  PROBED_ALONE,
  SHARED_RUNS,
  SLOW,
} from './combinations.ts'
import type { ConditionBaseline, ConditionRuntime } from './condition.ts'
import { beyondLifetimes } from './lifetimes.ts'
import { limitOf, whyNotTried } from './named-conditions.ts'
import { slowBatchProbe } from './slow-batch-probe.ts'
import { hasLegalTombstones } from './broken-kinds.ts'
import { valueOfKind } from '../../config/feeding.ts'
import { isOfStart } from '../../config/injection-point.ts'

export interface Capabilities {
  /** Selects the conditions and values that the catalogue defines for this runtime. */
  readonly runtime: ConditionRuntime
  /** A run with conditions gets no other faults than these. */
  readonly faults: readonly ExperimentFault[]
  /** A slow service gets this share of the records of a condition, unless its definition states their number. */
  readonly inputShare?: number
  /** Explains why the runtime cannot apply a condition to this particular service or library. */
  whyNot?(name: ConditionName): string | undefined
}

export interface ConditionCase {
  readonly conditions: Conditions
  /** A simulated service runs one trial for each experiment. Real processes get all experiments in one run. */
  readonly experiments: readonly Experiment[]
  /** The conditions of the control run. Anomalies that they cause alone are reported by another probe. */
  readonly control?: Conditions
  /** A further probe has these conditions if the service passes this one, and writes its records in batches. */
  readonly ifBatching?: Conditions
}

export interface ConditionPlan {
  readonly notTried: { readonly [Name in ConditionName]?: string }
  /** Each condition that the subject must survive, at its bound. */
  readonly required: Conditions
  /** The runs for the input that the definition asks for. A simulated service gets that input in every trial. */
  readonly ofInput: readonly ConditionCase[]
  /** The runs within the stated bounds, which must pass. */
  readonly withinBounds: readonly ConditionCase[]
  /** Probes are runs beyond the stated bounds. A violation there is reported as a risk, not as a failure. */
  readonly probes: readonly ConditionCase[]
  /** Why a condition is not probed although it applies. */
  readonly unprobed?: { readonly [Name in ConditionName]?: string }
  /** A probe that may need an input variant, since only records with the same key have an order to keep. */
  readonly forOrder?: ConditionCase
  /** The conditions under which input variants run, to expose races and redeliveries. */
  readonly forVariant?: ConditionCase
  /** The largest backlog and latency that a probe combines with any fault. */
  readonly largestLoad?: Conditions
}

type Names = readonly ConditionName[]
type Cases = Omit<ConditionPlan, 'notTried' | 'required'>

interface Planning extends Capabilities, ConditionBaseline {
  /** The conditions that apply and that the service definition does not disable. */
  readonly possible: Names
  /** Returns the largest value that must be tolerated, or 0 if the condition is not required. */
  bound(name: ConditionName): number
  most(name: ConditionName, beside?: Conditions): number
}

/** With more conditions in one run, it would take too many runs to find the one that causes a violation. */
const MAX_TOGETHER = 5
/** A fault in the middle of a batch needs records before and after it, however slow the service is. */
const MIN_RECORDS = 4
/** After each of these faults, a service may lose or repeat the rest of its batch. */
const IN_BATCH: readonly ExperimentFault[] = ['kill', 'deploy', 'cut', 'pause']
/** This backlog fills the usual queues and batches of 100 records, although it is spread over two instances. */
const COMBINED_BACKLOG = 200
const SLOW_TO_NOTICE = 'a client may need five minutes to notice it; set it to true in `conditions`'

/** @param service undefined for a client library, which has no definition and must survive all its conditions */
export function planConditions(
  service: ServiceFacts | undefined,
  baseline: ConditionBaseline,
  capabilities: Capabilities,
): ConditionPlan {
  const { runtime, whyNot, inputShare = 1 } = capabilities
  const reasons = CATALOGUE.map(one => [one.name, whyNotTried(one, runtime, service) ?? whyNot?.(one.name)] as const)
  const possible = reasons.flatMap(([name, why]) => (why || service?.conditions.off.includes(name) ? [] : name))
  const most = (name: ConditionName, beside?: Conditions): number => {
    const { scale } = conditionNamed(name)
    const own = runtime === 'entry' ? scale?.mostFor?.(baseline, beside) : scale?.inRealTime?.[runtime]
    const usual = Math.min(limitOf(conditionNamed(name)), own ?? scale?.most ?? 1)
    return scale?.unit === 'records' ? Math.min(usual, Math.max(MIN_RECORDS, Math.ceil(usual * inputShare))) : usual
  }
  const bound = (name: ConditionName): number => {
    const value = service === undefined ? Infinity : (service.conditions.bounds[name] ?? 0)
    return value === Infinity ? most(name) : value
  }
  const required = withValues(possible.filter(bound), bound)
  const common = { notTried: Object.fromEntries(reasons.filter(([, why]) => why !== undefined)), required }
  // A library gets each condition alone, so that a failure needs no shrinking in real time.
  if (service === undefined) return { ...common, ofInput: [], withinBounds: eachAlone(required), probes: [] }
  const casesOf = runtime === 'entry' ? inVirtualTime : inRealTime
  return { ...common, ...casesOf(service, { ...baseline, ...capabilities, possible, bound, most }) }
}

function inVirtualTime(service: ServiceFacts, planning: Planning): Cases {
  const { restarts } = service
  const { points, faults, possible, bound, most } = planning
  // The first experiment of a fault comes when most of the work on a record is done.
  const first = (fault: ExperimentFault) =>
    faults.includes(fault) ? planSweep(points, { faults: [fault], seed: '' }).firstTier.slice(0, 1) : []
  const experiments = [[], ...(restarts ? first(faults.includes('kill') ? 'kill' : 'deploy') : [])]
  const probeOf = (conditions: Conditions): ConditionCase => {
    // Restarts are tested much more cheaply with the smaller backlog that is combined with `latency`.
    if ('backlog' in conditions && !('latency' in conditions))
      return { conditions, experiments: [[]], ifBatching: { backlog: BEYOND_BATCH_LIMITS } }
    // Only a deploy exposes a graceful shutdown that drops the rest of its batch.
    return { conditions, experiments: [...experiments, ...('fullBatches' in conditions ? first('deploy') : [])] }
  }
  // `ordered` only switches a check on, so it needs no run at its bound.
  const changing = except(possible, ['ordered'])
  const required = changing.filter(bound)
  const within = [among(required, SLOW), ...inGroups(except(required, [...SLOW, ...CHEAP])), among(required, CHEAP)]
  // A backlog within the bound still shows whether the service writes batches, and so needs a larger one.
  const open = changing.filter(name => (name === 'backlog' ? BEYOND_BATCH_LIMITS : most(name)) > bound(name))
  const sorts = groupBy(except(open, ['latency']), name =>
    PROBED_ALONE.includes(name) ? name : `${conditionNamed(name).kind} ${CHEAP.includes(name)}`,
  )
  const slow = possible.includes('latency') ? among(possible, SLOW) : []
  const whenSlow = (name: ConditionName): number => most(name, { latency: most('latency') })
  const control = withValues(among(possible, CROWDING), most)
  const calls = points.filter(one => one.name.startsWith('before') && one.protocol !== 'kafka' && !isOfStart(one))
  const probesOrder = possible.includes('ordered') && bound('ordered') === 0
  // Unlike a longer downtime, a longer pause hides nothing.
  const outlasting = beyondLifetimes(service, planning).filter(
    ([name, ms]) => possible.includes(name) && (name === 'downtime' || ms > Math.max(most(name), bound(name))),
  )
  const lasting = (isBeyond: boolean): readonly ConditionCase[] =>
    outlasting
      .filter(([name, ms]) => (isBeyond ? ms > bound(name) : ms < bound(name)))
      .flatMap(([name, ms]) => eachAlone({ [name]: ms }))
  return {
    ofInput: [],
    withinBounds: within
      .flatMap<ConditionCase>(names => (names.length > 0 ? { conditions: withValues(names, bound), experiments } : []))
      .concat(lasting(false)),
    probes: [
      ...(slow.some(name => whenSlow(name) > bound(name)) ? [withValues(slow, whenSlow)] : []),
      ...[...sorts.values()].flatMap(names => inGroups(names)).map(names => withValues(names, most)),
    ]
      .map(probeOf)
      .concat(lasting(true)),
    ...(probesOrder && { forOrder: { conditions: { ...control, ordered: 1 }, experiments, control } }),
    forVariant: { ...probeOf(control), control },
    // All calls of a record share the latency, because a long run of a service that polls is expensive.
    largestLoad: withValues(among(possible, SLOW), name =>
      name === 'backlog' ? Math.min(COMBINED_BACKLOG, most(name)) : most(name) / Math.max(1, calls.length),
    ),
  }
}

function inRealTime(service: ServiceFacts, planning: Planning): Cases {
  const { points, faults, whyNot, possible, bound, most } = planning
  const atFirstWrite = (fault: ExperimentFault): readonly Experiment[] => {
    const writes = faults.includes(fault) ? recordPointsFor(fault, points).filter(({ kind }) => kind === 'write') : []
    const point = writes.find(({ isUncertain }) => isUncertain !== true) ?? writes[0]
    return point === undefined ? [] : [[{ fault, point: point.name }]]
  }
  const caseOf = (own: Conditions, restart: readonly Experiment[]): ConditionCase => {
    const conditions = { ...own, ...onlyConditions(FOR_ORDER, name => 'ordered' in own && possible.includes(name)) }
    const inBatch = SHARED_RUNS[0]!.some(name => name in own) ? IN_BATCH.flatMap(atFirstWrite) : []
    if (inBatch.length > 0) return { conditions, experiments: inBatch }
    // Outages get no restart experiment: it would repeat the outage, and `startWithoutKafka` already tests a start.
    return { conditions, experiments: [[], ...(OUTAGES.some(name => name in own) ? [] : restart)] }
  }
  const sharedRuns = [...SHARED_RUNS, ...LATER_RUNS]
  const inRuns = (names: Names): readonly Names[] => [
    ...sharedRuns.flatMap(shared => inGroups(among(shared, names), Infinity)),
    ...inGroups(except(names, sharedRuns.flat())),
  ]
  const ofInput = onlyConditions(service.conditions.ofInput, name => whyNot?.(name) === undefined)
  const met = (name: ConditionName): number => Math.max(bound(name), ofInput[name] ?? 0)
  const open = possible.filter(name => most(name) > met(name))
  const canBeSlow = SLOW.every(name => possible.includes(name))
  const { latency = 0, leftOut } = canBeSlow ? slowBatchProbe(planning, most('backlog') / service.feeds.length) : {}
  const slow = { backlog: most('backlog'), latency: Math.max(latency, most('latency')) }
  const outlasts = latency > 0 && (slow.latency > bound('latency') || slow.backlog > bound('backlog'))
  const probed = except(open, [...NEED_METADATA, ...(outlasts ? SLOW : [])])
  // Conditions that no required run has tested come first.
  const rank = (names: Names): number => (LATER_RUNS.flat().includes(names[0]!) ? 2 : Number(names.every(met)))
  const others = inRuns(probed).toSorted((a, b) => rank(a) - rank(b))
  // A run for each kind of broken record would take too long, so only a legal tombstone gets one.
  const hasTombstones = probed.includes('brokenRecords') && hasLegalTombstones(service.input)
  return {
    ofInput: eachAlone(ofInput),
    withinBounds: inRuns(possible.filter(bound))
      .flatMap(names => (isTooSlow(withValues(names, bound)) ? inGroups(names, 1) : [names]))
      .map(names => caseOf(withValues(names, bound), atFirstWrite('deploy'))),
    probes: [
      ...(outlasts ? [slow] : []),
      ...(hasTombstones ? [{ brokenRecords: valueOfKind('tombstone') }] : []),
      ...others.map(names => withValues(names, most)),
    ].map(own => caseOf(own, [])),
    unprobed: {
      ...Object.fromEntries(among(open, NEED_METADATA).map(name => [name, SLOW_TO_NOTICE])),
      ...(leftOut !== undefined && { backlog: leftOut }),
    },
  }
}

const hides = (a: ConditionName, b: ConditionName) => conditionNamed(a).hides?.includes(b)

export const conflicts = (name: ConditionName, others: Names): boolean =>
  others.some(other => hides(name, other) || hides(other, name))

/** Puts each condition into the first group that has room for it, and nothing that conflicts with it. */
function inGroups(names: Names, room = MAX_TOGETHER): readonly Names[] {
  const groups: ConditionName[][] = []
  for (const name of names) {
    const group = groups.find(all => all.length < room && !conflicts(name, all))
    if (group === undefined) groups.push([name])
    else group.push(name)
  }
  return groups
}

const among = (names: Names, others: Names): Names => names.filter(name => others.includes(name))
const except = (names: Names, others: Names): Names => names.filter(name => !others.includes(name))

const withValues = (names: Names, valueOf: (name: ConditionName) => number): Conditions =>
  Object.fromEntries(names.map(name => [name, valueOf(name)]))

const eachAlone = (all: Conditions): readonly ConditionCase[] =>
  Object.entries(all).map(([name, value]) => ({ conditions: { [name]: value }, experiments: [[]] }))
