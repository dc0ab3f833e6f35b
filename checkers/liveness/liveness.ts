/**
 * Liveness after healing. When the faults have been over for `boundUs`, every partition that can have a leader has one,
 * every running replica is back in the ISR, no request is without a response, the drain (a fresh reader of all records)
 * has reached the end of every partition, and the cluster rejects no client request without a reason.
 *
 * What stays broken on purpose is allowed: replicas on machines that do not run, partitions without an electable
 * running replica, and a drain that waits only for transactions that lost their markers in an unclean election.
 */
import { listed } from '../../src/base/text/words.ts'
import type { CheckResult } from '../contract.ts'
import type { Unrecovered } from '../evidence/of-monitors.ts'
import { FindingCollector } from '../finding-collector.ts'
import type { GuaranteeSet } from '../guarantees.ts'
import { coded } from '../verdict.ts'

export interface LivePartition {
  readonly topic: string
  readonly partition: number
  /** Host of the leader; null: no leader. `isr`, `replicas` and `electable` contain hosts too. */
  readonly leader: string | null
  readonly isr: readonly string[]
  /** The replicas that must be in the ISR. */
  readonly replicas: readonly string[]
  /**
   * The members of `replicas` that the controller may elect: ISR and ELR, or all with unclean elections. Absent: all.
   */
  readonly electable?: readonly string[]
}

const replicasOutsideIsr = ({ replicas, isr }: LivePartition): string[] => replicas.filter(host => !isr.includes(host))

/** A trial waits until this holds for every partition, and `checkLiveness` demands no more of a partition. */
export const hasPartitionRecovered = (state: LivePartition): boolean =>
  state.leader !== null && replicasOutsideIsr(state).length === 0

/** The state of a trial at its end; times in virtual microseconds. */
export interface LivenessInput {
  /** When the last fault was healed. */
  readonly healedAt: number
  readonly endedAt: number
  /** How long recovery may take, derived from the configured timeouts. */
  readonly boundUs: number
  readonly partitions: readonly LivePartition[]
  /** Clients with a request that never got a response. */
  readonly clientsUnfinished: readonly string[]
  readonly drained: boolean
  /** Partitions that the drain has not read to the end, as far as known. */
  readonly unread?: readonly string[]
  /** Partitions in which read_committed readers are stuck, see LostMarkers. */
  readonly lostMarkers?: readonly string[]
  /** A request that was rejected after healing although there was no reason for it. */
  readonly refused?: string
}

/**
 * The verdict is `unknown` if something has not recovered but `boundUs` has not passed yet. Only a request that was
 * rejected without a reason (`refused`) is a violation before that.
 */
export function checkLiveness(input: LivenessInput, guarantees: GuaranteeSet): CheckResult {
  const found = new FindingCollector('liveness', guarantees)
  const waited = input.endedAt - input.healedAt
  const late = waited >= input.boundUs
  let missing: string | undefined

  /**
   * Reports what has not recovered; a finding only once `boundUs` has passed. `now`: the state at the end of the trial.
   */
  const miss = (title: string, evidence: Unrecovered, now: string, key?: string): void => {
    missing ??= title
    if (!late) return
    found.add('no-progress', () => ({
      title,
      evidence: { ...evidence, healedAt: input.healedAt, endedAt: input.endedAt, boundUs: input.boundUs },
      steps: [
        { text: 'All temporary faults have ended.', time: input.healedAt },
        { text: now, time: input.endedAt },
      ],
      contradiction:
        `Recovery takes at most ${seconds(input.boundUs)} after the faults have ended, because the configured ` +
        `timeouts allow no more; however, ${seconds(waited)} later: ${title}`,
      ...(key === undefined ? {} : { key }),
    }))
  }

  const { refused, healedAt, endedAt } = input
  if (refused !== undefined) {
    found.add('no-progress', () => ({
      title: `The cluster rejected a request after all faults had ended: ${refused}.`,
      evidence: { refused, healedAt, endedAt },
      steps: [
        { text: 'All temporary faults have ended.', time: healedAt },
        { text: `${refused}.`, time: endedAt },
      ],
      contradiction:
        'The cluster has recovered, and no other client interferes, so the request must succeed; however, the ' +
        `cluster rejects it again and again: ${refused}.`,
    }))
  }
  for (const unrecovered of input.partitions.filter(one => !hasPartitionRecovered(one))) {
    const { topic, partition, leader, isr, replicas, electable = replicas } = unrecovered
    // No running replica may be elected, so the partition cannot have a leader.
    if (electable.length === 0) continue
    const key = `${topic}-${partition}`
    const state = `${key}: leader ${leader ?? 'none'}, ISR [${isr.join(' ')}], expected ISR [${replicas.join(' ')}].`
    const absent = replicasOutsideIsr(unrecovered)
    const areAbsent = `${listed(absent)} ${absent.length === 1 ? 'is' : 'are'}`
    if (leader === null) miss(`${key} has no leader.`, { isr, replicas }, state, key)
    else miss(`${areAbsent} not back in the ISR of ${key}.`, { leader, isr, replicas }, state, key)
  }
  for (const client of input.clientsUnfinished)
    miss(`${client} never returned after all faults had ended.`, { client }, `A request of ${client} is still open.`)
  const { unread = [], lostMarkers = [] } = input
  // Lost markers explain an incomplete drain only if they hold up every unread partition.
  const isHeldUp = unread.length > 0 && unread.every(key => lostMarkers.includes(key))
  if (!input.drained && !isHeldUp) {
    const where = unread.length === 0 ? 'every partition' : unread.join(', ')
    miss(
      `The final read did not reach the end of ${where}.`,
      { drained: false, unread: [...unread] },
      'The final read could not get all committed records.',
    )
  }
  if (missing === undefined || late) return found.result()
  const time = `Only ${seconds(waited)} of ${seconds(input.boundUs)} have passed since the faults ended.`
  return found.result(coded('not-recovered', `${missing} ${time}`))
}

/**
 * The finding for a cluster that never started: no fault was injected yet, but topics are missing or have no leaders.
 */
export function neverCameUp(topics: readonly string[], waitedUs: number, guarantees: GuaranteeSet): CheckResult {
  const found = new FindingCollector('liveness', guarantees)
  found.add('no-progress', () => ({
    title: `The cluster never became ready: ${topics.join(', ')} ${topics.length === 1 ? 'has' : 'have'} no leader.`,
    evidence: { topics: [...topics], waitedUs },
    steps: [
      { text: 'All servers start, and a client begins to create the topics.', time: 0 },
      { text: 'Not every partition has a leader.', time: waitedUs },
    ],
    contradiction:
      `There were no faults, so the cluster must be ready within seconds; however, after ${seconds(waitedUs)} ` +
      `${topics.join(', ')} cannot be used.`,
  }))
  return found.result()
}

function seconds(us: number): string {
  return `${Math.round(us / 1_000) / 1_000} s`
}
