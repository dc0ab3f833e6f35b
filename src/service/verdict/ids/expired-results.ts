/** Rewords the finding about a lost result if the service did write the result, and Kafka's retention deleted it. */
import { serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { CheckedStep } from './check-ids.ts'

/** Returns the reworded finding, or undefined if retention has removed no record that the step lacks. */
export function asExpired(loss: UserFinding, step: CheckedStep, run: RunObservation): UserFinding | undefined {
  const { id, missed, hasResult, request } = step
  const { writes, expiredSegments = [] } = run
  for (const { partition, baseOffset, nextOffset, largestTimestamp: timestamp, retentionMs } of expiredSegments) {
    const isRemoved = writes.some(
      ({ sink, ids, stored }) =>
        ids.has(id) &&
        (!hasResult || missed.includes(sink)) &&
        stored?.partition === partition &&
        stored.offset >= baseOffset &&
        stored.offset < nextOffset,
    )
    if (!isRemoved) continue
    return {
      ...loss,
      title: `Retention removed the result of ${request === undefined ? 'record' : 'request'} ${id} from ${partition}.`,
      because:
        `The newest timestamp in its segment was ${new Date(timestamp).toISOString()}, and the topic has ` +
        `retention.ms=${retentionMs}.`,
      evidence: { ...serviceEvidence(loss), expired: { partition, timestamp, retentionMs } },
    }
  }
  return undefined
}
