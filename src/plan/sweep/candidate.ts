/** Declares the experiments and the input of a run of real processes, as its replay token stores them. */
import type { MetadataMode } from '../../config/cluster.ts'
import type { Conditions } from '../../config/conditions.ts'
import type { InputOperation } from '../../config/input.ts'
import type { Experiment } from './experiment.ts'

/** The input of one experiment, or of one part of the baseline. Replay tokens store it with these keys. */
export interface InputBatch {
  readonly records: readonly InputOperation[]
  /** The records at whose injection points a fault may be injected, by the ids that the service sees. */
  readonly targets: readonly number[]
  /** These records are fed after the faults, to see whether the service has recovered. */
  readonly trailers: readonly InputOperation[]
  /** Recovery probes. They are sent at intervals if the service has refused or dead-lettered its latest input. */
  readonly probes?: readonly InputOperation[]
  /** These records are fed before the service starts. */
  readonly backlog?: readonly InputOperation[]
  /** If this is set, the topics of the records are created only when the batch is due. */
  readonly arrival?: 'late-topics'
}

/** Everything that is needed to run some experiments again. */
export interface ProcessCandidate {
  readonly experiments: readonly Experiment[]
  readonly instances: number
  readonly conditions?: Conditions | undefined
  /** The generated records of the baseline and of these experiments. */
  readonly input?: readonly InputBatch[] | undefined
  /** The input variant (a changed form of the input). Only a replay token needs it here. */
  readonly variant?: string | undefined
  /** The default is KRaft. */
  readonly metadata?: MetadataMode | undefined
}
