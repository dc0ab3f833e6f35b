/**
 * Checks whether real processes recover after they have refused or dead-lettered the last input of an experiment. It
 * sends further records or requests (recovery probes) at growing intervals, and reports a stall if those are refused
 * too. It also waits for the commits of a service that has ended an experiment with consumer lag.
 */
import type { Stall } from '../../../../checkers/stall.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { InputOperation } from '../../../config/input.ts'
import { namedDeadLetters } from '../../../service/definition/sinks.ts'
import { settingsOf, sourceOf } from '../../../service/hosting/injection/input-steps.ts'
import { sentRequests } from '../../../service/hosting/requests/sent-requests.ts'
import { PROBED_PARTITIONS } from '../input-batches.ts'
import type { RecordWaits } from './record-waits.ts'
import { FIRST_COMMIT_MS, MAX_REFUSAL_MS } from '../wait-limits.ts'

/**
 * Each pause between two attempts is this many times as long as the previous one. Three attempts within 63 s, for
 * example, are made at 0 s, 12.6 s and 63 s.
 */
const GROWTH = 4

/** Feeds records or requests, and waits until the service has handled them. @returns their ids */
type Send = (steps: readonly InputOperation[]) => Promise<readonly number[]>

/**
 * Probes each feed or route whose latest input was refused at some instance or partition.
 * @param ids the ids of the experiment's records and requests, in the order in which they were sent
 */
export async function probeRecovery(
  waits: RecordWaits,
  ids: readonly number[],
  probes: readonly InputOperation[],
  send: Send,
): Promise<Stall | undefined> {
  const { cluster, expected } = waits
  // Input can only be fed in the order of its ids, so the feeds and routes are probed one after the other.
  for (const [source, group] of groupBy(probes, probe => cluster.masks.hideInName(sourceOf(probe)))) {
    const sent = ids.filter(id => cluster.tracker.feedOf(id) === source)
    const lastByReceiver = new Map(sent.map(id => [receiverOf(waits, id), id]))
    // The input explains a refusal that the baseline has too, but a 422 there does not explain a 503.
    const baselineRefusals = new Set([undefined, ...expected.baselineIdsOf(source).map(id => refusalOf(waits, id))])
    if ([...lastByReceiver.values()].every(id => baselineRefusals.has(refusalOf(waits, id)))) continue
    const stall = await probeSource(waits, group, send)
    if (stall !== undefined) return stall
  }
  return undefined
}

/** Sends the probes of one feed or route, until each instance or partition has accepted one. */
async function probeSource(
  waits: RecordWaits,
  probes: readonly InputOperation[],
  send: Send,
): Promise<Stall | undefined> {
  const { cluster, definition } = waits
  const { recoveryMs } = definition
  const isRequest = probes[0]!.f === 'request'
  const { service = definition.name } = settingsOf(definition, probes[0]!)
  // The load balancer gives consecutive requests to different instances.
  const instances = [...cluster.instances.values()].filter(({ program = service }) => program === service)
  const probesPerAttempt = isRequest ? Math.min(instances.length, probes.length / 2) : PROBED_PARTITIONS
  const attempts = Math.floor(probes.length / probesPerAttempt)
  const waitedMs = recoveryMs ?? MAX_REFUSAL_MS
  // A request that still waits for its response has not been refused yet.
  const isAccepted = (one: number): boolean =>
    refusalOf(waits, one) === undefined && (!isRequest || cluster.tracker.outcomeOf(one) === 'accepted')
  const recovered = new Set<string | undefined>()
  let id: number | undefined
  for (let attempt = 0; attempt < attempts; attempt++) {
    if (attempt > 0) await cluster.sleep(pauseBefore(attempt, attempts, waitedMs))
    const sent = await send(probes.slice(attempt * probesPerAttempt, (attempt + 1) * probesPerAttempt))
    for (const step of sent) if (isAccepted(step)) recovered.add(receiverOf(waits, step))
    id = sent.find(one => !recovered.has(receiverOf(waits, one)))
    if (id === undefined) return undefined
  }
  let stall: Stall = { id: id!, waitedMs, refusal: refusalOf(waits, id!) ?? 'no response' }
  if (isRequest) stall = { ...stall, isRequest }
  // The refusals only prove a failure if the definition says how soon the service must recover.
  return recoveryMs === undefined ? stall : { ...stall, evidence: 'recovery-time' }
}

/** The pauses form a geometric series whose sum is `totalMs`. */
const pauseBefore = (attempt: number, attempts: number, totalMs: number): number =>
  (totalMs * (GROWTH - 1) * GROWTH ** (attempt - 1)) / (GROWTH ** (attempts - 1) - 1)

/**
 * Waits for a commit in each partition that still has lag from an experiment. If none comes, that is recorded for the
 * verdict. The end of the run cannot show this, because the kill of a later experiment repairs the service.
 * @param trailers the subset of `ids` that were sent after the faults
 */
export async function awaitCommits(waits: RecordWaits, ids: readonly number[], trailers: readonly number[]) {
  const { cluster, definition } = waits
  const { tracker } = cluster
  // The wait is long, so it is left out once it has timed out in this run.
  if (cluster.trial.runState.experiments.commitWait !== undefined) return
  // No further record follows the trailers, so a correct service need not repeat a commit of them that has failed.
  const hasNoCommitAttempt = (id: number): boolean =>
    !tracker.isCommitted(id) && !tracker.messagesOf(id).some(({ kind }) => kind === 'commit')
  const fetched = ids.filter(id => !tracker.isRequest(id) && waits.isFetched(id))
  const uncommitted = (): readonly number[] =>
    [...groupBy(fetched, id => tracker.partitionOf(id)).values()].flatMap(group => {
      const trailing = group.filter(id => trailers.includes(id))
      const hasLag = group.some(id => !trailing.includes(id) && !tracker.isCommitted(id))
      return hasLag && trailing.every(hasNoCommitAttempt) ? trailing : []
    })
  const isOver = (): boolean => uncommitted().length === 0 || !waits.canContinue
  const waitedMs = definition.recoveryMs ?? FIRST_COMMIT_MS
  if (!isOver()) await waits.until('a commit of offsets', isOver, waitedMs)
  if (!isOver()) cluster.recordEvent({ commitWait: { ids: uncommitted(), waitedMs, endedAt: cluster.now } })
}

/** The instance that got a request, or the partition of a record. */
const receiverOf = ({ cluster: { tracker } }: RecordWaits, id: number): string | undefined =>
  tracker.isRequest(id) ? tracker.messagesOf(id)[0]?.host : tracker.partitionOf(id)

/** Describes how the service has refused this input, or returns undefined if it has not. */
function refusalOf({ cluster, definition, expected }: RecordWaits, id: number): string | undefined {
  if (cluster.tracker.hasFailed(id)) {
    const status = sentRequests(cluster.trial.runState).find(one => one.id === id)?.response?.status
    return status === undefined ? 'no response' : `status ${status}`
  }
  const written = cluster.tracker.messagesOf(id).flatMap(({ kind, sink }) => (kind === 'write' && sink) || [])
  const [sink] = namedDeadLetters(definition, written)
  return sink === undefined || !expected.hasMissingWrite(id) ? undefined : `a dead letter in ${sink}`
}
