/**
 * A fault cannot wait for what happens inside a real server, such as a change of a coordinator's state. It gets another
 * trigger that fires at the same moment of a rehearsal: a time, or an event that can be seen from outside.
 */
import { VISIBLE_KINDS } from '../../backend/kafka/observe/server-observer.ts'
import type { Micros } from '../../base/time.ts'
import { without } from '../../base/without.ts'
import { type Fault, retarget } from '../../nemesis/fault.ts'
import { matches, type Trigger, type TriggerEvent } from '../../nemesis/trigger.ts'
import type { Plan } from '../../plan/plan.ts'
import { LANDMARKS, type Rehearsal, type TimedEvent } from './rehearse.ts'

/** These depend on the event that has set the fault off. */
const ROLES_OF_EVENT: readonly string[] = ['subject', 'other-end', 'exposed']

const occurrencesOf = (on: TriggerEvent, events: readonly TimedEvent[]): TimedEvent[] =>
  events.filter(({ event, node }) => event.kind === on.kind && matches(on, event, node))

/**
 * @param rehearsal one in which faults saw all events
 * @param prefersEvents the new triggers count from the last landmark, if there is one
 */
export function withVisibleTriggers(plan: Plan, rehearsal: Rehearsal, prefersEvents = false): Plan {
  const isServer = (node: string): boolean => plan.cluster.servers.some(({ host }) => host === node)
  const isHidden = (on: TriggerEvent): boolean =>
    on.kind === 'exposed' ||
    on.kind === 'point-reached' ||
    on.kind === 'new-mark' ||
    (!VISIBLE_KINDS.has(on.kind) && occurrencesOf(on, rehearsal.events).some(({ node }) => isServer(node)))
  const faults = plan.faults.map(fault => {
    const at = dueAt(fault, plan, rehearsal)
    if (at === undefined) return fault
    const visible = (): Fault =>
      (prefersEvents ? anchored(fault, 0, plan, rehearsal) : undefined) ?? retriggered(fault, { at }, rehearsal)
    const begun = 'on' in fault.when && isHidden(fault.when.on) ? visible() : fault
    return fault.until !== undefined && isHidden(fault.until.on) ? withFixedEnd(begun, at, rehearsal) : begun
  })
  return { ...plan, faults }
}

/** @returns the fault at the same moment, counted from the `back`-th landmark before it; undefined if there is none */
export function anchored(fault: Fault, back: number, plan: Plan, rehearsal: Rehearsal): Fault | undefined {
  const at = dueAt(fault, plan, rehearsal) ?? -1
  const before = rehearsal.events.filter(({ event, at: then }) => then <= at && LANDMARKS.includes(event.kind))
  const landmark = before.at(-1 - back)
  if (landmark === undefined) return undefined
  const { event, node } = landmark
  const isOfClient = plan.clients.some(({ host }) => host === node)
  const on: TriggerEvent = {
    kind: event.kind,
    ...('topic' in event && 'partition' in event && { topic: event.topic, partition: event.partition }),
    ...('asLeader' in event && { asLeader: event.asLeader }),
    ...(isOfClient && { host: node }),
  }
  const nth = occurrencesOf(on, before).indexOf(landmark) + 1
  return retriggered(fault, { on, nth, after: at - landmark.at }, rehearsal)
}

function retriggered(fault: Fault, when: Trigger, { result }: Rehearsal): Fault {
  const host = result.faults.find(({ id }) => id === fault.id)?.hosts[0]
  // A fault that followed another has also lost the host that the other one hit.
  const isLost = (role: string): boolean => ROLES_OF_EVENT.includes(role) || role === 'struck'
  const action = retarget(fault.action, to => (host !== undefined && 'role' in to && isLost(to.role) ? { host } : to))
  return { ...fault, when, action }
}

function withFixedEnd(fault: Fault, at: Micros, { events }: Rehearsal): Fault {
  const end = events.find(({ event }) => event.kind === 'fault' && event.id === fault.id && event.phase === 'stop')
  const { action } = fault
  const ended =
    end === undefined || !('durationUs' in action)
      ? fault
      : { ...fault, action: { ...action, durationUs: end.at - at } }
  return without(ended, ended === fault ? ['until'] : ['until', 'isHalved'])
}

/** When the fault came due, also if it did nothing then; undefined: never. */
function dueAt(fault: Fault, plan: Plan, rehearsal: Rehearsal): Micros | undefined {
  const { id, when } = fault
  const injected = rehearsal.result.faultPhase?.struck.find(([other]) => other === id)?.[1]
  if (injected !== undefined || 'at' in when) return injected ?? ('at' in when ? when.at : undefined)
  const earlier = plan.faults.find(other => other.id === when.since && other !== fault)
  const since = earlier === undefined ? 0 : dueAt(earlier, plan, rehearsal)
  if (since === undefined) return undefined
  const occurrence = occurrencesOf(when.on, rehearsal.events).filter(({ at }) => at >= since)[when.nth - 1]
  return occurrence && occurrence.at + when.after
}
