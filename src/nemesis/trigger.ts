/**
 * Triggers: when a fault fires. Either at a time, or some time after the n-th occurrence of an event that a node
 * reports (an observation, src/simulator/api/observation.ts).
 */
import * as z from 'zod/mini'
import { count, eitherObject, text, wholeWithin } from '../base/schema.ts'
import type { Micros } from '../base/time.ts'
import { basePointName, fitsPoint } from '../config/injection-point.ts'
import type { Observation, ObservationKind, ObservationOf, RaftRole } from '../simulator/api/observation.ts'

/** The events that are no observations. */
export const DERIVED_EVENTS = ['exposed', 'point-reached', 'new-mark'] as const

/**
 * An event that a fault waits for. Every field but `kind` narrows it: an observation without the field does not match.
 * For `request-sent` only the API keys and `host` count, and for `exposed` only `kind`.
 */
export interface TriggerEvent {
  /**
   * `exposed`: a replica that may be elected, or join the ISR, lacks committed records (exposure.ts). `point-reached`:
   * a thread gets to the pause point `point`. `new-mark`: a coverage mark is reached for the first time in the fault
   * phase, so that rare marks count as much as frequent ones. All others are observations.
   */
  readonly kind: ObservationKind | (typeof DERIVED_EVENTS)[number]
  /** Only what this host reports: of `request-sent`, the sender. */
  readonly host?: string
  /** Only for request-sent. */
  readonly apiKey?: number
  /** With `apiKey`: requests of this API count, too. */
  readonly orApiKey?: number
  readonly topic?: string
  readonly partition?: number
  /** True: only what a leader reports; false: only what a follower reports. */
  readonly asLeader?: boolean
  /**
   * For mark the name of the coverage mark, for dependency-used that of the operation, or that of the injection point.
   */
  readonly name?: string
  /** Only for injection-point: other points that the `*` in `name` would also stand for. */
  readonly except?: readonly string[]
  /** Only for injection-point: all such messages for this record or entity count, and no others. */
  readonly input?: number
  /** Only for raft-role and zk-role: the new role. */
  readonly role?: RaftRole | ObservationOf<'zk-role'>['role']
  /** Only for client-transaction and database-commit. */
  readonly phase?: string
  /** Only for transaction-state and zk-session-state: the new state. */
  readonly state?: string
  /** Only for client-rebalance and isr-proposed. */
  readonly change?: string
  /** Only for thread-stalled and point-reached: the pause point. */
  readonly point?: string
  /** Only for events of znodes: a part of the path, such as `/brokers/ids/` or `/state`. */
  readonly path?: string
  /** Only for zk-proposed: what happens to the znode with that `path`: create, setData or delete. */
  readonly operation?: string
  /** Only for zk-sync and zk-new-leader-acked: DIFF, TRUNC or SNAP. */
  readonly mode?: string
}

export interface Occurrence {
  readonly on: TriggerEvent
  readonly nth: number
  /** How long after that occurrence. */
  readonly after: Micros
  /** Id of an earlier fault: occurrences count from the time at which that fault fires, or would fire. */
  readonly since?: number
  /** With `since`: only events count on the host that the earlier fault has hit. */
  readonly onStruck?: boolean
  /** Events count only while a fault lasts, and not on its host. That fault is `since`, or the one that this ends. */
  readonly onOthers?: boolean
  /** The longest wait, from the moment at which counting begins. After that the fault fires without the event. */
  readonly within?: Micros
}

/** Times count from the beginning of the fault phase. */
export type Trigger = { readonly at: Micros } | Occurrence

const timeSchema = z.object({ at: count })
export const occurrenceSchema = z.object({
  on: z.object({
    kind: text,
    host: z.optional(text),
    topic: z.optional(text),
    partition: z.optional(count),
    apiKey: z.optional(count),
    orApiKey: z.optional(count),
    asLeader: z.optional(z.boolean()),
    name: z.optional(text),
    input: z.optional(count),
    except: z.optional(z.array(text)),
    role: z.optional(text),
    phase: z.optional(text),
    state: z.optional(text),
    change: z.optional(text),
    point: z.optional(text),
    path: z.optional(text),
    operation: z.optional(text),
    mode: z.optional(text),
  }),
  nth: wholeWithin(1),
  after: count,
  since: z.optional(count),
  onStruck: z.optional(z.boolean()),
  onOthers: z.optional(z.boolean()),
  within: z.optional(count),
})

export const triggerSchema = eitherObject<Trigger>(
  when => 'on' in when && !('at' in when),
  occurrenceSchema,
  timeSchema,
)

function matchesInZooKeeper({ mode, operation, path: part }: TriggerEvent, event: Observation): boolean {
  if (mode !== undefined && (!('mode' in event) || event.mode !== mode)) return false
  if (part === undefined && operation === undefined) return true
  const fits = (path: string): boolean => path.includes(part ?? '')
  if (event.kind === 'zk-proposed') return event.changes.some(({ op, path }) => op === (operation ?? op) && fits(path))
  if (event.kind === 'zk-committed') return event.paths.some(fits)
  return (event.kind === 'zk-watch-fired' || event.kind === 'zk-write-repeated') && fits(event.path)
}

/** Is this observation of `node` the event that the trigger waits for? The caller has already compared `kind`. */
export function matches(on: TriggerEvent, event: Observation, node: string): boolean {
  if (on.host !== undefined && on.host !== node) return false
  if (event.kind === 'request-sent')
    return on.apiKey === undefined || on.apiKey === event.apiKey || on.orApiKey === event.apiKey
  if (event.kind === 'mark' && on.name !== undefined) return on.name === event.name
  if (event.kind === 'dependency-used' && on.name !== undefined) return event.operations.some(one => one === on.name)
  if (event.kind === 'injection-point' && on.name !== undefined) {
    if (on.input !== undefined && event.inputs?.includes(on.input) !== true) return false
    const compared = (name: string): string => (on.input === undefined ? name : basePointName(name))
    const fits = (pattern: string): boolean => event.names.some(name => fitsPoint(compared(name), compared(pattern)))
    return fits(on.name) && on.except?.some(fits) !== true
  }
  if (on.asLeader !== undefined && (!('asLeader' in event) || event.asLeader !== on.asLeader)) return false
  if (on.role !== undefined && (!('role' in event) || event.role !== on.role)) return false
  if (on.phase !== undefined && (!('phase' in event) || event.phase !== on.phase)) return false
  if (on.state !== undefined && (!('state' in event) || event.state !== on.state)) return false
  if (on.change !== undefined && (!('change' in event) || event.change !== on.change)) return false
  if (on.point !== undefined && (event.kind !== 'thread-stalled' || event.point !== on.point)) return false
  if (!matchesInZooKeeper(on, event)) return false
  if (on.topic !== undefined && (!('topic' in event) || event.topic !== on.topic)) return false
  return on.partition === undefined || ('partition' in event && event.partition === on.partition)
}
