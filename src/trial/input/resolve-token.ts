/** Makes the token of a plan and its run, and finds the plan of a token. */
import { createHash } from 'node:crypto'
import type { Finding } from '../../../checkers/contract.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { knowsSecrets } from '../../base/secrets/secrets.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Plan } from '../../plan/plan.ts'
import { encodeTokenWithinLimits, VIOLATION_BIT, witnessBitsOf } from '../../stored/tokens/token.ts'
import { decodeToken } from '../../stored/tokens/decode-token.ts'
import { holdsCredential, referenceFormatOf, withReferences } from '../../service/hosting/secrets/secret-references.ts'
import { PLATFORM_BITS, platformOf } from '../../stored/platform.ts'
import { buildId } from '../../stored/build-id.ts'
import { planProblem } from '../../stored/plans/plan-problems.ts'
import { runPlan } from '../run-plan.ts'
import { isReleasedToken, resolveReleasedToken, withFittingTiming } from '../../stored/migrations/token-t3.ts'
import { buildBitsOf, type Release, releaseOfBuildBits } from '../../stored/migrations/releases.ts'
import type { Digests } from '../../plan/digests.ts'

const eventBitsOf = ({ events }: Pick<Digests, 'events'>): number => Number.parseInt(events.slice(-5), 16)
const historyBitsOf = ({ history }: Pick<Digests, 'history'>): number => Number.parseInt(history.slice(-3), 16)

/** The plan in a token has two more fields, which are as in `PlanFile` and `Digests`. */
type PinnedPlan = Plan & { readonly unfired?: readonly number[]; readonly librdkafka?: string }

/**
 * With the digests of the run, anybody could test a guess of a secret that it has sent, in a record or in a login. The
 * start of a token names its run folder, so those bits still differ from plan to plan.
 */
function digestsOfPlan({ operations, faults, rootKey }: Plan): Pick<Digests, 'events' | 'history'> {
  const ids = [operations, faults].map(elements => elements.map(({ id }) => id))
  const digest = createHash('sha256')
    .update(JSON.stringify([rootKey, ids]))
    .digest('hex')
  return { events: digest.slice(0, 16), history: digest.slice(16) }
}

/**
 * The token of a plan that shows `finding` when run. Tokens are shared, and nobody sees what they contain. So a token
 * only refers to the secrets in its input, and there is none for a recording. A plan of many megabytes has none either.
 */
export function tokenOf(
  plan: Plan,
  digests: Digests,
  finding: Finding | undefined,
  unfired: readonly number[] = [],
): string | undefined {
  if (plan.served !== undefined) return undefined
  const operations = withReferences(plan.workload, plan.operations)
  if (holdsCredential(operations)) return undefined
  const { librdkafka } = digests
  const further = { ...(unfired.length > 0 && { unfired }), ...(librdkafka !== undefined && { librdkafka }) }
  const pinned: PinnedPlan = { ...plan, operations, ...further }
  const stored = operations !== plan.operations || knowsSecrets(plan.workload) ? digestsOfPlan(pinned) : digests
  const content = {
    plan: pinned,
    witnessBits:
      finding === undefined ? 0 : witnessBitsOf(finding.anomaly) | (finding.status === 'bad' ? VIOLATION_BIT : 0),
    eventBits: eventBitsOf(stored),
    historyBits: historyBitsOf(stored),
    buildBits: buildBitsOf(buildId()),
    platformBits: PLATFORM_BITS,
  }
  return encodeTokenWithinLimits(content, referenceFormatOf(operations) === 'rows')
}

export interface ResolvedToken {
  readonly plan: Plan
  readonly unfired?: readonly number[]
  /** The token without white space and other traces of copying. */
  readonly token: string
  readonly isOfThisBuild: boolean
  /** The run may have sent secrets, so the token has none of its digests. */
  readonly lacksDigests: boolean
  /** Where the token was made; undefined if it does not say so. */
  readonly platform: string | undefined
  /** As in `Digests`. */
  readonly librdkafka?: string | undefined
  /** The release that made the token, if any did. */
  readonly release: Release | undefined
  /** Set for tokens that show an allowed anomaly: returns true for that anomaly. */
  readonly isWitness?: (anomaly: string) => boolean
  /** Set for tokens that name their violation: returns true for that anomaly. */
  readonly isReported?: (anomaly: string) => boolean
  /** Set with `isReported`: the hash of that anomaly. */
  readonly anomalyBits?: number
  /** True if the event digest of a run ends with the digits that the token holds. */
  readonly matchesEvents: (digests: Digests) => boolean
  /** True if the history digest of a run ends with the digits that the token holds. */
  readonly matchesHistory: (digests: Digests) => boolean
  /** The end of the expected event digest, for messages; the token holds no more of it. */
  readonly expectedEvents: string
}

/** @throws TrialError('token') */
export async function resolveToken(text: string, workloads: readonly Workload[]): Promise<ResolvedToken> {
  const isReleased = isReleasedToken(text)
  const token = text.replace(/\s+/g, '')
  // The engine of the first release reads its own tokens. They are never of this build.
  const content = isReleased
    ? { ...(await resolveReleasedToken(text, workloads)), buildBits: undefined, platformBits: 0 }
    : { ...decodeToken(token), token }
  const { unfired, librdkafka, ...plan }: PinnedPlan = content.plan
  const problem = planProblem(plan)
  if (problem !== undefined)
    throw new TrialError(
      'token',
      `the plan in this token cannot run: ${problem}`,
      'tokens have the limits of .trial.json files',
    )
  const { witnessBits, eventBits, historyBits } = content
  const ofPlan = digestsOfPlan(plan)
  const anomalyBits = witnessBits & ~VIOLATION_BIT
  const isNamed = (anomaly: string): boolean => witnessBitsOf(anomaly) === anomalyBits
  return {
    plan: isReleased ? await withFittingTiming(plan, workloads, runPlan) : plan,
    ...(Array.isArray(unfired) && { unfired }),
    ...(typeof librdkafka === 'string' && { librdkafka }),
    token: content.token,
    isOfThisBuild: content.buildBits === buildBitsOf(buildId()),
    lacksDigests: eventBitsOf(ofPlan) === eventBits && historyBitsOf(ofPlan) === historyBits,
    platform: platformOf(content.platformBits ?? 0),
    release: content.buildBits === undefined ? content.release : releaseOfBuildBits(content.buildBits),
    ...(witnessBits === 0
      ? {}
      : witnessBits & VIOLATION_BIT
        ? { isReported: isNamed, anomalyBits }
        : { isWitness: isNamed }),
    matchesEvents: digests => eventBitsOf(digests) === eventBits,
    matchesHistory: digests => historyBitsOf(digests) === historyBits,
    expectedEvents: `…${eventBits.toString(16).padStart(5, '0')}`,
  }
}
