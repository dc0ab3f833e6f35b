/** The time, traffic and settings that a fault sequence of role-changes.ts needs from its plan. */
import type { Micros, Millis } from '../../../base/time.ts'
import type { BuggifySite } from '../../../config/buggify.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'

/** A period in which a partition should receive a record every few milliseconds. */
export interface Busy {
  readonly focus: Focus
  readonly fromUs: Micros
  readonly forUs: Micros
}

export interface RoleChange {
  /** A label for the plan's list of features. */
  readonly word: string
  /** How long the fault sequence takes, from the start of the fault phase. */
  readonly takesMs: Millis
  readonly busy?: Busy
  readonly server?: Partial<ServerConfig>
  /** Additional time that the cluster needs to settle. */
  readonly settleMs?: Millis
  readonly buggify?: readonly BuggifySite[]
}
