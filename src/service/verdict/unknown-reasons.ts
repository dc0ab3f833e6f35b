/** Why a trial of services proves nothing, although it has run to its end. */
import type { CheckResult } from '../../../checkers/contract.ts'
import { type LeftTraces, undeclaredNote } from './default-check.ts'
import { isStuck } from './left-traces.ts'
import type { Comparison } from './lost-results.ts'
import type { ServiceActivity } from '../service-activity.ts'
import type { ServiceTraffic } from '../traffic/service-traffic.ts'

export interface Evidence {
  readonly traffic: ServiceTraffic
  readonly activity: ServiceActivity
  readonly left: LeftTraces
  readonly comparison: Comparison
  /** Number of records that the services had to process. */
  readonly owed: number
  readonly isDefaultCheck: boolean
  /** Only of a service without feeds: why none of its requests was accepted. */
  readonly noneAccepted?: string | undefined
}

type Unknown = Pick<CheckResult, 'isHopeless'> & { readonly reason: string }

export function whyUnknown({
  traffic,
  activity,
  left,
  comparison,
  owed,
  isDefaultCheck,
  noneAccepted,
}: Evidence): Unknown | undefined {
  const { lastWords, failedPrograms } = activity
  // A trial without faults has no comparison: it shows by itself what the services do without them.
  const { withoutFaults = 'get no record', late } = comparison
  if (activity.refusal !== undefined)
    return { reason: activity.refusal, ...(traffic.reads === 0 && withoutFaults !== 'work' && { isHopeless: true }) }
  if (traffic.reads === 0) {
    const isHopeless = withoutFaults === 'get no record'
    const start = isHopeless && failedPrograms.length > 0 ? `${failedPrograms.join(' and ')} cannot start, so ` : ''
    const reason =
      noneAccepted === undefined
        ? `${start}no service ever got a record: ${beganLate(traffic)}${lastWords}`
        : `${start}${noneAccepted}; ${lastWords}`
    return isHopeless ? { reason, isHopeless } : { reason }
  }
  if (traffic.wasCutShort) return { reason: 'side effects were still coming when the time of the trial was over' }
  if (!isDefaultCheck) return undefined
  if (owed === 0 && !isStuck(traffic, activity))
    return { reason: 'the services did not have to process any record of a feed that is checked' }
  // Faults may take all results of a service that has them otherwise.
  const hasLostAll = withoutFaults === 'work' && (late?.size ?? 0) === 0 && traffic.deployment !== undefined
  if (left.traces.length > 0 || hasLostAll) return undefined
  const note = undeclaredNote(left.undeclared)
  return { reason: `no row, output record or HTTP call contains the id of a record. ${note}At the end, ${lastWords}` }
}

/** Many clients begin at the end of a topic by default. Ends with a blank. */
const beganLate = ({ beginnings }: ServiceTraffic): string =>
  [...beginnings.values()].some(offset => offset > 0)
    ? 'they began to read at the end of the topics, after all records (kafkajs: set `fromBeginning: true`); '
    : ''
