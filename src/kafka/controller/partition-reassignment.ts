/**
 * A reassignment in progress (Kafka: PartitionReassignmentReplicas). `replicas` are the target replicas and those to
 * remove. Replicas in `adding` must catch up before those in `removing` are removed.
 */
export interface ReassignmentState {
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly removing: readonly number[]
  readonly adding: readonly number[]
}

/**
 * Returns the final replicas and ISR when the reassignment can complete, otherwise undefined. At least one target
 * replica must be in sync, and all added replicas. If the replication factor decreases, all target replicas must be in
 * sync. So a reassignment cannot complete while a replica is both added and removed.
 */
export function completeReassignment(
  state: ReassignmentState,
): { replicas: readonly number[]; isr: readonly number[] } | undefined {
  const { removing, adding } = state
  if (removing.length === 0 && adding.length === 0) return undefined
  const replicas = state.replicas.filter(replica => !removing.includes(replica))
  const isr = state.isr.filter(replica => !removing.includes(replica))
  if (replicas.length === 0 || isr.length === 0) return undefined
  const mustBeInSync = removing.length > adding.length ? [...adding, ...replicas] : adding
  return mustBeInSync.every(replica => isr.includes(replica)) ? { replicas, isr } : undefined
}

/** The steps from `current` to `target`. Both lists are in preferred order. */
export function planReassignment(
  current: readonly number[],
  target: readonly number[],
): Omit<ReassignmentState, 'isr'> {
  const removing = current.filter(replica => !target.includes(replica)).sort((a, b) => a - b)
  const adding = target.filter(replica => !current.includes(replica)).sort((a, b) => a - b)
  return { removing, adding, replicas: [...target, ...removing] }
}
