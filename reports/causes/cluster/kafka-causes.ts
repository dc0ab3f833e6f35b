/** Explains an anomaly of Kafka itself by a setting that allows it, a known issue, or a defect that was switched on. */
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { type GuaranteeConfig, lossBudget } from '../../../checkers/guarantees.ts'
import { DEFECTS } from '../../../src/catalogue/defects.ts'
import { ISSUE_NEEDS } from '../../../src/catalogue/known-issues/generated/needs.ts'
import { KNOWN_ISSUES, type KnownIssue } from '../../../src/catalogue/known-issues/known-issues.ts'
import { upstreamStatus } from '../../../src/catalogue/known-issues/upstream.ts'
import { isRecommended, kindOfNeeds, type Needs } from '../../../src/config/needs.ts'
import type { FiredFault } from '../../../src/nemesis/injected-faults.ts'
import { needsOf } from '../../../src/plan/needs.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { probeLossCauses } from './probe-losses.ts'
import { stopCause } from './stopped-writes.ts'

interface FailedRun {
  readonly finding: Finding
  readonly plan: Plan
  readonly config: GuaranteeConfig
  readonly marks: { readonly [mark: string]: number }
  readonly faults?: readonly FiredFault[]
}

const OF_DURABILITY: readonly unknown[] = ['no-loss', 'read-stays', 'monotonic-end']

export function kafkaCauses(run: FailedRun): Cause[] {
  const { finding, plan } = run
  if (finding.known !== undefined) return knownIssueCauses(finding.known.fix, needsOf(plan, finding.anomaly))
  if (finding.isUsers === true) return []
  if (finding.anomaly === 'writes-stopped') return [stopCause(plan, run.faults ?? [], finding)]
  if (finding.anomaly === 'expired-early') {
    const text = 'The clocks differed by more than retention.ms, so retention took a new record for an old one.'
    return [causeOf('retention-by-wrong-clock', text, {})]
  }
  if (isOfLocalView(run)) {
    const text = 'A client reads from its own view of the log, which does not have the latest write yet.'
    return [causeOf('read-from-local-view', text, {})]
  }
  if (finding.status === 'bad') return [...zombieCauses(run), ...defectCauses(plan)]
  const losses = lossCauses(run)
  if (plan.operations[0]?.f === 'probe') {
    const ofSettings = losses.filter(({ code }) => code !== 'too-few-copies')
    return probeLossCauses(plan, run.faults ?? [], finding.key ?? '', ofSettings)
  }
  if (OF_DURABILITY.includes(finding.guarantee) || finding.anomaly === 'unconfirmed-loss') return losses
  if (finding.guarantee === 'no-duplicate' || finding.guarantee === 'send-order') return retryCauses(run)
  // A lost record or offset could also explain the anomaly, so blame the application only if no loss is possible.
  return losses.length > 0 ? [] : applicationCauses(finding)
}

function knownIssueCauses(id: string, own: Needs | undefined): Cause[] {
  const issue: KnownIssue | undefined = KNOWN_ISSUES.find(one => one.id === id)
  if (issue === undefined) return []
  const needs = own ?? ISSUE_NEEDS[id]
  const isAvoidable = needs !== undefined && ['setting', 'misconfiguration'].includes(kindOfNeeds(needs))
  const defaults = (isAvoidable ? needs.settings : [])
    .filter(setting => !isRecommended(setting))
    .map(({ name, standard }) => `\`${name}=${standard}\``)
  const where = own === undefined ? 'Its stored trial' : 'This run'
  const avoid = defaults.length === 0 ? '' : `${where} does not fail with ${defaults.join(' or ')}. `
  const fix = `${avoid}Kafka has this issue itself. Upstream: ${upstreamStatus(issue.upstream, name => name)}.`
  return [{ ...causeOf('known-issue', `${id}: ${issue.mechanism}`, { issue: id }), fix }]
}

/** Names a defect only if it is the only one enabled, because the run does not show which of several is the cause. */
const defectCauses = ({ defects }: Plan): Cause[] =>
  DEFECTS.filter(({ id }) => defects.length === 1 && defects[0] === id).map(({ id, mechanism, fixedIn }) => ({
    ...causeOf('enabled-defect', `The trial has the defect ${id} switched on. ${mechanism}`, { defect: id }),
    ...(fixedIn !== '' && { fix: `The release that has fixed it is ${fixedIn}.` }),
  }))

function zombieCauses({ finding, plan }: FailedRun): Cause[] {
  const lacksMetadata = plan.clients.some(client => client.kind === 'app' && client.withoutGroupMetadata === true)
  if (!lacksMetadata || !['duplicate-output', 'fenced-commit'].includes(finding.anomaly)) return []
  const text =
    "The application sends only the group's id with the offsets of a transaction. The coordinator therefore accepts " +
    'them from an instance that has lost its partitions.'
  return [causeOf('no-group-metadata', text, {})]
}

function lossCauses({ finding, config, marks }: FailedRun): Cause[] {
  const { acks, minInsyncReplicas, replicationFactor, lossyCrashes } = config
  const causes: Cause[] = []
  // Without followers, acks=all waits for no more than acks=1.
  const isEarly = acks === 0 || (acks === 1 && replicationFactor > 1)
  if (isEarly && finding.guarantee !== 'read-stays' && finding.guarantee !== 'monotonic-end') {
    const text =
      acks === 0
        ? 'With acks=0 a send succeeds as soon as it is written to the connection, whatever becomes of the record.'
        : 'With acks=1 the leader acknowledges a record before any follower has it. A new leader then lacks it.'
    causes.push(causeOf('acknowledged-unreplicated', text, { acks }))
  }
  if (config.uncleanLeaderElection && (marks['unclean-election'] ?? 0) > 0) {
    const text =
      'With unclean.leader.election.enable=true, a replica outside the ISR became the leader. It lacked committed ' +
      'records, and the other replicas removed them too.'
    causes.push(causeOf('unclean-election', text, {}))
  }
  if (lossyCrashes > lossBudget(config) && (marks['lossy-crash-bytes-dropped'] ?? 0) > 0) {
    const copies = Math.min(minInsyncReplicas, replicationFactor)
    const text =
      `With min.insync.replicas=${minInsyncReplicas} and ${replicationFactor} as replication factor, a record may be ` +
      `acknowledged when ${copies === 1 ? 'only the leader has' : `${copies} brokers have`} it, and Kafka does not ` +
      'sync it to disk first. Such a broker lost its unsynced writes.'
    const fix =
      config.eligibleLeaderReplicas === false
        ? 'Enable eligible leader replicas (KIP-966, with KRaft), so that such a broker is not elected.'
        : 'Add replicas, and keep them in different racks, so that fewer of them fail together.'
    causes.push({
      ...causeOf('too-few-copies', text, { minInsyncReplicas, replicationFactor }),
      ...(copies > 1 && { fix }),
    })
  }
  return causes
}

function retryCauses({ finding, config }: FailedRun): Cause[] {
  if (config.idempotence || config.acks === 0) return []
  const text =
    finding.guarantee === 'no-duplicate'
      ? 'Without idempotence, a broker cannot tell a retry from a new batch, and appends it again.'
      : 'A producer with several requests in flight (max.in.flight.requests.per.connection) can resend a batch after ' +
        'it has sent or resent a later one. Without idempotence, a broker cannot tell their order.'
  return [causeOf('retry-without-idempotence', text, { maxInFlight: config.maxInFlight })]
}

function applicationCauses({ anomaly, checker }: Finding): Cause[] {
  switch (anomaly) {
    case 'duplicate-output': {
      const text = 'The record was delivered, but not yet committed or acknowledged, so Kafka delivered it again.'
      return [causeOf('at-least-once', text, {})]
    }
    case 'repeated-delivery': {
      const text = 'The record was delivered, but not yet stored as processed, so Kafka delivered it again.'
      // A member of a share group commits no offset that it could store with its result.
      return [{ ...causeOf('at-least-once', text, {}), fix: 'Make the work idempotent.' }]
    }
    case 'missing-output':
      // Any other pipeline may lack an output only because the final read was incomplete.
      if (checker !== 'at-most-once') return []
      return [causeOf('commit-before-work', 'The application commits an offset before it writes the output.', {})]
    case 'aborted-read': {
      const text = "The consumer has isolation.level=read_uncommitted, which is Kafka's default."
      return [causeOf('read-uncommitted', text, {})]
    }
    default:
      return []
  }
}

/** Blames local reads only if no write can have been lost. A read through the log would miss a lost write too. */
function isOfLocalView(run: FailedRun): boolean {
  const { finding, plan } = run
  return (
    finding?.anomaly === 'nonlinearizable' && plan.workload === 'register-local-reads' && lossCauses(run).length === 0
  )
}
