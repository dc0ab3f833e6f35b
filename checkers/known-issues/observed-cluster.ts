/** The views from which detectors verify preconditions. None of them reads an observation that names a known issue. */
import type { FileTimes } from './file-times.ts'
import type { MinIsrChanges } from './min-isr-changes.ts'
import type { PartitionRegistrations } from './partition-registrations.ts'
import type { RecordLosses } from './record-losses.ts'
import type { ReplicaStates } from './replica-states.ts'

export interface ClusterObservations {
  readonly registrations: PartitionRegistrations
  readonly replicas: ReplicaStates
  readonly minIsr: MinIsrChanges
  readonly fileTimes: FileTimes
  readonly logs: Pick<RecordLosses, 'logOf'>
}
