/**
 * Decides whether a service has recovered after the faults of a trial. A step (input request or record) that was
 * refused or dead-lettered needs no result, but only if the same instance or partition accepts a later step of that
 * kind. Otherwise a service that refuses everything after a fault would pass.
 *
 * For example, an instance loses its database connection, and responds to the last requests of a trial with 503.
 * 1. These are `lastingRefusals`, so the trial is repeated, and further requests follow until `recoveryMs` is over.
 * 2. If that instance accepts one of them, as after a circuit breaker has closed, it has recovered.
 * 3. If it refuses them all, and a run without faults accepts them, that is `no-progress`.
 */
import { invariant } from '../../../base/assert.ts'
import type { Note } from '../../../../checkers/contract.ts'
import { groupBy } from '../../../base/group-by.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Micros, Millis } from '../../../base/time.ts'
import { count, timeSpan } from '../../../base/text/words.ts'
import type { History } from '../../../history/operation.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { NO_LISTENER } from '../../hosting/requests/exchange.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import { checkDamage, type Damage } from '../acceptance/allowed-damage.ts'
import { type CheckedStep, checkIds } from '../ids/check-ids.ts'
import type { IdExemptions } from '../comparison.ts'
import { type Check, combine } from '../check.ts'
import { apiOf } from '../../hosting/api/service-api.ts'
import { coded, type UnknownReason } from '../../../../checkers/verdict.ts'
import type { Stall } from '../../../../checkers/stall.ts'
import type { Mutable } from '../../../base/mutable.ts'
import type { TrafficRecord } from '../../record/traffic-record.ts'

/** Records whether the service has accepted or refused one step. */
export interface Attempt {
  readonly id: number
  /** The step's route, its topic, or its name in `entities`. */
  readonly kind: string
  /** The instance that got the request, or the partition of the record. It is undefined if no instance listened. */
  readonly receiver: string | undefined
  readonly isRequest: boolean
  readonly time: Micros
  readonly isAccepted: boolean
  /**
   * Describes the error response or the dead letter. A record without any side effect is neither accepted nor refused.
   */
  readonly refusal: string | undefined
}

/** Holds the result of the recovery check. */
export interface RecoveryVerdict {
  readonly findings: readonly ServiceFinding<'no-progress'>[]
  /** The Kafka traffic of the run that has shown the finding. */
  readonly traffic?: TrafficRecord | undefined
  readonly unknown?: UnknownReason
  readonly warnings: readonly Note[]
  readonly damage?: readonly Damage[]
}

export const NO_RECOVERY_PROBLEM: RecoveryVerdict = { findings: [], warnings: [] }

export const checkRecovery: Check = ({ definition, references }) => {
  const { findings, warnings, unknown, damage = [] } = references.recovery
  const own = { findings, warnings, whyPartlyChecked: unknown, explainsIdleness: findings.length > 0 }
  return combine([own, checkDamage(damage, definition.limits)])
}

/**
 * Returns the attempts in the order in which the service got their steps.
 * @param history supplies the requests for which no instance listened
 */
export function attemptsIn(
  definition: ResolvedService,
  run: RunObservation,
  baseline: ServiceBaseline,
  history: History = [],
  { lateDeadLetters = {} }: IdExemptions = {},
): readonly Attempt[] {
  const steps = checkIds(run, { baseline, exceptions: { lateDeadLetters } }, new Sinks(definition, baseline))
  const withoutListener = history.flatMap(({ f, error, value, time }): readonly Attempt[] => {
    if (f !== 'request' || error !== NO_LISTENER) return []
    const [kind, id] = value as readonly [string, number]
    if (definition.api?.operations[kind] !== undefined) return []
    return [
      { id, kind, receiver: undefined, isRequest: true, time, isAccepted: false, refusal: `no response (${error})` },
    ]
  })
  const api = apiOf(definition)
  const writes = api?.functions.filter(f => !api.isRead(f)) ?? []
  const received = steps.flatMap(step =>
    step.request && writes.includes(step.source) ? attemptOfWrite(step) : (attemptOf(step, baseline) ?? []),
  )
  return [...received, ...withoutListener].sort((a, b) => a.time - b.time)
}

/**
 * A write of an API may fail in a correct service, as a compare-and-set does. Only a status that asks for a retry is a
 * refusal.
 */
function attemptOfWrite({ id, source: kind, request, deliveries }: CheckedStep): Attempt {
  const { host: receiver, response, error } = request!
  const isAccepted = response !== undefined && response.status < 500 && response.status !== 429
  const refusal = isAccepted ? undefined : response ? `status ${response.status}` : `no response (${error})`
  return { id, kind, receiver, isRequest: true, time: deliveries[0]!, isAccepted, refusal }
}

/** Returns undefined for a step that needs no result, since it says nothing about recovery. */
function attemptOf(step: CheckedStep, { usedBy }: ServiceBaseline): Attempt | undefined {
  const { id, source, kind = source, request, record, deliveries, outcome, isAcknowledged } = step
  if (step.checks !== 'all') return undefined
  const common = { id, kind, time: deliveries[0] ?? Number.MAX_SAFE_INTEGER, isRequest: request !== undefined }
  const deadLetter = outcome === 'dead-lettered' ? `a dead letter in ${step.deadLetters[0]!}` : undefined
  if (request !== undefined) {
    const response = request.response ? `status ${request.response.status}` : `no response (${request.error})`
    const refusal = isAcknowledged ? deadLetter : response
    return { ...common, receiver: request.host, isAccepted: refusal === undefined, refusal }
  }
  if (record === undefined || !(step.isRequired || step.isWaiting)) return undefined
  const isUnfinished = step.isWaiting === true || (outcome === 'lost' && source in usedBy)
  const receiver = partitionName(record.topic, record.partition)
  return { ...common, receiver, isAccepted: deadLetter === undefined && !isUnfinished, refusal: deadLetter }
}

const byKindAndReceiver = (attempts: readonly Attempt[]) => [
  ...groupBy(attempts, one => `${one.kind} ${one.receiver}`).values(),
]

/**
 * Whether the first attempt was accepted, and has the kind and receiver of the second. If no instance listened for the
 * second, any instance counts.
 */
const provesRecovery = (accepted: Attempt, { kind, receiver = accepted.receiver }: Attempt): boolean =>
  accepted.isAccepted && accepted.kind === kind && accepted.receiver === receiver

/**
 * Returns, for each instance or partition, the first of the refusals after which it has accepted no step of that kind.
 * @param withoutFaults the baseline's attempts. A streak of refusals that is no longer than one in the baseline is put
 * down to invalid input.
 */
export function lastingRefusals(
  attempts: readonly Attempt[],
  withoutFaults: readonly Attempt[] = [],
): readonly Attempt[] {
  const lasting = attempts.filter(
    (one, index) => one.refusal !== undefined && attempts.findLastIndex(later => provesRecovery(later, one)) < index,
  )
  const longestStreak = ({ kind, refusal }: Attempt): number => {
    let longest = 0
    let length = 0
    for (const earlier of withoutFaults.filter(other => other.kind === kind))
      longest = Math.max(longest, (length = earlier.refusal === refusal ? length + 1 : 0))
    return longest
  }
  return byKindAndReceiver(lasting).flatMap(ofReceiver =>
    ofReceiver.some(one => ofReceiver.length > longestStreak(one)) ? ofReceiver[0]! : [],
  )
}

/** Returns the attempts of each instance or partition that has accepted none of that kind. */
export const neverAccepted = (attempts: readonly Attempt[]): readonly (readonly Attempt[])[] =>
  byKindAndReceiver(attempts).filter(([first]) => !attempts.some(one => provesRecovery(one, first!)))

/** Returns the refusals with a status or dead-letter sink that no step of that kind has without faults. */
const unusualRefusals = (attempts: readonly Attempt[], withoutFaults: readonly Attempt[]): readonly Attempt[] =>
  attempts.filter(
    ({ kind, refusal }) =>
      refusal !== undefined && !withoutFaults.some(one => one.kind === kind && one.refusal === refusal),
  )

/**
 * Returns the last refusal of each instance or partition that keeps refusing steps between accepted ones, as if it had
 * locked out one tenant. The refusals count as ended if more than twice as many steps follow them as lie between any
 * two of them.
 *
 * For example, an instance refuses the steps 1 and 3 and accepts step 2. The refusals have ended once it has accepted
 * the steps 4 to 6.
 */
export function recurringRefusals(
  attempts: readonly Attempt[],
  withoutFaults: readonly Attempt[] = [],
): readonly Attempt[] {
  return byKindAndReceiver(attempts).flatMap(ofReceiver => {
    const refused = unusualRefusals(ofReceiver, withoutFaults).map(one => ofReceiver.indexOf(one))
    const longestGap = Math.max(0, ...refused.slice(1).map((position, index) => position - refused[index]! - 1))
    return longestGap > 0 && ofReceiver.length - 1 - refused.at(-1)! <= 2 * longestGap
      ? ofReceiver[refused.at(-1)!]!
      : []
  })
}

/**
 * Checks a service that refuses only some steps. It may have a reason that no run shows, which
 * `limits.lastingRefusals` can state.
 * @param runs its `refusals` come from `recurringRefusals`
 */
export function recurringVerdict({ refusals, attempts, reference, final, recoveryMs }: RecoveryRuns): RecoveryVerdict {
  const accepted = new Set(reference.flatMap(({ id, isAccepted }) => (isAccepted ? id : [])))
  const last = attempts.filter(({ id }) => final.has(id))
  const refused = unusualRefusals(last, reference).filter(({ id }) => accepted.has(id))
  if (refused.length === 0) return NO_RECOVERY_PROBLEM
  const { kind, isRequest, refusal } = refused[0]!
  const text =
    `${refused.length} of ${count(last.length, isRequest ? 'new request' : 'new record')} still ended with ` +
    `${refusal} ${timeSpan(recoveryMs)} after the faults, although the service accepts them without faults`
  const step = refusals.find(one => one.kind === kind) ?? refusals[0]
  return { ...NO_RECOVERY_PROBLEM, damage: [{ limit: 'lastingRefusals', amount: refused.length, text, step }] }
}

interface RecoveryRuns {
  /** The lasting refusals of the trial itself. */
  readonly refusals: readonly Attempt[]
  /** The attempts at the recovery steps, which are sent after the trial. `reference` has those without faults. */
  readonly attempts: readonly Attempt[]
  readonly reference: readonly Attempt[]
  /** The ids of the steps that are sent when the time for recovery is over. */
  readonly final: ReadonlySet<number>
  readonly recoveryMs: Millis
}

/**
 * Fails a service that refuses new steps until the time for recovery is over, although it accepts them without faults.
 */
export function recoveryVerdict({ refusals, attempts, reference, final, recoveryMs }: RecoveryRuns): RecoveryVerdict {
  const accepted = new Set(reference.flatMap(({ id, isAccepted }) => (isAccepted ? id : [])))
  // If only a leader accepts requests, a fault may make another instance the leader.
  const isStandby = ({ kind, isRequest }: Attempt): boolean =>
    isRequest &&
    neverAccepted(reference).some(([first]) => first!.kind === kind) &&
    attempts.some(one => one.kind === kind && one.isAccepted)
  const required = neverAccepted(attempts).flatMap(ofReceiver => {
    const last = ofReceiver.filter(({ id }) => final.has(id))
    return (last.length > 0 ? last : ofReceiver).filter(one => accepted.has(one.id) && !isStandby(one))
  })
  if (required.length === 0) return NO_RECOVERY_PROBLEM
  const refused = required.find(({ id, refusal }) => final.has(id) && refusal !== undefined)
  if (refused === undefined)
    return recoveryUnknown(`it accepted no new step of ${required[0]!.kind} at ${required[0]!.receiver}`)
  const { kind, receiver, isRequest, refusal = '' } = refused
  // The report and shrinking need a step of the trial itself.
  invariant(refusals[0] !== undefined, 'recovery is only checked after a lasting refusal')
  const { id } = refusals.find(one => one.kind === kind && one.receiver === receiver) ?? refusals[0]
  const stall: Mutable<Stall> = { id, waitedMs: recoveryMs, evidence: 'recovery-time', refusal }
  if (isRequest) stall.isRequest = true
  const steps = isRequest ? `requests ${kind} to one instance` : `records in ${receiver}`
  const finding: ServiceFinding<'no-progress'> = {
    anomaly: 'no-progress',
    title: `The service did not recover: it goes on refusing its ${isRequest ? 'requests' : 'records'}.`,
    because:
      `All faults had ended; however, ${timeSpan(recoveryMs)} later, new ${steps} still ended with ${refusal}. ` +
      'Without faults, the service accepts them. If it needs more time, set `recoveryMs`.',
    evidence: { id, neverRead: [], unread: [], failedPrograms: [], stall },
  }
  return { findings: [finding], warnings: [] }
}

export const recoveryUnknown = (why: string): RecoveryVerdict => ({
  ...NO_RECOVERY_PROBLEM,
  unknown: coded('not-recovered', `it is not known whether the service has recovered: ${why}`),
})
