/**
 * All instances crash before an offset commit and stay down. The input resumes shortly before they restart. The clocks
 * jump forward, so committed offsets and keys with a time to live expire. Expired records are deleted by
 * src/service/hosting/workload/expire-input.ts.
 */
import { msToUs } from '../../../base/time.ts'
import { SESSIONS_END_US } from '../../../nemesis/faults/downtime.ts'
import type { Plan } from '../../plan.ts'
import { SENDER } from '../../scenarios/services.ts'
import type { Condition } from '../condition.ts'
import {
  HIDDEN_BY_RESTART,
  keepingProducers,
  timeOfShare,
  withFault,
  withFaultsFrom,
  withGap,
  withoutCleanup,
  withServerSettings,
  WORK_WAIT_US,
  whyNotRestarted,
} from '../gaps.ts'
import { DAY, SECOND } from '../units.ts'

/** At most this much downtime is simulated. The clocks jump over the remainder. */
const SIMULATED_MS = 65 * SECOND
const BEFORE_RETURN_US = msToUs(2_000)
const BEFORE_COMMIT = { on: { kind: 'injection-point', name: 'before OffsetCommit' }, nth: 1, after: 0 } as const

export const downtime: Condition = {
  name: 'downtime',
  isFault: true,
  kind: 'bounded',
  runtimes: ['entry'],
  scale: { unit: 'ms', least: SECOND, most: 8 * DAY, limit: 365 * DAY },
  describe: amount => `the service is down for ${amount}`,
  whyNot: whyNotRestarted,
  hides: [...HIDDEN_BY_RESTART, 'recordAge', 'clockSkew'],
  apply(given, ms, { restarts }) {
    if (!restarts) return given
    const skippedMs = Math.max(0, ms - SIMULATED_MS)
    const at = timeOfShare(given, 0.7)
    const durationUs = msToUs(ms - skippedMs)
    const paused = withGap(withoutCleanup(given), at + 1, Math.max(0, durationUs - BEFORE_RETURN_US))
    const timing = { ...paused.timing, chaosUs: paused.timing.chaosUs + WORK_WAIT_US + BEFORE_RETURN_US }
    const plan = withServerSettings({ ...paused, timing }, { offsetsRetentionCheckIntervalMs: 2 * SECOND })
    return withFaultsFrom(keepingProducers(plan, skippedMs), at, [
      { when: BEFORE_COMMIT, action: { kind: 'delay-message', target: SENDER, durationUs: msToUs(1) } },
      { when: { ...BEFORE_COMMIT, within: WORK_WAIT_US }, action: { kind: 'downtime', skippedMs, durationUs } },
    ])
  },
}

/** Copies the clock jump of a trial to its fault-free reference run, as a correct result may depend on the date. */
export function withJumpOf(trial: Plan, reference: Plan): Plan {
  // The first `downtime` fault only marks the time from which the actual fault waits for a commit.
  const { when, action } = trial.faults.find(fault => fault.action.kind === 'downtime') ?? {}
  if (action?.kind !== 'downtime' || action.skippedMs === 0 || when === undefined || !('at' in when)) return reference
  return [...reference.cluster.servers, ...reference.clients].reduce(
    (plan, { host }) =>
      withFault(plan, {
        when: { at: when.at + SESSIONS_END_US },
        action: { kind: 'clock-step', target: { host }, stepMs: action.skippedMs, durationUs: 0 },
        permanent: true,
      }),
    reference,
  )
}
