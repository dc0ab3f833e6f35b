/**
 * Names the causes of a finding about a user's code. Each detector looks for the evidence of some entries of the
 * catalogue of mistakes (checkers/catalogue/mistakes.ts). To name a further mistake, add its entry and its detector,
 * and say in `refinements.ts` which causes it explains, and in `service-predictions.ts` what would refute it.
 */
import { callEvidenceOf, serviceEvidence, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { refines } from '../../checkers/catalogue/refinements.ts'
import { isOfClientRule } from '../../checkers/clients/client-causes.ts'
import { findSubject, containsRecord } from '../story/find-subject.ts'
import { recordActivity, type ServiceRun } from '../story/service/service-run.ts'
import { isUserAnomaly } from '../story/finding-fields.ts'
import { isHarmless } from './harmless-damage.ts'
import { isHarness } from '../story/host-names.ts'
import { observedEvents } from '../story/observed-events.ts'
import { attemptLog } from '../story/service/attempt-log.ts'
import { overtakenWrite, repeatedWrite } from './state/first-difference.ts'
import { abortedRead } from './aborted-read.ts'
import { chooseClaims } from './choose-claims.ts'
import { withClientAdvice } from './client-advice.ts'
import { droppedByClient } from './losses/dropped-by-client.ts'
import { expiredCredential } from './stalls/expired-credential.ts'
import { seeksBack } from './stalls/fetch-controls.ts'
import { keyInParallel, passedAfterCommit } from './state/key-order.ts'
import { lostByKafka } from './cluster/lost-by-kafka.ts'
import { lostRequest } from './losses/lost-request.ts'
import { lostSend } from './losses/lost-send.ts'
import { lostWork } from './losses/lost-work.ts'
import { overtakenRow } from './state/overtaken-row.ts'
import { unlessOvertaken } from './losses/overtaken-work.ts'
import { overwritten } from './state/overwritten.ts'
import { racingDeliveries } from './state/races.ts'
import { passedByCursor } from './losses/relays.ts'
import { repeatedByKafka } from './cluster/repeated-by-kafka.ts'
import { repeatedWork } from './repeated-work.ts'
import type { Detector, FoundCause, DetectorContext } from './detector.ts'
import { holdsForScripts, scriptContext } from './suites/script-context.ts'
import { isConfirmed } from './service-predictions.ts'
import { slowHandler } from './stalls/slow-handler.ts'
import { staleView } from './state/stale-view.ts'
import { staleWrite } from './state/stale-write.ts'
import { storeUpdatedTwice } from './state/state-store.ts'
import { stuckPartitions } from './stalls/stuck-partitions.ts'
import { beyondLimit } from './account-causes.ts'
import {
  beganAtEnd,
  callWithoutTimeout,
  commitsStopped,
  endlessLoop,
  outputWithoutKey,
  oldTimestamp,
  repeatedInput,
  overtakingStep,
} from './finding-causes.ts'
import { uncommittedOutput } from './uncommitted-output.ts'
import { unreadResult } from './stalls/unread-topics.ts'
import { markedWithoutSend } from './losses/unsent-rows.ts'
import { waitingRecord } from './losses/waiting-record.ts'
import { stateCauses } from './state/wrong-state.ts'

/** Every detector in this list runs, and their order does not affect the result. */
const DETECTORS: readonly Detector[] = [
  endlessLoop,
  oldTimestamp,
  beganAtEnd,
  abortedRead,
  callWithoutTimeout,
  slowHandler,
  stuckPartitions,
  expiredCredential,
  overtakenRow,
  unreadResult,
  keyInParallel,
  passedAfterCommit,
  droppedByClient,
  lostByKafka,
  lostSend,
  lostRequest,
  passedByCursor,
  markedWithoutSend,
  lostWork,
  waitingRecord,
  repeatedInput,
  repeatedByKafka,
  racingDeliveries,
  repeatedWork,
  uncommittedOutput,
  seeksBack,
]

/** @param arrange lets a test run the detectors in another order */
export function findCauses(
  run: ServiceRun & Pick<DetectorContext, 'difference' | 'control'>,
  textOf: DetectorContext['textOf'],
  arrange = (detectors: readonly Detector[]) => detectors,
): readonly FoundCause[] {
  const { finding, timeline, trace } = run
  const given = (finding.causes ?? []).map((cause): FoundCause => ({ cause, proof: [] }))
  // A failure caused by a bug in Kafka or in a client library is not the user's mistake.
  if (finding.isUsers !== true || finding.known !== undefined || finding.guarantee !== null) return given
  // The chain explains this finding. The detectors would mistake a number in its title for a record id.
  if (finding.historyChecker !== undefined && finding.records === undefined) return given
  const ofCalls = callEvidenceOf(finding)
  if (ofCalls !== undefined) return [...staleView(ofCalls, run), ...given].slice(0, 1)
  const ofScripts = given.length === 0 ? scriptContext(run) : undefined
  if (ofScripts !== undefined) {
    const found = arrange([lostWork, repeatedWork]).flatMap(detect => detect(ofScripts))
    return chooseClaims(found, false).filter(({ cause }) => holdsForScripts(cause, ofScripts))
  }
  const reads = observedEvents('client-polled', 'polled', timeline, trace).filter(
    ({ data, event }) => data.isFetched === true && !isHarness(event.host),
  )
  const subject = finding.anomaly === 'no-progress' ? undefined : findSubject(finding, [], timeline)
  const record = subject?.record ?? undefined
  const own = record === undefined ? [] : reads.filter(read => containsRecord(read, record))
  const activity = own.length === 0 ? undefined : recordActivity(subject!, record!, own, run)
  const context: DetectorContext = { ...run, activity, reads, attempts: attemptLog(run).attempts, textOf }
  // The protocol traffic shows that the client library is at fault. The detectors would blame the application.
  if (given.some(({ cause }) => isOfClientRule(cause))) {
    // A consumer that is configured to begin at the end, or is told to seek, shows no bug of its library.
    const [start] = given.some(({ cause }) => cause.code === 'client-skips') ? beganAtEnd(context) : seeksBack(context)
    return start === undefined ? given : [{ ...start, cause: withClientAdvice(start.cause, context) }]
  }
  // Two runs without faults have proved this cause, so no detector need guess one from the trace.
  if (serviceEvidence(finding).overtaken !== undefined) return overtakingStep(context)
  // These findings state their own cause.
  const stated = [...outputWithoutKey(context), ...commitsStopped(context), ...beyondLimit(context)]
  if (stated.length > 0) return stated
  const state = stateEvidenceOf(finding)
  // Wrong state has its own detectors. The general ones follow a record id, and would miss writes that lack it.
  const named =
    state === undefined
      ? DETECTORS
      : [
          () => stateCauses(state, context),
          storeUpdatedTwice,
          repeatedWrite,
          overtakenWrite,
          uncommittedOutput,
          droppedByClient,
        ]
  const claims = arrange(named).flatMap(detect => detect(context).filter(({ cause }) => isConfirmed(cause, context)))
  // Several mistakes end in a stale write, so it is the cause only if it explains all the other claims.
  const stale = claims.every(({ cause }) => refines('stale-write', cause.code)) ? staleWrite(context) : []
  const chosen = chooseClaims([...claims, ...stale], finding.anomaly === 'no-progress').map(one =>
    unlessOvertaken(one, context),
  )
  // A cause that the checker has named, such as a wrong client setting, is the root of what the detectors find.
  if (given.length > 0) return [rootCause(given[0]!, chosen, context)]
  if (chosen.length === 0) return overwritten(context)
  // Add the stall's evidence only now. It names a partition, which `chooseClaims` would take for the claim's own.
  const { stall } = serviceEvidence(finding)
  const tested = isUserAnomaly(finding) ? chosen.filter(({ cause }) => !isHarmless(cause, context)) : chosen
  return tested.map(({ cause, ...found }) => ({
    ...found,
    cause: withClientAdvice({ ...cause, evidence: { ...stall, ...cause.evidence } }, context),
  }))
}

/** Where a consumer begins is a setting, which each client names in its own way. */
const rootCause = ({ cause }: FoundCause, others: readonly FoundCause[], context: DetectorContext): FoundCause => ({
  cause: cause.code === 'begins-at-end' ? withClientAdvice(cause, context) : cause,
  proof: others.flatMap(({ proof }) => proof),
})
