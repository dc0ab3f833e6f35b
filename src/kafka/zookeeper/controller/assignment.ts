/** The replicas of a partition before, during and after a reassignment (ReplicaAssignment). */
import type { ReplicaAssignment } from '../metadata/zk-data.ts'

export function without(ids: readonly number[], others: readonly number[]): number[] {
  return ids.filter(id => !others.includes(id))
}

export function isSameList(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((id, index) => id === b[index])
}

export const originReplicas = (of: ReplicaAssignment): number[] => without(of.replicas, of.addingReplicas)
export const targetReplicas = (of: ReplicaAssignment): number[] => without(of.replicas, of.removingReplicas)

export function isBeingReassigned({ addingReplicas, removingReplicas }: ReplicaAssignment): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0
}

export function isSameAssignment(a: ReplicaAssignment, b: ReplicaAssignment): boolean {
  return (
    isSameList(a.replicas, b.replicas) &&
    isSameList(a.addingReplicas, b.addingReplicas) &&
    isSameList(a.removingReplicas, b.removingReplicas)
  )
}

/** Replicas that a running reassignment has added, and that `target` lacks, are dropped at once. */
export function reassignTo(current: ReplicaAssignment, target: readonly number[]): ReplicaAssignment {
  const origin = originReplicas(current)
  const replicas = [...new Set([...target, ...origin])]
  return { replicas, addingReplicas: without(replicas, origin), removingReplicas: without(replicas, target) }
}

export function removeReplica(from: ReplicaAssignment, id: number): ReplicaAssignment {
  return {
    replicas: without(from.replicas, [id]),
    addingReplicas: without(from.addingReplicas, [id]),
    removingReplicas: without(from.removingReplicas, [id]),
  }
}
