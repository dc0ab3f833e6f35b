/**
 * Names the causes of a finding about a user's code. Each detector looks for the evidence of some entries of the
 * catalogue of mistakes (checkers/catalogue/mistakes.ts). To name a further mistake, add its entry and its detector.
 */
import { callEvidenceOf, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { isOfClientRule } from '../../checkers/clients/client-causes.ts'
import { findSubject, holds } from '../story/find-subject.ts'
import { recordCase, type ServiceRun } from '../story/service-steps.ts'
import { isHarness } from '../story/telling-events.ts'
import { factsOf } from '../story/user-facts.ts'
import { workLog } from '../story/work-log.ts'
import { firstDifferenceCause, isContradicted, overtakenWrite, repeatedWrite } from './first-difference.ts'
import { withClientAdvice } from './client-advice.ts'
import { droppedByClient } from './dropped-by-client.ts'
import { keyInParallel } from './key-order.ts'
import { lostByKafka } from './lost-by-kafka.ts'
import { lostRequest } from './lost-request.ts'
import { lostSend } from './lost-send.ts'
import { lostWork } from './lost-work.ts'
import { racingDeliveries } from './races.ts'
import { repeatedByKafka } from './repeated-by-kafka.ts'
import { repeatedWork } from './repeated-work.ts'
import type { Detector, FoundCause, Scene } from './scene.ts'
import { slowHandler } from './slow-handler.ts'
import { staleView } from './stale-view.ts'
import { stalledProcess } from './stalled-process.ts'
import { stuckPartitions } from './stuck-partitions.ts'
import { beganAtEnd, callWithoutTimeout, endlessLoop, oldTimestamp, repeatedInput } from './told-by-finding.ts'
import { unreadResult } from './unread-topics.ts'
import { stateCauses } from './wrong-state.ts'

/** The first that finds anything has the last word: those that explain more come before those that they lead to. */
const DETECTORS: readonly Detector[] = [
  endlessLoop,
  stalledProcess,
  oldTimestamp,
  beganAtEnd,
  callWithoutTimeout,
  slowHandler,
  stuckPartitions,
  unreadResult,
  keyInParallel,
  droppedByClient,
  lostByKafka,
  lostSend,
  lostRequest,
  lostWork,
  repeatedInput,
  repeatedByKafka,
  racingDeliveries,
  repeatedWork,
]

export function findCauses(
  run: ServiceRun & Pick<Scene, 'difference'>,
  textOf: Scene['textOf'],
): readonly FoundCause[] {
  const { finding, timeline, trace } = run
  const given = (finding.causes ?? []).map(cause => ({ cause }))
  // What a bug of Kafka or of a client library has caused is no mistake of the user.
  if (finding.isUsers !== true || finding.known !== undefined || finding.guarantee !== null) return given
  // The detectors follow a record, and would take a number in the title for its id.
  if (finding.historyChecker !== undefined && finding.records === undefined) return given
  const ofCalls = callEvidenceOf(finding)
  if (ofCalls !== undefined) return [...staleView(ofCalls, run), ...given].slice(0, 1)
  const reads = factsOf('client-polled', 'polled', timeline, trace).filter(
    ({ data, event }) => data.isFetched === true && !isHarness(event.host),
  )
  const subject = finding.anomaly === 'no-progress' ? undefined : findSubject(finding, [], timeline)
  const record = subject?.record ?? undefined
  const own = record === undefined ? [] : reads.filter(read => holds(read, record))
  const told = own.length === 0 ? undefined : recordCase(subject!, record!, own, run)
  const scene: Scene = { ...run, told, reads, attempts: workLog(run).works, textOf }
  // The wire has shown what the client did, and the other detectors would blame the application.
  if (given.some(({ cause }) => isOfClientRule(cause))) {
    // A consumer that is configured to begin at the end skips records too, and that is no bug of its library.
    const [start] = given.some(({ cause }) => cause.code === 'client-skips') ? beganAtEnd(scene) : []
    return start === undefined ? given : [{ ...start, cause: withClientAdvice(start.cause, scene) }]
  }
  const state = stateEvidenceOf(finding)
  // The other detectors follow an id, and would take a write without it for a missing write.
  const named = state === undefined ? DETECTORS : [() => stateCauses(state, scene), repeatedWrite, overtakenWrite]
  for (const detect of [...named, ...(given.length > 0 ? [] : [firstDifferenceCause])]) {
    const found = detect(scene).filter(({ cause }) => !isContradicted(cause, scene))
    if (found.length === 0) continue
    const steps = found.flatMap(one => one.steps ?? [])
    // The wire has shown a wrong setting of a client, which leads to what the detectors find.
    if (given.length > 0) return [{ ...given[0]!, steps }]
    // Several partitions may have the same cause. Any other is a symptom of the first.
    const same = found.filter(({ cause }) => cause.code === found[0]!.cause.code)
    return same.map(one => ({ ...one, cause: withClientAdvice(one.cause, scene) }))
  }
  return given.slice(0, 1)
}
