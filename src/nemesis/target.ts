/**
 * Targets: the host that a fault hits, named in the plan or found by its role at the moment when the fault fires.
 * Each role has one entry in `ROLES`: its words and how it is found.
 */
import * as z from 'zod/mini'
import { count, eitherObject, text } from '../base/schema.ts'
import type { ClusterView } from './ports.ts'
import type { TriggerEvent } from './trigger.ts'

/** The state of the trial when a fault fires. */
export interface TargetContext {
  readonly view: ClusterView
  /** The servers. */
  readonly hosts: readonly string[]
  readonly clients: readonly string[]
  /** The event that set the fault off; undefined if the fault fired at a time, or had waited in vain. */
  readonly cause: TriggerParties | undefined
  /** The replica that last could be elected, or join the ISR, without all committed records (exposure.ts). */
  readonly exposed: string | undefined
  /** The first host hit by the fault that this one follows (`since`). */
  readonly affected: string | undefined
}

export interface TriggerParties {
  /** The node that reported the event. */
  readonly node: string
  /** The receiver of a request, the broker that was registered, the client of a commit, or a follower to synchronize. */
  readonly other: string | undefined
}

interface Search extends TargetContext {
  readonly topic: string
  readonly partition: number
  readonly namesPartition: boolean
  readonly leader: string | undefined
  /** One of several hosts, by the `pick` of the target. */
  readonly choose: (hosts: readonly string[]) => string | undefined
}

interface RoleDefinition {
  /** `where` names the partition: empty, or ` of accounts-1`. `event`: what the fault waits for. */
  readonly describe: (where: string, event: TriggerEvent['kind'] | undefined) => string
  readonly find: (search: Search) => string | undefined
}

const SUBJECTS: Partial<Record<TriggerEvent['kind'], string>> = {
  'request-sent': 'the sender of that request',
  'injection-point': 'the instance',
}

const OTHER_ENDS: Partial<Record<TriggerEvent['kind'], string>> = {
  'broker-registered': 'that broker',
  'message-held': 'the receiver of that message',
  'database-commit': 'the client of that commit',
  'zk-proposed': 'the client of that write',
  'zk-committed': 'the client of that write',
  'zk-session-expired': 'the client of that session',
  'zk-sync': 'that follower',
  'injection-point': 'that server',
}

const ROLES = {
  /** The node that reported the event that set the fault off; the leader, if no event did. */
  subject: {
    describe: (_, event) => SUBJECTS[event ?? 'fault'] ?? 'the node where that happened',
    find: ({ cause, leader }) => cause?.node || leader,
  },
  'other-end': {
    describe: (_, event) => OTHER_ENDS[event ?? 'request-sent'] ?? 'the receiver of that request',
    find: ({ cause }) => cause?.other,
  },
  leader: { describe: where => `the leader${where}`, find: ({ leader }) => leader },
  'isr-follower': {
    describe: where => `an in-sync follower${where}`,
    find: ({ view, topic, partition, leader, choose }) =>
      choose(view.isrOf(topic, partition).filter(host => host !== leader)),
  },
  'out-of-isr': {
    describe: where => `a replica outside the ISR${where}`,
    find: ({ view, topic, partition, choose }) => {
      const isr = view.isrOf(topic, partition)
      return choose(view.replicasOf(topic, partition).filter(host => !isr.includes(host)))
    },
  },
  'newest-isr-member': {
    describe: where => `the newest ISR member${where}`,
    find: ({ view, topic, partition }) => view.newestIsrMember(topic, partition),
  },
  /** The replica that the leader proposes for the ISR; if there is none, the newest member. */
  newcomer: {
    describe: where => `the replica that joins the ISR${where}`,
    find: ({ view, topic, partition }) => view.newcomerOf(topic, partition),
  },
  exposed: { describe: () => 'the replica that must not be elected', find: ({ exposed }) => exposed },
  struck: { describe: () => 'the host hit by the earlier fault', find: ({ affected }) => affected },
  'active-controller': { describe: () => 'the active controller', find: ({ view }) => view.activeController },
  'standby-controller': {
    describe: () => 'a standby controller',
    find: ({ view, choose }) => choose(view.controllers.filter(host => host !== view.activeController)),
  },
  'any-broker': { describe: () => 'a broker', find: ({ view, choose }) => choose(view.brokers) },
  'other-broker': {
    describe: () => 'another broker',
    find: ({ view, cause, choose }) => choose(view.brokers.filter(host => host !== cause?.other)),
  },
  'any-server': { describe: () => 'a server', find: ({ hosts, choose }) => choose(hosts) },
  'former-leader': {
    describe: where => `the previous leader${where}`,
    find: ({ view, topic, partition }) => view.formerLeaderOf(topic, partition),
  },
  /** A replica that had no part in the last change of leader. */
  'third-replica': {
    describe: where => `a third replica${where}`,
    find: ({ view, topic, partition, leader, choose }) => {
      const former = view.formerLeaderOf(topic, partition)
      return choose(view.replicasOf(topic, partition).filter(host => host !== leader && host !== former))
    },
  },
  /** A controller that had no part in the last change of the quorum's leader. */
  'third-controller': {
    describe: () => 'a third controller',
    find: ({ view, choose }) => choose(view.controllers.filter(host => !view.quorumLeaders.includes(host))),
  },
  'any-client': { describe: () => 'a client', find: ({ clients, choose }) => choose(clients) },
  'ensemble-leader': { describe: () => 'the leader of the ensemble', find: ({ view }) => view.ensemble.leader },
  'ensemble-follower': {
    describe: () => 'a follower in the ensemble',
    find: ({ view: { ensemble }, choose }) => choose(ensemble.hosts.filter(host => host !== ensemble.leader)),
  },
  /** That of the leader if the target names a partition, otherwise that of the controller. */
  'session-server': {
    describe: where => `the ZooKeeper server of the ${where === '' ? 'controller' : `leader${where}`}`,
    find: ({ view, leader, namesPartition }) =>
      view.ensemble.serverOf((namesPartition ? leader : view.activeController) ?? ''),
  },
} as const satisfies Record<string, RoleDefinition>

export type Role = keyof typeof ROLES

export type Target =
  | { readonly host: string }
  | { readonly role: Role; readonly topic?: string; readonly partition?: number; readonly pick: number }

export const ROLE_NAMES = Object.keys(ROLES) as readonly Role[]
const roleSchema = z.literal(ROLE_NAMES)
const hostSchema = z.object({ host: text })
const hostByRoleSchema = z.object({
  role: roleSchema,
  pick: count,
  topic: z.optional(text),
  partition: z.optional(count),
})

export const targetSchema = eitherObject<Target>(target => 'host' in target, hostSchema, hostByRoleSchema)

/** `event`: what the fault waits for. */
export function describeTarget(target: Target, event?: TriggerEvent['kind']): string {
  if ('host' in target) return target.host
  const { topic, partition = 0, role } = target
  const definition: RoleDefinition = ROLES[role]
  return definition.describe(topic === undefined ? '' : ` of ${topic}-${partition}`, event)
}

/** The partition that a target is about: its own, or one that its `pick` chooses. `topic` is empty for a named host. */
export function partitionOf(target: Target, view: ClusterView): { readonly topic: string; readonly partition: number } {
  if ('host' in target) return { topic: '', partition: 0 }
  const partitions = view.partitions()
  const chosen = partitions[target.pick % Math.max(1, partitions.length)]
  return { topic: target.topic ?? chosen?.topic ?? '', partition: target.partition ?? chosen?.partition ?? 0 }
}

/** The host that a target stands for now; undefined when no host has the role. */
export function findTarget(target: Target, scene: TargetContext): string | undefined {
  const { view, hosts, clients } = scene
  if ('host' in target) return [...hosts, ...clients].includes(target.host) ? target.host : undefined
  const { topic, partition } = partitionOf(target, view)
  const role: RoleDefinition = ROLES[target.role]
  return role.find({
    ...scene,
    topic,
    partition,
    namesPartition: target.topic !== undefined,
    leader: view.leaderOf(topic, partition),
    choose: among => among[target.pick % Math.max(1, among.length)],
  })
}
