/**
 * Declares `ResolvedService`, a service's definition as the rest of the program sees it: validated, with defaults
 * filled in by resolve-service.ts.
 */
import type { GuaranteeId } from '../../../checkers/guarantees.ts'
import type { WrittenTopicDefinition } from './feeds/definition.ts'
import type { ServiceDefinition } from './definition.ts'
import type { SinkDefinition } from './sink-definition.ts'
import type { ResolvedConditions } from '../../config/conditions.ts'

export interface ResolvedService extends ServiceDefinition {
  readonly resolvedConditions: ResolvedConditions
  readonly sinks: Readonly<Record<string, SinkDefinition & Required<Pick<SinkDefinition, 'role'>>>>
  /** The entries of `sinks` that have the role `result` in so many words, if any. */
  readonly statedResults?: readonly string[]
  /** Flags of the command line have defined the service, so its sinks can have no roles. */
  readonly isWithoutConfig?: true
  /** `trial init` tries the definition, and has yet to list its results. */
  readonly isDraft?: true
  /** This includes the topics that `sinks` names. */
  readonly writes: readonly WrittenTopicDefinition[]
  /** The smallest and largest number of each kind of input in a trial. The steps of entities count as records. */
  readonly inputCounts: Readonly<Record<'records' | 'requests' | 'calls', readonly [number, number]>>
  readonly defaultCheck: boolean
  readonly requires: readonly GuaranteeId[]
  readonly allowed: readonly string[]
}
