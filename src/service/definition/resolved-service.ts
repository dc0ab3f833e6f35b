/**
 * Declares `ResolvedService`, a service's definition as the rest of the program sees it: validated, with defaults
 * filled in and older spellings translated by resolve-service.ts.
 */
import type { GuaranteeId } from '../../../checkers/guarantees.ts'
import type { WrittenTopicDefinition } from '../feeds/definition.ts'
import type { ServiceDefinition, SinkDefinition } from './definition.ts'
import type { ResolvedConditions } from '../../config/conditions.ts'

/** What a finding does to the verdict of a trial. */
interface Severities {
  /** The trial and the reference run end in different states. */
  readonly wrongState: 'failure' | 'warning'
  /** A time from the clock is beyond its tolerance. */
  readonly wrongTime: 'failure' | 'warning'
  /** The baseline suggests that the service does not work, or that a part of it is not tested. */
  readonly suspectBaseline: 'unknown' | 'warning'
}

export interface ResolvedService extends ServiceDefinition {
  /** True if every violation within the stated bounds of the conditions is a failure. */
  readonly strict: boolean
  readonly resolvedConditions: ResolvedConditions
  readonly severities: Severities
  /** `declared`: a sink that `sinks` does not list is a result. `guessed`: its name and the baseline decide. */
  readonly roles: 'declared' | 'guessed'
  readonly sinks: Readonly<Record<string, SinkDefinition & Required<Pick<SinkDefinition, 'role'>>>>
  /** This includes the topics that `sinks` names. */
  readonly writes: readonly WrittenTopicDefinition[]
  /** The smallest and largest number of each kind of input in a trial. The steps of entities count as records. */
  readonly inputCounts: Readonly<Record<'records' | 'requests' | 'calls', readonly [number, number]>>
  readonly defaultCheck: boolean
  readonly requires: readonly GuaranteeId[]
  readonly allowed: readonly string[]
}
