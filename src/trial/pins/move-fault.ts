/**
 * Moves one fault of a plan to the injection points that a run has shown: to other occurrences of its own event, and
 * to the steps of the program's work. The fault keeps its effect, and the faults that wait for it move with it.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { type Micros, US_PER_SECOND } from '../../base/time.ts'
import { withoutGenerated } from '../../config/injection-point.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import {
  actionOf,
  definitionOf,
  type Fault,
  type FaultAction,
  retarget,
  type Target,
  targetsOf,
} from '../../nemesis/fault.ts'
import type { Occurrence, TriggerEvent } from '../../nemesis/trigger.ts'
import type { Plan } from '../../plan/plan.ts'
import { killOf } from '../../plan/sweep/experiment-faults.ts'
import type { TrialResult } from '../trial-result.ts'
import { type SeenEvent, type InjectionPoints, onAnyHost, WORK_STEPS } from './injection-points.ts'
import { isService } from '../../config/workload-kind.ts'
import { asService, asUserWorkload } from '../../../workloads/kinds.ts'

export interface RunWithPoints {
  readonly plan: Plan
  readonly workload: Workload
  readonly result: TrialResult
  readonly points: InjectionPoints
}

/** For each event. A pin has only a few runs to spend. */
const MAX_POINTS = 8
/** The fault phase goes on for this long after a moved fault has ended. */
const MARGIN_US = US_PER_SECOND
/** Only the members of a group and transactional producers send these, and feeders are neither. */
const REQUESTS_OF_PROGRAMS: readonly (number | undefined)[] = [
  ApiKey.OffsetCommit,
  ApiKey.TxnOffsetCommit,
  ApiKey.EndTxn,
  ApiKey.JoinGroup,
  ApiKey.SyncGroup,
]
const EVENTS_OF_PROGRAMS: readonly TriggerEvent['kind'][] = [
  'client-committed',
  'client-rebalance',
  'client-transaction',
  'service-fetched',
  'service-requested',
  'service-responded',
]

/** One list of plans for each event, the fault's own event first. */
export function plansWithMoved(fault: Fault, run: RunWithPoints): Plan[][] {
  const own = 'at' in fault.when ? undefined : fault.when.on
  if (own?.kind === 'injection-point') return [atOwnEvent(fault, run), atOtherPoints(fault, own.name ?? '', run)]
  return [atOwnEvent(fault, run), ...WORK_STEPS.map(step => atStep(fault, step, run))]
}

/** A retry hides a bug from an error of a dependency, but not from a kill of the instance at the same operation. */
export function plansWithKill(fault: Fault, { plan, workload }: RunWithPoints): Plan[] {
  const kind = 'at' in fault.when ? undefined : fault.when.on.kind
  const role = kind === 'injection-point' ? 'subject' : kind === 'dependency-used' ? 'other-end' : undefined
  const isError = definitionOf(fault.action.kind).family === 'dependency'
  if (role === undefined || !isError || !isService(workload) || !workload.facts.restarts) return []
  const kill = { ...fault, action: killOf({ role, pick: 0 }) }
  return [{ ...plan, faults: plan.faults.map(other => (other === fault ? kill : other)) }]
}

/** The first occurrence of each injection point of a record, by its name. */
function recordPoints(fault: Fault, run: RunWithPoints): [string, SeenEvent][] {
  const firsts = new Map<string, SeenEvent>()
  for (const point of pointsFor(fault, { kind: 'injection-point' }, run)) {
    const [name] =
      point.event.kind === 'injection-point' && point.event.isOfRecord ? point.event.names.map(withoutGenerated) : []
    if (name !== undefined && !firsts.has(name)) firsts.set(name, point)
  }
  return [...firsts]
}

/** The first occurrence of each other injection point of a record, on the same side of its request. */
function atOtherPoints(fault: Fault, own: string, run: RunWithPoints): Plan[] {
  const [side = ''] = own.split(' ')
  return recordPoints(fault, run)
    .filter(([name]) => name.startsWith(side) && name !== own)
    .slice(0, MAX_POINTS)
    .map(([name, point]) =>
      withMoved(fault, fault.action, { on: { kind: 'injection-point', name }, nth: 1, point }, run),
    )
}

const pointOf = ({ when }: Fault): string | undefined =>
  'on' in when && when.on.kind === 'injection-point' ? when.on.name : undefined

/**
 * Moves faults to every injection point of a record, on both sides of its request. When a request is removed, the
 * point before it becomes the point after the preceding request. Faults that wait for the same point move together.
 * @returns one list of plans for each point that the faults wait for
 */
export function plansAtEveryPoint(faults: readonly Fault[], run: RunWithPoints): Plan[][] {
  return [...new Set(faults.flatMap(fault => pointOf(fault) ?? []))].map(own => {
    const together = faults.filter(fault => pointOf(fault) === own)
    return recordPoints(together[0]!, run).map(([name, point]) => {
      const to: NumberedPoint = { on: { kind: 'injection-point', name }, nth: 1, point }
      return together.reduce((plan, fault) => withMoved(fault, fault.action, to, { ...run, plan }), run.plan)
    })
  })
}

const predecessorOf = ({ when }: Fault, { faults }: Plan): Fault | undefined =>
  'at' in when ? undefined : faults.find(({ id }) => id === when.since)

/** The fault, and then the faults that it waits for. */
export function chainTo(fault: Fault, plan: Plan): Fault[] {
  const chain = new Set([fault])
  for (const one of chain) chain.add(predecessorOf(one, plan) ?? one)
  return [...chain]
}

const programOn = (host: string | undefined, workload: Workload): string | undefined =>
  host === undefined ? undefined : asUserWorkload(workload)?.userCode.hosts[host]?.program

function atOwnEvent(fault: Fault, run: RunWithPoints): Plan[] {
  const { when } = fault
  if ('at' in when) return []
  const { host } = when.on
  const program = programOn(host, run.workload)
  const hasFired = run.result.faults.some(({ id }) => id === fault.id)
  // Another instance may have the partitions now.
  const points =
    program === undefined
      ? pointsFor(fault, when.on, run)
      : pointsFor(fault, onAnyHost(when.on), run).filter(({ node }) => programOn(node, run.workload) === program)
  return numbered(points, when.on, host !== undefined)
    .filter(({ on, nth }) => !(hasFired && nth === when.nth && on.host === host))
    .sort((a, b) => Math.abs(a.nth - when.nth) - Math.abs(b.nth - when.nth))
    .slice(0, MAX_POINTS)
    .map(occurrence => {
      const action = retarget(fault.action, target =>
        'host' in target && target.host === host ? { host: occurrence.point.node } : target,
      )
      return withMoved(fault, action, occurrence, run)
    })
}

function atStep(fault: Fault, step: TriggerEvent, run: RunWithPoints): Plan[] {
  const own = 'at' in fault.when ? undefined : fault.when.on
  // An error of a dependency hits only the operation that it waits for. At another step it would fire without effect.
  if (definitionOf(fault.action.kind).family === 'dependency') return []
  const aim = (target: Target): Target | undefined => targetAt(step, target, own, run.workload)
  if (targetsOf(fault.action).some(target => aim(target) === undefined)) return []
  const action = retarget(fault.action, target => aim(target)!)
  const ownPoints = new Set(own && pointsFor(fault, onAnyHost(own), run))
  return numbered(pointsFor(fault, step, run), step, false)
    .filter(({ point }) => !ownPoints.has(point) && programOn(clientOf(point), run.workload) !== undefined)
    .slice(0, MAX_POINTS)
    .map(occurrence => withMoved(fault, action, occurrence, run))
}

const clientOf = ({ event, node }: SeenEvent): string =>
  event.kind === 'database-commit' || event.kind === 'dependency-used' ? event.client : node

/**
 * The roles `subject` and `other-end` depend on the event, so the same machine may need another role at `step`.
 * @param own the event that the fault has waited for; undefined for a time
 * @returns undefined if the target exists only at that event
 */
function targetAt(
  step: TriggerEvent,
  target: Target,
  own: TriggerEvent | undefined,
  workload: Workload,
): Target | undefined {
  const isReportedByDependency = step.kind === 'database-commit' || step.kind === 'dependency-used'
  const instance: Target = { role: isReportedByDependency ? 'other-end' : 'subject', pick: 0 }
  if ('host' in target) {
    const isAtWork = programOn(target.host, workload) !== undefined && (own === undefined || own.host === target.host)
    return isAtWork ? instance : target
  }
  if (target.role !== 'subject' && target.role !== 'other-end') return target
  if (own === undefined) return undefined
  if (own.kind === 'dependency-used') return target.role === 'other-end' ? instance : undefined
  if (own.kind === 'database-commit') {
    const isSqlite = own.phase === 'written' || own.phase === 'committed'
    if (target.role === 'other-end' || isSqlite) return instance
    if (step.phase === 'durable') return target
    const database = asService(workload)?.database
    return database === undefined ? undefined : { host: database }
  }
  const isOfProgram =
    EVENTS_OF_PROGRAMS.includes(own.kind) ||
    REQUESTS_OF_PROGRAMS.includes(own.apiKey) ||
    programOn(own.host, workload) !== undefined
  if (!isOfProgram) return undefined
  if (target.role === 'subject') return instance
  return step.kind === 'request-sent' ? target : { role: 'any-broker', pick: target.pick }
}

/** The occurrences of an event that the fault would count. */
function pointsFor(fault: Fault, on: TriggerEvent, run: RunWithPoints): SeenEvent[] {
  const from = chainTo(fault, run.plan)
    .slice(1)
    .reduceRight((time, earlier) => dueAt(earlier, time, run), run.result.faultPhase?.beganAt ?? Infinity)
  return counted(fault, run.points.of(on, from), run)
}

function counted({ when }: Fault, points: SeenEvent[], { result }: RunWithPoints): SeenEvent[] {
  if ('at' in when || when.onStruck !== true) return points
  const struck = result.faults.find(({ id }) => id === when.since)?.hosts[0]
  return points.filter(({ node }) => node === struck)
}

/** The virtual time at which a fault came due that has waited since `from`; Infinity if it never did. */
function dueAt(fault: Fault, from: Micros, run: RunWithPoints): Micros {
  const { beganAt = Infinity, struck = [] } = run.result.faultPhase ?? {}
  const fired = struck.find(([id]) => id === fault.id)
  if (fired !== undefined) return beganAt + fired[1]
  const { when } = fault
  if ('at' in when) return beganAt + when.at
  const time = counted(fault, run.points.of(when.on, from), run)[when.nth - 1]?.time ?? Infinity
  const limit = from + (when.within ?? Infinity)
  return time <= limit ? time + when.after : limit
}

interface NumberedPoint extends Pick<Occurrence, 'on' | 'nth'> {
  readonly point: SeenEvent
}

function numbered(points: readonly SeenEvent[], event: TriggerEvent, isByHost: boolean): NumberedPoint[] {
  const counts = new Map<string | undefined, number>()
  return points.map(point => {
    const on = isByHost ? { ...event, host: point.node } : event
    const nth = (counts.get(on.host) ?? 0) + 1
    counts.set(on.host, nth)
    return { on, nth, point }
  })
}

/** The fault phase grows if necessary, because the program may now begin its work later. */
function withMoved(fault: Fault, action: FaultAction, to: NumberedPoint, { plan, result }: RunWithPoints): Plan {
  const { within: _within, ...kept }: Partial<Occurrence> = 'at' in fault.when ? {} : fault.when
  const moved: Fault = { ...fault, action, when: { after: 0, ...kept, on: to.on, nth: to.nth } }
  const { endsWhenIdle: _endsWhenIdle, ...timing } = plan.timing
  const endsAt = plan.faults
    .filter(other => chainTo(other, plan).includes(fault))
    .reduce((time, other) => time + lengthOf(other, timing.chaosUs), to.point.time - result.faultPhase!.beganAt)
  return {
    ...plan,
    faults: plan.faults.map(other => (other === fault ? moved : other)),
    timing: { ...timing, chaosUs: Math.max(timing.chaosUs, Math.ceil(endsAt) + MARGIN_US) },
  }
}

/** The wait of a fault and its duration. It has never lasted longer than the fault phase. */
function lengthOf(fault: Fault, chaosUs: Micros): Micros {
  const { when } = fault
  const action = actionOf(fault)
  const waitUs = 'at' in when ? 0 : when.after + (when.within ?? 0)
  return Math.min(chaosUs, waitUs + ('durationUs' in action ? action.durationUs : 0))
}
