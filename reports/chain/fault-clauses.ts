/** Finds the faults that have touched a chain, and the ends of its processes. */
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { FaultSpan } from '../trace/timeline/timeline.ts'
import { howEnded, isEndOfTrial, type ServiceRun } from '../story/service-run.ts'
import { observedEvents, processOf } from '../story/observed-events.ts'
import type { EffectChain } from './chain.ts'
import { type Clause, clauseAt } from './clause.ts'
import { isAcknowledged, isLate, isRequest } from './effects.ts'

const MAX_FAULTS = 3

/**
 * A fault has touched the chain if it hit a process between two of its steps, or if it hit that process or a server
 * while a request or an operation went wrong.
 */
export function faultClauses(
  clauses: readonly Clause[],
  { links, shown }: EffectChain,
  { timeline }: ServiceRun,
): Clause[] {
  const { events } = timeline
  const timeAt = (index: number | undefined, otherwise: number): number => events[index ?? -1]?.time ?? otherwise
  const troubles = [
    ...links.flatMap(({ effect }) =>
      isRequest(effect) && (!isAcknowledged(effect) || isLate(effect, timeline))
        ? { ...effect.event, until: timeAt(effect.ended, timeAt(effect.settled, effect.event.time)) }
        : [],
    ),
    ...shown.flatMap(({ origin: { operation } }) =>
      operation?.completed?.type === 'info' ? { ...operation.begin.event, until: operation.end!.event.time } : [],
    ),
  ]
  const storyEvents = clauses.flatMap(({ step }) => events[step.event ?? -1] ?? [])
  const touches = ({ hosts, involved = [], from, to }: FaultSpan): boolean => {
    const clients = [...hosts, ...involved].filter(host => host.startsWith('client'))
    const own = storyEvents.filter(({ host }) => hosts.includes(host) && clients.includes(host))
    return (
      (own.some(({ time }) => time <= from) && own.some(({ time }) => time >= from)) ||
      troubles.some(
        ({ host, time, until }) =>
          (clients.length === 0 || clients.includes(host)) && from <= until && (to ?? Infinity) >= time,
      )
    )
  }
  return timeline.faults
    .filter(fault => fault.isHold !== true && fault.hosts.length > 0 && touches(fault))
    .slice(-MAX_FAULTS)
    .flatMap(({ id, from }) => {
      const index = events.findIndex(event => faultBegunIn(event) === id && event.time === from)
      return index < 0
        ? []
        : clauseAt({ code: 'event' }, `Fault: ${events[index]!.text}.`, { index, event: events[index]! })
    })
}

/** Shows the end of each process that has acted in the story, if the story goes on after it. */
export function endClauses(clauses: readonly Clause[], run: ServiceRun): Clause[] {
  const { timeline, trace, nameOf } = run
  const observations = clauses
    .flatMap(({ step }) => timeline.events[step.event ?? -1] ?? [])
    .map(event => ({ event, incarnation: event.incarnation }))
  const processes = new Set(observations.map(processOf))
  const last = Math.max(...clauses.map(({ at }) => at))
  return observedEvents('process-stopped', 'stopped', timeline, trace).flatMap(stop => {
    const { host, time } = stop.event
    if (!host.startsWith('client') || !processes.has(processOf(stop))) return []
    if (stop.index > last || isEndOfTrial(stop.index, run) || clauses.some(({ at }) => at === stop.index)) return []
    const index = timeline.events.findIndex(one => one.kind === 'fault' && one.host === host && one.time === time)
    const fault = timeline.events[index]
    return fault?.code === 'fault'
      ? clauseAt({ code: 'event' }, `Fault: ${fault.text}.`, { index, event: fault })
      : clauseAt({ code: 'process-ended' }, `${nameOf(host)} ${howEnded(stop.event, trace)}.`, stop)
  })
}
