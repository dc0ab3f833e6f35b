/**
 * Detects a service that consumes in the baseline, but never does when a condition makes its start harder, such as
 * Kafka being down. The verdict counts that as a failure to make progress, not as an unknown trial.
 */
import type { RunToCheck } from '../../../../workloads/contract.ts'
import type { ServiceBaseline } from '../../baseline/baseline.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { SERVICE_ACTIVITY } from '../../service-activity.ts'

export function neverStarted(run: RunObservation, baseline: ServiceBaseline, { facts, outside }: RunToCheck): boolean {
  const { startWithoutKafka, startWithoutDatabase, lateTopics } = facts.conditions
  const hadHardStart = (startWithoutKafka ?? startWithoutDatabase ?? lateTopics) !== undefined
  const isUnsupported = SERVICE_ACTIVITY.in(outside).refusal !== undefined
  // Real processes get conditions only after they have worked without them.
  const isStuck = (baseline.gotInput && run.isStuck) || run.realTime?.stall?.evidence !== undefined
  return hadHardStart && !isUnsupported && !run.gotInput && isStuck
}
