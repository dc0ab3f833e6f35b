/** Why a service has stalled, by the evidence that its run has collected while it waited. */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { type CauseCode, causeOf } from '../../checkers/catalogue/mistakes.ts'
import type { Stall } from '../../checkers/stall.ts'
import { untimed } from '../story/story.ts'
import { lateStart } from './late-start.ts'
import type { Detector } from './scene.ts'
import { timeSpan } from '../../src/base/words.ts'

export const stalledProcess: Detector = scene => {
  const { finding } = scene
  const { stall } = serviceEvidence(finding)
  if (finding.anomaly !== 'no-progress' || stall === undefined) return []
  const { id, partition, offset } = stall
  const skipped = partition === undefined || offset === undefined ? [] : lateStart({ id, partition, offset }, scene)
  if (skipped.length > 0) return skipped
  const [code, text] = explain(stall)
  return [{ cause: causeOf(code, text, { ...stall }), steps: [untimed({ code: 'cause' }, text)] }]
}

function explain({
  id,
  evidence,
  error,
  times,
  lastPoint,
  isRequest,
  refusal,
  waitedMs,
}: Stall): readonly [CauseCode, string] {
  const errors = error === undefined ? '' : ` Since the last progress it has had this error ${times} times: ${error}`
  if (evidence === 'exits') return ['process-fails', `The process has ended ${times} times with ${error}.`]
  if (evidence === 'stopped-fetching')
    return ['consumer-stopped', `The process runs, but its consumer sends no fetch or heartbeat any more.${errors}`]
  if (evidence === 'repeats-error') return ['error-repeats', `The service does not get past record ${id}.${errors}`]
  if (refusal !== undefined) {
    const [code, step] = isRequest
      ? (['server-unavailable', 'request'] as const)
      : (['error-repeats', 'record'] as const)
    const later = `After ${timeSpan(waitedMs)} without faults (\`recoveryMs\`), new ones still end with ${refusal}.`
    return [code, `The service has refused ${step} ${id}. ${later}`]
  }
  if (isRequest === true) return ['server-unavailable', `The service has refused request ${id}, or has not responded.`]
  const last = lastPoint === undefined ? 'No instance has fetched it' : `Its last injection point was '${lastPoint}'`
  return ['stuck-partition', `Record ${id} waits. ${last}.`]
}
