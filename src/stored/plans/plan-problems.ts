/**
 * Finds errors in a plan from a file or a token. A plan that could not run, or would never end, is rejected at once
 * with the wrong field, what it holds and what is possible there.
 */
import { expectedBy, findMismatch, fits, pathBelow } from '../../base/schema.ts'
import { closest } from '../../base/text/closest.ts'
import { shownValue } from '../../base/text/shown-value.ts'
import { brokersOf } from '../../config/cluster.ts'
import { eventsOf, targetsOf } from '../../nemesis/fault.ts'
import { DERIVED_EVENTS } from '../../nemesis/trigger.ts'
import { replicasProblem, topicProblem } from '../../plan/draft-problems.ts'
import type { Plan } from '../../plan/plan.ts'
import { sessionInputSchema } from '../../plan/served-session.ts'
import { OBSERVATION_KINDS } from '../../../reports/trace/words/describe-event.ts'
import { modeProblem } from './mode-problems.ts'
import { planSchema, LONGEST_SESSION_US, MAX_PARTITIONS } from './plan-schema.ts'
import { RESERVED_HOSTS } from '../../backend/reserved-hosts.ts'

/** All records of a plan are in memory several times: in requests, in the log of each replica, and in the history. */
const MAX_SENT_BYTES = 500_000_000

/** The first error, in words. */
export function planProblem(value: unknown): string | undefined {
  const wrong = findMismatch(planSchema, value)
  if (wrong !== undefined)
    return `${pathBelow('plan', wrong.path)} ${heldBy(wrong.value)}; it must be ${wrong.expected}`
  const plan = value as Plan
  return (
    modeProblem(plan) ??
    clusterProblem(plan) ??
    topicsProblem(plan) ??
    workProblem(plan) ??
    faultsProblem(plan) ??
    eventProblem(plan) ??
    timeProblem(plan) ??
    sessionProblem(plan)
  )
}

const heldBy = (value: unknown): string => (value === undefined ? 'is missing' : `is ${shownValue(value)}`)

/** Index of the first element with the same name, by `nameOf`, as an earlier element. */
function repetition<T>(list: readonly T[], nameOf: (element: T) => string | number): number | undefined {
  const seen = new Set<string | number>()
  for (const [index, element] of list.entries()) {
    const name = nameOf(element)
    if (seen.has(name)) return index
    seen.add(name)
  }
  return undefined
}

function clusterProblem({ cluster, clients }: Plan): string | undefined {
  const { servers } = cluster
  const sameId = repetition(servers, ({ nodeId }) => nodeId)
  if (sameId !== undefined)
    return `plan.cluster.servers[${sameId}].nodeId is ${servers[sameId]!.nodeId}, as for an earlier server`
  const machines = [...servers, ...clients]
  const nameOf = (index: number): string =>
    index < servers.length ? `plan.cluster.servers[${index}].host` : `plan.clients[${index - servers.length}].host`
  const sameHost = repetition(machines, ({ host }) => host)
  if (sameHost !== undefined)
    return `${nameOf(sameHost)} is '${machines[sameHost]!.host}', as for an earlier server or client`
  const reserved = machines.findIndex(({ host }) => RESERVED_HOSTS.includes(host))
  return reserved < 0
    ? undefined
    : `${nameOf(reserved)} is '${machines[reserved]!.host}', which is a machine of every trial; take another name`
}

function topicsProblem({ topics, cluster }: Plan): string | undefined {
  const brokers = brokersOf(cluster).map(({ nodeId }) => nodeId)
  for (const [index, topic] of topics.entries()) {
    const problem = topicProblem(topic, brokers.length) ?? replicasProblem(topic, brokers)
    if (problem !== undefined) return `plan.topics[${index}] cannot be created: ${problem}`
  }
  const same = repetition(topics, ({ name }) => name)
  if (same !== undefined) return `plan.topics[${same}].name is '${topics[same]!.name}', as for an earlier topic`
  const partitions = topics.reduce((sum, topic) => sum + topic.partitions, 0)
  return partitions > MAX_PARTITIONS
    ? `plan.topics have ${partitions} partitions together; at most ${MAX_PARTITIONS} are possible`
    : undefined
}

function workProblem({ operations, clients }: Plan): string | undefined {
  const hosts = clients.map(({ host }) => host)
  const known = new Set(hosts)
  const lost = operations.findIndex(({ client }) => !known.has(client))
  if (lost >= 0)
    return (
      `plan.operations[${lost}].client is '${operations[lost]!.client}'; it must be one of plan.clients: ` +
      `${listed(hosts)}`
    )
  const bytes = operations.reduce((sum, operation) => sum + (operation.f === 'send' ? operation.size : 0), 0)
  if (bytes > MAX_SENT_BYTES)
    return `plan.operations send ${bytes} bytes together; at most ${MAX_SENT_BYTES} are possible`
  return repeatedId('operations', operations)
}

/** Ids must be unique, because the values of records and the texts of faults are made from them. */
function repeatedId(list: 'operations' | 'faults', elements: readonly { readonly id: number }[]): string | undefined {
  const same = repetition(elements, ({ id }) => id)
  return same === undefined ? undefined : `plan.${list}[${same}].id is ${elements[same]!.id}, as for an earlier one`
}

function faultsProblem(plan: Plan): string | undefined {
  const { faults, cluster, clients } = plan
  const hosts = [...cluster.servers, ...clients].map(({ host }) => host)
  const lost = lostTargets(plan).find(({ host }) => !mayBeRemoved(plan, host))
  return lost === undefined
    ? repeatedId('faults', faults)
    : `plan.faults[${lost.index}] aims at '${lost.host}'; possible are ${listed(hosts)}`
}

/** A fault that waits for a misspelled event would never fire. */
function eventProblem({ faults }: Plan): string | undefined {
  const known = [...OBSERVATION_KINDS, ...DERIVED_EVENTS]
  for (const [index, fault] of faults.entries()) {
    const kind = eventsOf(fault).find(on => !known.includes(on.kind))?.kind
    if (kind === undefined) continue
    const near = closest(kind, known)
    const hint = near === undefined ? `events are ${listed(known)}` : `the nearest is '${near}'`
    return `plan.faults[${index}] waits for '${kind}', which is no event; ${hint}`
  }
  return undefined
}

interface LostTarget {
  readonly index: number
  readonly host: string
}

/**
 * Faults that aim at a host which the plan does not have, and so do nothing. A fault with `isMoment` is not meant to
 * fire, so its host may be missing.
 */
export function lostTargets({ faults, cluster, clients }: Plan): readonly LostTarget[] {
  const hosts = new Set([...cluster.servers, ...clients].map(({ host }) => host))
  return faults.flatMap(({ action, isMoment }, index) =>
    isMoment === true
      ? []
      : targetsOf(action).flatMap(target =>
          'host' in target && !hosts.has(target.host) ? [{ index, host: target.host }] : [],
        ),
  )
}

/**
 * True for a host that shrinking may have removed. If shrinking is cut short, the plan may keep faults that aim at such
 * a host. A shrunk plan has explicit choices, and the names are those that drawn plans give to their hosts.
 */
const mayBeRemoved = ({ choices }: Plan, host: string): boolean =>
  choices.mode === 'explicit' && /^(?:broker-[1-9]|controller-10[1-9]|zookeeper-20[1-9]|client-[1-9])$/.test(host)

function timeProblem({ latency, fsync }: Plan): string | undefined {
  for (const [name, { minUs, maxUs }] of Object.entries({ latency, fsync }))
    if (minUs > maxUs) return `plan.${name}.minUs is ${minUs}; it must be at most maxUs, which is ${maxUs}`
  return undefined
}

function sessionProblem({ served, cluster }: Plan): string | undefined {
  const brokers = brokersOf(cluster).map(({ host }) => host)
  let number = 0
  let last = 0
  for (const input of served?.inputs ?? []) {
    const place = `plan.served.inputs[${number++}]`
    if (!fits(sessionInputSchema, input))
      return `${place} ${heldBy(input)}; it must be ${expectedBy(sessionInputSchema)}`
    const [at, what] = input
    if (at < last || at > LONGEST_SESSION_US)
      return `${place} is at ${at}; it must be from ${last}, the time of the input before, to ${LONGEST_SESSION_US}`
    if (what === 'open' && !brokers.includes(input[3]))
      return `${place} opens a connection to '${input[3]}'; possible are ${listed(brokers)}`
    last = at
  }
  return undefined
}

const MAX_LISTED = 10
const listed = (names: readonly string[]): string =>
  `${names.slice(0, MAX_LISTED).join(', ')}${names.length > MAX_LISTED ? ', …' : ''}`
