/** What the finding of a monitor says about where to go on: the server, the moment, and the likely consequences. */
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import { RULE_BOOKS } from '../../../checkers/invariants/rules/rule-books.ts'
import type { Micros } from '../../base/time.ts'
import type { Consequence, Lead } from '../../plan/follow-up/consequences.ts'
import type { Plan } from '../../plan/plan.ts'

/** A replica lacks records, or has wrong ones: clients see that when it leads. */
const BAD_REPLICA: readonly Consequence[] = ['leave-alone', 'kill-others', 'hand-over', 'carry-on', 'reload']
/** A leader or coordinator has wrong state: clients see that when they go on using it, or when it is replaced. */
const BAD_LEADER: readonly Consequence[] = ['carry-on', 'depose', 'leave-alone', 'reload-all']
/** A server has wrong state on its disk: clients see that when it is loaded. */
const BAD_DISK: readonly Consequence[] = ['leave-alone', 'kill-others', 'reload', 'reload-all']
/** A server has wrong metadata: clients see that when it decides, or when the metadata is loaded. */
const BAD_METADATA: readonly Consequence[] = ['reload-all', 'change-controller', 'reload', 'depose']
/** The controller counts on a broker that may never serve. */
const ABSENT_BROKER: readonly Consequence[] = [
  'keep-away-and-kill-rest',
  'keep-away-after-registration',
  'keep-away',
  'leave-alone',
]

/** By anomaly, the most likely first. Anomalies of other monitors get `BAD_LEADER`. */
const LIKELY: Readonly<Record<string, readonly Consequence[]>> = {
  'log-divergence': BAD_REPLICA,
  'leader-completeness': BAD_REPLICA,
  'candidate-completeness': BAD_REPLICA,
  'quorum-superset': BAD_REPLICA,
  'no-convergence': BAD_REPLICA,
  'producer-state-mismatch': BAD_REPLICA,
  'inactive-broker-chosen': ABSENT_BROKER,
  'unfenced-too-early': ABSENT_BROKER,
  'metadata-regression': BAD_METADATA,
  'metadata-snapshot-mismatch': BAD_METADATA,
  'two-voter-changes': BAD_METADATA,
  'epoch-regression': BAD_METADATA,
  'voter-breaks-rule': BAD_METADATA,
  'controller-breaks-rule': BAD_METADATA,
  'log-start-regression': BAD_DISK,
  'premature-removal': BAD_DISK,
  'wrong-compaction': BAD_DISK,
  'wrong-offset-for-timestamp': BAD_DISK,
}

export function consequencesOf({ anomaly, key }: Finding): readonly Consequence[] {
  const likely = LIKELY[anomaly] ?? BAD_LEADER
  // A log that is not of a partition is the metadata log.
  return likely === BAD_DISK && key === undefined ? BAD_METADATA : likely
}

interface Found {
  readonly violation: Finding
  readonly lead: Lead
}

/**
 * One lead for each anomaly, server and partition. A wrong state comes before a wrong step, which need not leave
 * anything to expose. Then come partitions to which clients send, and then the earlier violation, because later
 * violations are often its effects. `beganAt`: the beginning of the fault phase.
 */
export function leadsOf(violations: readonly Finding[], plan: Plan, beganAt: Micros): Found[] {
  const written = new Set(plan.operations.flatMap(operation => (operation.f === 'send' ? [operation.topic] : [])))
  const idleness = ({ partition }: Lead): number => (partition === undefined || written.has(partition.topic) ? 0 : 1)
  const isStep = ({ violation }: Found): number => Number(RULE_BOOKS.some(({ name }) => name === violation.checker))
  const nameOf = ({ violation, lead }: Found): string => `${violation.anomaly} ${violation.key} ${lead.host}`
  return violations
    .flatMap(violation => {
      const lead = leadOf(violation, plan, beganAt)
      return lead === undefined ? [] : [{ violation, lead }]
    })
    .sort((a, b) => isStep(a) - isStep(b) || idleness(a.lead) - idleness(b.lead) || a.lead.atUs - b.lead.atUs)
    .filter((found, index, all) => all.findIndex(other => nameOf(other) === nameOf(found)) === index)
}

/** Undefined if the finding names no server. */
function leadOf(finding: Finding, { cluster }: Plan, beganAt: Micros): Lead | undefined {
  const evidence = evidenceOf(finding)
  const { node, time = 0, controllerIsr, maximalIsr } = evidence
  // A controller or leader reports the event, but the bad state may be that of a broker that it counts on.
  const brokerId = evidence.broker ?? evidence.brokerId ?? controllerIsr?.find(id => !maximalIsr?.includes(id))
  const server = cluster.servers.find(({ nodeId, host }) =>
    brokerId === undefined ? host === node : nodeId === brokerId,
  )
  if (server === undefined) return undefined
  const partition = partitionOf(finding)
  return { atUs: Math.max(0, time - beganAt), host: server.host, ...(partition === undefined ? {} : { partition }) }
}

function partitionOf(finding: Finding): Lead['partition'] {
  const { topic, partition } = evidenceOf(finding)
  const named = /^(.+)-(\d+)$/.exec(finding.key ?? '')
  if (named !== null) return { topic: named[1]!, partition: Number(named[2]) }
  return topic !== undefined && typeof partition === 'number' ? { topic, partition } : undefined
}
