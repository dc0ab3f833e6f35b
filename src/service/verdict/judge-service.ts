/** Judges a finished trial of services: by the user's check, the default check, or both. */
import type { CheckContext, CheckResult, PlaceCounts } from '../../../checkers/contract.ts'
import type { History } from '../../history/operation.ts'
import { judgeFindings, type Judging, type UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import { ClientBugs } from '../traffic/client-libraries.ts'
import { findSkipped, findUnhandled, type LeftTraces, NEW_GROUP, processedRecords } from './default-check.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { isStuck, leftTraces } from './left-traces.ts'
import { COMPARISON } from './lost-results.ts'
import { withNeverCommits } from './never-commits.ts'
import { withOffByOne } from './off-by-one.ts'
import { countPlaces, type ProcessedRecord } from './required-places.ts'
import { whyUnknown } from './unknown-reasons.ts'
import { findUnhandledRequests, whyNoneAccepted } from './check-requests.ts'
import { SERVICE_ACTIVITY, type ServiceActivity } from '../service-activity.ts'
import { type ServiceTraffic, TRAFFIC } from '../traffic/service-traffic.ts'
import { TRACES } from '../traces.ts'
import type { ReadonlyOutside } from '../../../workloads/outside.ts'
import { checkKeyOrder } from './key-order.ts'
import { withoutFaults } from './notes.ts'
import { usesDefaultCheck } from '../definition/checks.ts'
import { userJudgement } from '../../../workloads/user/scripts/user-check.ts'
import { whyStepsRefused } from './refused-steps.ts'
import { hasSingleRecords } from '../input/generate-entity.ts'

/** @param entries the files that the programs start with, by their names */
export function judgeService(
  definition: ServiceDefinition,
  history: History,
  context: CheckContext,
  outside: ReadonlyOutside,
  entries: Observed['entries'],
): CheckResult {
  const { name, requires = ['read-stays'] } = definition
  const undecided = (reason: string): CheckResult => {
    return { checker: name, verdict: 'unknown', findings: [], counts: {}, reason }
  }
  if (!context.drained) return undecided('the final drain did not reach the end, so the log is not known')
  const traffic = TRAFFIC.in(outside)
  const activity = SERVICE_ACTIVITY.in(outside)
  const { lastWords } = activity
  if (traffic === undefined) return undecided(`no service ever got a record: ${lastWords}`)
  const left = leftTraces(definition, history, outside, traffic)
  const comparison = COMPARISON.in(outside)
  const { missed, late = new Set<number>() } = comparison
  const isDefault = usesDefaultCheck(definition)
  const owed = processedRecords({ ...left, traces: TRACES.in(outside) })
  const { observed, findings: askedFor } = observationsOf(definition, left, owed, context, outside)
  const stalls = [...withoutProgress(traffic, activity)]
  const skipped = (owed.length === 0 || traffic.reads === 0) && stalls.length === 0 ? [...findSkipped(left)] : []
  const refused = whyNoneAccepted(definition, outside) ?? whyStepsRefused(outside, context.faultFreeUntil !== Infinity)
  const noneAccepted = !definition.feeds.some(feed => hasSingleRecords(definition, feed)) ? refused : undefined
  const unknown =
    skipped.length > 0
      ? undefined
      : whyUnknown({ traffic, activity, left, comparison, owed: owed.length, isDefaultCheck: isDefault, noneAccepted })
  if (unknown !== undefined) return { ...undecided(unknown.reason), ...unknown, ...observed }
  const byDefault = () =>
    withNeverCommits(
      withOffByOne(findUnhandled({ ...left, missed, late }), traffic.ownOffsets),
      traffic.rereads,
      definition,
    )
  const ofUser = skipped.length > 0 ? [] : userJudgement(outside).findings
  const tooEarly = stalls.length === 0 ? undefined : traffic.settings.whyTooEarly
  const builtIn = [
    ...(tooEarly === undefined ? stalls : []),
    ...askedFor,
    ...(skipped.length > 0 || !isDefault ? skipped : byDefault()),
    ...(isDefault ? findUnhandledRequests({ ...left, missed, late }) : []),
  ]
  const findings = [...builtIn, ...ofUser]
  const judged = judgeFindings(
    {
      name,
      findings,
      requires,
      allowed: allowedBy(definition),
      written: traffic.writtenTopics,
      attribute: attribution(isDefault ? ofUser : findings, stalls, { traffic, activity, entries }),
      ...(isDefault ? { breachesOf: breachesById(traffic, ofUser) } : {}),
    },
    context,
    outside,
  )
  const result = markBuiltIn(judged, builtIn)
  if (refused !== undefined && result.verdict === 'valid')
    return { ...result, verdict: 'unknown', reason: refused, ...observed }
  if (tooEarly === undefined) return { ...result, ...observed }
  const reason = `${stalls[0]!.title} They may still recover: ${tooEarly}`
  return { ...result, verdict: result.verdict === 'invalid' ? 'invalid' : 'unknown', reason, ...observed }
}

/** A user's check may use the same anomaly names, so a finding is recognized by its evidence object. */
function markBuiltIn(result: CheckResult, builtIn: readonly Pick<UserFinding, 'evidence'>[]): CheckResult {
  const evidence = new Set(builtIn.map(finding => finding.evidence))
  return {
    ...result,
    findings: result.findings.map(one => (evidence.has(one.evidence) ? { ...one, isBuiltIn: true } : one)),
  }
}

/** What every verdict comes with, and the findings of the checks that `ordered` and `limits` ask for. */
function observationsOf(
  definition: ServiceDefinition,
  { history, unchecked = new Set(), requests = [] }: LeftTraces,
  owed: readonly ProcessedRecord[],
  { faultFreeUntil = 0 }: CheckContext,
  outside: ReadonlyOutside,
) {
  const isDefault = usesDefaultCheck(definition)
  const order = checkKeyOrder(definition, outside)
  const { notes, findings } = withoutFaults({ history, outside }, faultFreeUntil, definition.limits)
  const written = (definition.writes ?? []).map(topic => `topic ${topic.name}`)
  const requestIds = new Set(requests.map(({ id }) => id))
  const sideEffects: PlaceCounts = {
    ...countPlaces(owed, COMPARISON.in(outside).required, written),
    ...(definition.requests?.length || requests.length > 0
      ? { requests: owed.filter(({ id }) => requestIds.has(id)).length }
      : {}),
    ...(isDefault && unchecked.size > 0 ? { unchecked: [...unchecked] } : {}),
    ...(!isDefault && TRACES.in(outside).length > 0 ? { hasOthers: true } : {}),
    ...(definition.ordered ? { orderedPairs: order.pairs } : {}),
  }
  return {
    observed: { sideEffects, ...(notes.length === 0 ? {} : { notes }) },
    findings: [...order.findings, ...findings],
  }
}

/** Whoever accepts lost records also accepts those that a new group skips. */
export const allowedBy = ({ allowed = [] }: ServiceDefinition): readonly string[] =>
  allowed.includes('never-handled') ? [...allowed, NEW_GROUP] : allowed

/** Only for findings of the default check. */
const idOf = ({ evidence }: UserFinding): number | undefined => (evidence as { readonly id?: number } | undefined)?.id

/** The default check follows ids, and the traffic shows at which offsets an id has been. */
function breachesById({ records }: ServiceTraffic, ofUser: readonly UserFinding[]): NonNullable<Judging['breachesOf']> {
  return (found, breaches, log) => {
    const id = idOf(found)
    if (id === undefined || breaches.length === 0 || ofUser.includes(found)) return undefined
    const isLack = found.anomaly === 'never-handled' || found.anomaly === NEW_GROUP
    return [isLack ? records.causeOfLack(id, breaches, log) : records.causeOfSurplus(id, breaches, log)]
  }
}

interface Observed {
  readonly traffic: ServiceTraffic
  readonly activity: ServiceActivity
  readonly entries: ReadonlyMap<string, string>
}

/** @param stalls our own findings: a user's check may yield others with the same name */
function attribution(
  ofUser: readonly UserFinding[],
  stalls: readonly UserFinding[],
  { traffic, activity: { failedPrograms }, entries }: Observed,
): NonNullable<Judging['attribute']> {
  const { sights, blockages, abortedIds, neverRead: unread = [], wasRebalancing, livelock } = traffic
  const bugs = new ClientBugs({ entries, sights, blockages: blockages.all, abortedIds })
  return (finding, found) => {
    if (stalls.includes(found) && livelock !== undefined) return bugs.mention(finding)
    if (stalls.includes(found)) return bugs.ofStall(finding, { unread, failedPrograms, wasRebalancing })
    if (ofUser.includes(found)) return bugs.ofOwnCheck(finding)
    return found.anomaly === 'handled-twice' || found.anomaly === 'commit-off-by-one'
      ? bugs.ofRepetition(finding, idOf(found)!)
      : bugs.mention(finding)
  }
}

function* withoutProgress(traffic: ServiceTraffic, activity: ServiceActivity): Iterable<UserFinding> {
  if (!isStuck(traffic, activity)) return
  const neverRead = (traffic.neverRead ?? []).map(({ text }) => text)
  const { failedPrograms, lastWords } = activity
  const { livelock } = traffic
  yield {
    anomaly: 'no-progress',
    title:
      neverRead.length > 0
        ? `The services never read all records of ${neverRead.join(', ')}.`
        : failedPrograms.length > 0
          ? `The services did not stay up: all processes of ${failedPrograms.join(' and ')} ended with an error.`
          : 'The group of the services was still in a rebalance when their time was over.',
    because:
      livelock === undefined
        ? `All faults had ended, and the cluster worked; however, ${lastWords}.`
        : 'A process got the same records again and again, and no fault made it do so. The trial was ended early.',
    evidence: {
      neverRead,
      unread: (traffic.neverRead ?? []).flatMap(({ at }) => at ?? []),
      failedPrograms,
      ...(livelock && { livelock: { ...livelock } }),
    },
  }
}
