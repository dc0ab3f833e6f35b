/** What a chain of quick changes of a role (role-changes.ts) needs of its plan, beside its faults. */
import type { Micros, Millis } from '../../../base/time.ts'
import type { BuggifySite } from '../../../config/buggify.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'

/** A time in which a partition should get a record every few milliseconds. */
export interface Busy {
  readonly focus: Focus
  readonly fromUs: Micros
  readonly forUs: Micros
}

export interface RoleChange {
  /** Describes the plan. */
  readonly word: string
  /** How long the chain needs from the beginning of the fault phase. */
  readonly takesMs: Millis
  readonly busy?: Busy
  readonly server?: Partial<ServerConfig>
  /** Additional time that the cluster needs to settle. */
  readonly settleMs?: Millis
  readonly buggify?: readonly BuggifySite[]
}
