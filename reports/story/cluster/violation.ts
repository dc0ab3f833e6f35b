/**
 * Reads where and when a monitor saw a violation of a Kafka invariant, and finds the earlier violations that may have
 * led to it.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'

export interface MonitorFinding {
  readonly finding: Finding
  /** The host whose state was wrong. */
  readonly node: string
  readonly time: number
  readonly partition: string | undefined
}

/** Returns undefined unless the finding is a monitor's. */
export function violationOf(finding: Finding): MonitorFinding | undefined {
  const { node, time, topic, partition } = evidenceOf(finding)
  if (finding.isUsers === true || typeof node !== 'string' || typeof time !== 'number') return undefined
  const named = typeof topic === 'string' && typeof partition === 'number' ? partitionName(topic, partition) : undefined
  return { finding, node, time, partition: finding.key ?? named }
}

/** Returns whether the violation concerns the KRaft metadata quorum, rather than a partition of a user's topic. */
export const isQuorumViolation = ({ finding: { anomaly } }: MonitorFinding): boolean =>
  anomaly === 'voter-breaks-rule' || anomaly === 'metadata-regression'

/**
 * Returns the earlier violations in order of time. They concern the same record, the same partition as a whole, or the
 * metadata log, on which every partition depends.
 */
export function violationsBefore(
  { finding, time, partition }: MonitorFinding,
  findings: readonly Finding[],
): MonitorFinding[] {
  const isAboutSameRecord = (other: MonitorFinding): boolean =>
    partition !== undefined &&
    other.partition === partition &&
    (other.finding.offset ?? finding.offset) === finding.offset
  return findings
    .flatMap(other => (other.status === finding.status ? (violationOf(other) ?? []) : []))
    .filter(other => other.time < time && (isAboutSameRecord(other) || isQuorumViolation(other)))
    .sort((a, b) => a.time - b.time)
}
