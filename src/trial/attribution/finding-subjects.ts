/** The subjects and times of a finding that it does not name itself (checkers/known-issues/subjects.ts). */
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { CoordinatorMap } from '../../../checkers/known-issues/coordinator-map.ts'
import { joinSubjects, type Subjects, subjectsOf } from '../../../checkers/known-issues/subjects.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { ClientSpec } from '../../config/workload.ts'
import type { Plan } from '../../plan/plan.ts'
import type { TrialResult } from '../trial-result.ts'
import { isAsync } from '../../config/workload-kind.ts'

interface Run {
  readonly plan: Plan
  readonly workload: Workload
  readonly findings: readonly Finding[]
  readonly coordinators: CoordinatorMap
}

export function furtherSubjects(finding: Finding, { plan, workload, findings, coordinators }: Run): Subjects {
  const ofWorkload = (workload.kind === 'built-in' && workload.subjectsOf?.(finding, plan.topics)) || {}
  if (finding.anomaly !== 'no-progress' || subjectsOf(finding).partitions.length > 0) return ofWorkload
  const everyPartition = { partitions: [...coordinators.dataPartitions] }
  const { client } = evidenceOf(finding)
  // The drain reads every partition.
  if (typeof client !== 'string') return joinSubjects([ofWorkload, everyPartition])
  // A user's client may hang by its own fault: it waits for a partition only if that partition is stuck for all.
  const stuck = findings.filter(({ anomaly }) => anomaly === 'no-progress').map(subjectsOf)
  return joinSubjects([
    ofWorkload,
    coordinators.usedBy(client),
    ...plan.clients.filter(({ host }) => host === client).map(configuredFor),
    ...(isAsync(workload) ? stuck : [everyPartition]),
  ])
}

/** Checkers of consistency models name only operations. Each such step gets the times of its begin and its end. */
export function withTimes(finding: Finding, result: Pick<TrialResult, 'history'>): Finding {
  if (finding.steps.some(({ time }) => time !== undefined)) return finding
  const { history } = result
  const steps = finding.steps.flatMap(step => {
    const begin = history.find(({ index }) => index === step.operation)
    if (begin === undefined) return step
    const end = history.find(
      ({ index, process, type }) => index >= begin.index && process === begin.process && type !== 'invoke',
    )
    return [begin.time, end?.time ?? Infinity].map(time => ({ ...step, time }))
  })
  return { ...finding, steps }
}

/** A client that is stuck at its start has used neither its group nor its transactional id yet. */
function configuredFor(spec: ClientSpec): Subjects {
  const configs: readonly object[] = spec.kind === 'app' ? [spec.producer, spec.consumer] : [spec.config]
  const { groupId, transactionalId } = Object.assign({}, ...configs) as Record<string, unknown>
  return {
    groups: typeof groupId === 'string' ? [groupId] : [],
    transactionalIds: typeof transactionalId === 'string' ? [transactionalId] : [],
  }
}
