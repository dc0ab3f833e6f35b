/** Checks whether a service was stuck when the time of its trial was over, and builds the `no-progress` findings. */
import type { ServiceFinding } from '../../service-finding.ts'
import { timeSpan } from '../../../base/text/words.ts'
import type { Stall, StallEvidence } from '../../../../checkers/stall.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { ServiceComparison } from '../comparison.ts'
import { serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import { coded } from '../../../../checkers/verdict.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { Check, CheckedTrial } from '../check.ts'
import type { ActivityRecord } from '../../record/service-record.ts'
import type { TrafficRecord } from '../../record/traffic-record.ts'

export const checkProgress: Check = checked => {
  const { run, comparison, references, traffic, activity } = checked
  const stalls = run.isStuck ? [noProgress(traffic, activity)] : references.earlyStalls
  const whyTooEarly = stalls.length > 0 ? traffic.whyTooEarly : undefined
  const mayRecover = whyTooEarly && `${stalls[0]!.title} They may still recover: ${whyTooEarly}`
  return {
    findings: [...provenStalls(run, comparison), ...(whyTooEarly === undefined ? stalls : [])],
    whyPartlyChecked: coded('not-recovered', mayRecover),
    explainsIdleness: neverStarted(checked),
  }
}

/** Whether the service consumes in the baseline, but never does under a condition that makes its start harder. */
function neverStarted({ run, baseline, trial }: CheckedTrial): boolean {
  const { startWithoutKafka, startWithoutDatabase, lateTopics } = trial.facts.conditions
  const hadHardStart = (startWithoutKafka ?? startWithoutDatabase ?? lateTopics) !== undefined
  // Real processes get conditions only after they have worked without them.
  const isStuck = (baseline.gotInput && run.isStuck) || run.realTime?.stall?.evidence !== undefined
  return hadHardStart && !run.gotInput && isStuck
}

/** Whether a built-in finding comes from `noProgress`. */
export const isStall = (finding: UserFinding): boolean =>
  finding.anomaly === 'no-progress' && serviceEvidence(finding).stall === undefined

/** Reports a simulated service that has left records unread, keeps exiting, or never finishes a rebalance. */
export function noProgress(traffic: TrafficRecord, activity: ActivityRecord): ServiceFinding<'no-progress'> {
  const neverRead = traffic.neverRead.map(({ text }) => text)
  const { failedPrograms, lastOutput } = activity
  const { livelock } = traffic
  return {
    anomaly: 'no-progress',
    title: stallTitle(neverRead, failedPrograms),
    because:
      livelock === undefined
        ? `At the end no fault was in effect, and the cluster worked; however, ${lastOutput}.`
        : 'A process got the same records again and again, and no fault made it do so. The trial was ended early.',
    evidence: {
      neverRead,
      unread: traffic.neverRead.flatMap(({ at }) => at ?? []),
      failedPrograms,
      ...(livelock && { livelock: { ...livelock } }),
    },
  }
}

function stallTitle(neverRead: readonly string[], failedPrograms: readonly string[]): string {
  if (neverRead.length > 0) return `The services never finished all records of ${neverRead.join(', ')}.`
  if (failedPrograms.length > 0)
    return `The services did not stay up: all processes of ${failedPrograms.join(' and ')} ended with an error.`
  return 'The group of the services was still in a rebalance when their time was over.'
}

const STALL_REASONS: Readonly<Record<StallEvidence, string>> = {
  'stopped-fetching': 'the process runs, and its consumer sends no more requests',
  'repeats-error': 'the service keeps getting the same error',
  'repeats-batch': 'its batch outlasts a timeout of the group, so the service repeats it and never commits it',
  exits: 'the process keeps ending with an error',
  'recovery-time': 'the service has not recovered within its `recoveryMs`',
}

/**
 * Reports the step at which a real process has stalled. A stall without evidence is no failure, and its finding only
 * tells the report which step to show.
 */
export function stallFinding(stall: Stall): ServiceFinding<'no-progress'> {
  const { id, partition, offset, waitedMs, evidence, isRequest, refusal } = stall
  const unread = partition === undefined || offset === undefined ? [] : [{ partition, offset }]
  const where = unread.length === 0 ? '' : `, at offset ${offset} of ${partition},`
  const state = refusal === undefined ? 'still waits' : `has ended with ${refusal}`
  const what = isRequest === true ? `it has not accepted request ${id}` : `record ${id}${where} ${state}`
  return {
    anomaly: 'no-progress',
    title: `The service made no progress for ${timeSpan(waitedMs)}: ${what}.`,
    because:
      evidence === undefined
        ? 'All faults had ended. That is a failure only if `recoveryMs` limits the time for a recovery.'
        : `At the end no fault was in effect, and the cluster worked; however, ${STALL_REASONS[evidence]}.`,
    evidence: { id, neverRead: [], unread, failedPrograms: [], stall: { ...stall } },
  }
}

/**
 * Returns the finding for a stall of real processes, if there is evidence that they are stuck. For a refused step, the
 * evidence is that a reference run accepts it.
 */
function provenStalls({ realTime }: RunObservation, { acceptsRefusedStep }: ServiceComparison) {
  const stall = realTime?.stall
  if (stall === undefined) return []
  if (stall.refusal === undefined || acceptsRefusedStep === undefined)
    return stall.evidence ? [stallFinding(stall)] : []
  return acceptsRefusedStep ? [stallFinding({ ...stall, evidence: 'recovery-time' })] : []
}
