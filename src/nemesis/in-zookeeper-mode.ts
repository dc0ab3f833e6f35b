/**
 * Faults are drawn in the terms of KRaft. In ZooKeeper mode the ensemble stands where the metadata quorum stood, and a
 * session where heartbeats stood: this translates the events, roles and shapes that only KRaft has. Any other fault
 * stays as it is, so translating twice changes nothing.
 */
import type { ClusterConfig } from '../config/cluster.ts'
import { ApiKey } from '../kafka/protocol/api-keys.ts'
import { type Fault, type FaultAction, retarget } from './fault.ts'
import type { PartitionShape } from './partition-shapes.ts'
import type { Role, Target } from './target.ts'
import type { Occurrence, TriggerEvent } from './trigger.ts'

const SHAPES: Partial<Record<PartitionShape, PartitionShape>> = {
  'controller-only': 'zookeeper-only',
  'voters-only': 'ensemble-only',
  survivor: 'registered-survivor',
}

const ROLES: Partial<Record<Role, Role>> = {
  'standby-controller': 'ensemble-follower',
  'third-controller': 'ensemble-follower',
}

function eventOf(on: TriggerEvent): TriggerEvent {
  if (on.kind === 'raft-role') return { kind: 'zk-role', role: on.role === 'leader' ? 'leading' : 'looking' }
  if (on.kind === 'raft-append') return on.asLeader === false ? { ...on, kind: 'zk-logged' } : { kind: 'zk-proposed' }
  if (on.kind.startsWith('raft-')) return { kind: 'zk-committed' }
  if (on.apiKey === ApiKey.Vote) return { kind: 'zk-role', role: 'looking' }
  if (on.apiKey === ApiKey.BrokerHeartbeat) return { ...on, apiKey: ApiKey.LeaderAndIsr, orApiKey: ApiKey.StopReplica }
  return on
}

function actionOf(action: FaultAction): FaultAction {
  const isInEnsemble = action.kind === 'partition' && action.shape === 'voters-only'
  const translated = retarget(action, (target): Target => {
    if ('host' in target) return target
    const isQuorumLeader = isInEnsemble && target.role === 'active-controller'
    return { ...target, role: isQuorumLeader ? 'ensemble-leader' : (ROLES[target.role] ?? target.role) }
  })
  if (translated.kind !== 'partition') return translated
  return { ...translated, shape: SHAPES[translated.shape] ?? translated.shape }
}

const occurrenceOf = (when: Occurrence): Occurrence => ({ ...when, on: eventOf(when.on) })

/** These have no counterpart. */
export const changesQuorum = (action: FaultAction): boolean =>
  action.kind.endsWith('-voter') || (action.kind === 'rolling-restart' && action.metadataVersion > 0)

/** The fault as it applies to this cluster. */
export function faultFor<F extends Omit<Fault, 'id'>>({ metadata }: Pick<ClusterConfig, 'metadata'>, fault: F): F {
  if (metadata !== 'zookeeper') return fault
  const { when, action, until } = fault
  return {
    ...fault,
    when: 'at' in when ? when : occurrenceOf(when),
    action: actionOf(action),
    ...(until === undefined ? {} : { until: occurrenceOf(until) }),
  }
}
