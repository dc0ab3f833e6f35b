/**
 * Checks whether real processes recover after they have refused or dead-lettered the last input of an experiment. It
 * sends further records or requests (probes) at growing intervals, and reports a stall if those are refused too.
 * It also waits for the commits of a service that has ended an experiment with lag.
 */
import type { Stall } from '../../../../checkers/stall.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { InputOperation } from '../../../config/input.ts'
import { namedDeadLetters, withoutCredentials } from '../../../service/definition/sinks.ts'
import { settingsOf, sourceOf } from '../../../service/injection/input-steps.ts'
import { sentRequests } from '../../../service/requests/sent-requests.ts'
import { EXPERIMENT_STATE } from '../../../service/workload/experiment-state.ts'
import { PROBED_PARTITIONS } from './input-batches.ts'
import type { RecordWaits } from './record-waits.ts'
import { FIRST_COMMIT_MS, MAX_REFUSAL_MS } from './wait-limits.ts'

/** Each pause between two rounds of probes is this many times as long as the previous pause. */
const GROWTH = 4

/** Feeds records or requests, and waits until the service has handled them. @returns their ids */
type Send = (steps: readonly InputOperation[]) => Promise<readonly number[]>

/** @param ids the ids of the experiment's records and requests, in the order in which they were sent */
export async function probeRecovery(
  waits: RecordWaits,
  ids: readonly number[],
  probes: readonly InputOperation[],
  send: Send,
): Promise<Stall | undefined> {
  const { cluster, expected } = waits
  // Input can only be fed in the order of its ids, so the feeds and routes are probed one after the other.
  for (const [source, own] of groupBy(probes, probe => cluster.masks.hideInName(sourceOf(probe)))) {
    const sent = ids.filter(id => cluster.tracker.feedOf(id) === source)
    const lastByTarget = new Map(sent.map(id => [targetOf(waits, id), id]))
    // The input explains a refusal that the baseline has too, but a 422 there does not explain a 503.
    const usual = new Set([undefined, ...expected.baselineIdsOf(source).map(id => refusalOf(waits, id))])
    if ([...lastByTarget.values()].every(id => usual.has(refusalOf(waits, id)))) continue
    const stall = await probeSource(waits, own, send)
    if (stall !== undefined) return stall
  }
  return undefined
}

async function probeSource(waits: RecordWaits, probes: readonly InputOperation[], send: Send) {
  const { cluster, definition } = waits
  const { recoveryMs } = definition
  const isRequest = probes[0]!.f === 'request'
  const { service = definition.name } = settingsOf(definition, probes[0]!)
  // The load balancer gives consecutive requests to different instances.
  const instances = [...cluster.instances.values()].filter(({ program = service }) => program === service)
  const width = isRequest ? Math.min(instances.length, probes.length / 2) : PROBED_PARTITIONS
  const rounds = Math.floor(probes.length / width)
  const waitedMs = recoveryMs ?? MAX_REFUSAL_MS
  // A request that still waits for its response has not been refused yet.
  const isAccepted = (one: number): boolean =>
    refusalOf(waits, one) === undefined && (!isRequest || cluster.tracker.outcomeOf(one) === 'accepted')
  const recovered = new Set<string | undefined>()
  let id: number | undefined
  for (let round = 0; round < rounds; round++) {
    if (round > 0) await cluster.sleep((waitedMs * (GROWTH - 1) * GROWTH ** (round - 1)) / (GROWTH ** (rounds - 1) - 1))
    const sent = await send(probes.slice(round * width, (round + 1) * width))
    for (const one of sent) if (isAccepted(one)) recovered.add(targetOf(waits, one))
    id = sent.find(one => !recovered.has(targetOf(waits, one)))
    if (id === undefined) return undefined
  }
  const evidence = recoveryMs !== undefined && ({ evidence: 'recovery-time' } as const)
  return {
    id: id!,
    waitedMs,
    refusal: refusalOf(waits, id!) ?? 'no response',
    ...(isRequest && { isRequest }),
    ...evidence,
  }
}

/**
 * Waits for a commit in each partition that still has lag from an experiment, and records a wait that was in vain for
 * the verdict. The end of the run cannot show this, because the kill of a later experiment repairs the service.
 * @param trailers the subset of `ids` that were sent after the faults
 */
export async function awaitCommits(waits: RecordWaits, ids: readonly number[], trailers: readonly number[]) {
  const { cluster, definition } = waits
  const { tracker } = cluster
  // The wait is long, so a run has only one that is in vain.
  if (EXPERIMENT_STATE.in(cluster.trial.outside).commitWait !== undefined) return
  // No further record follows the trailers, so a correct service need not repeat a commit of them that has failed.
  const isUntried = (id: number): boolean =>
    !tracker.isCommitted(id) && !tracker.messagesOf(id).some(({ kind }) => kind === 'commit')
  const fetched = ids.filter(id => !tracker.isRequest(id) && waits.isFetched(id))
  const uncommitted = (): readonly number[] =>
    [...groupBy(fetched, id => tracker.partitionOf(id)).values()].flatMap(own => {
      const later = own.filter(id => trailers.includes(id))
      const hasLag = own.some(id => !later.includes(id) && !tracker.isCommitted(id))
      return hasLag && later.every(isUntried) ? later : []
    })
  const isOver = (): boolean => uncommitted().length === 0 || !waits.canContinue
  const waitedMs = definition.recoveryMs ?? FIRST_COMMIT_MS
  if (!isOver()) await waits.until('a commit of offsets', isOver, waitedMs)
  if (!isOver()) cluster.recordEvent({ commitWait: { ids: uncommitted(), waitedMs, endedAt: cluster.now } })
}

/** The instance that got a request, or the partition of a record. */
const targetOf = ({ cluster: { tracker } }: RecordWaits, id: number): string | undefined =>
  tracker.isRequest(id) ? tracker.messagesOf(id)[0]?.host : tracker.partitionOf(id)

function refusalOf({ cluster, definition, expected }: RecordWaits, id: number): string | undefined {
  if (cluster.tracker.hasFailed(id)) {
    const status = sentRequests(cluster.trial.outside).find(one => one.id === id)?.response?.status
    return status === undefined ? 'no response' : `status ${status}`
  }
  const written = cluster.tracker.messagesOf(id).flatMap(({ kind, sink }) => (kind === 'write' && sink) || [])
  const [sink] = namedDeadLetters(definition, written)
  return sink === undefined || !expected.hasMissingWrite(id)
    ? undefined
    : `a dead letter in ${withoutCredentials(sink)}`
}
