/**
 * Shrinks a failed session to its guilty round, and runs that again. Real processes cannot be replayed, only given the
 * same fault at the same moment, so the report says how often that failed.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { idsIn } from '../traces.ts'
import { ROUND_STATE } from '../workload/round-state.ts'
import type { PlayedRound } from './conductor.ts'
import type { Round } from './round.ts'
import type { Session } from './run-session.ts'

export const RUNS = 5
/** Earlier rounds that are tried alone, beside the one that has the record of the finding. */
const MAX_SUSPECTS = 3

export interface Candidate {
  readonly rounds: readonly Round[]
  readonly instances: number
}

export interface Confirmed extends Candidate {
  /** The smallest session that has failed. */
  readonly session: Session
  readonly finding: Finding
  /** Of `RUNS`. */
  readonly failed: number
  readonly sessions: number
}

export interface Confirming {
  readonly instances: number
  /** True: findings name their records, so one session can hold several runs. */
  readonly isDefaultCheck: boolean
  readonly shrinks: boolean
  run(candidate: Candidate): Promise<Session>
}

/** The first finding about the service. */
export const failureOf = ({ result }: Session): Finding | undefined =>
  result.findings.find(({ status, isClusterBug }) => status === 'bad' && isClusterBug !== true)

/** The first round with a record of the finding. Undefined: it names none; -1: one without faults. */
export function roundOf({ played, outside }: Session, finding: Finding): number | undefined {
  const { stored, calm } = ROUND_STATE.in(outside)
  const named = [...stored].filter(([, { partition, offset }]) =>
    finding.records?.some(record => record.key === partition && record.offset === offset),
  )
  const ids = [...idsIn(`${finding.title} ${JSON.stringify(finding.evidence)}`), ...named.map(([id]) => id)]
  const at = played.findIndex(round => round.ids.some(id => ids.includes(id)))
  return at >= 0 ? at : ids.some(id => calm.has(id)) ? -1 : undefined
}

export async function confirm(found: Session, finding: Finding, how: Confirming): Promise<Confirmed> {
  let sessions = 0
  const run = (candidate: Candidate): Promise<Session> => (sessions++, how.run(candidate))
  const alike = ({ result }: Session): Finding | undefined =>
    result.findings.find(({ anomaly, status }) => anomaly === finding.anomaly && status === 'bad')
  const candidates = candidatesOf(found, finding, how)
  let guilty = { ...candidates.at(-1)!, session: found, finding, failed: 0 }
  for (const candidate of candidates) {
    const session = await run(candidate)
    const again = alike(session)
    if (again === undefined) continue
    guilty = { ...candidate, session, finding: again, failed: 1 }
    break
  }
  const [round, ...others] = guilty.rounds
  let runs = 1
  if (how.isDefaultCheck && round !== undefined && others.length === 0) {
    const session = await run({ ...guilty, rounds: Array<Round>(RUNS - runs).fill(round) })
    const ids = alike(session) === undefined ? [] : session.failedIds(finding.anomaly)
    // Other findings, such as a loop, end the session and name no round.
    if (ids.length > 0 || alike(session) === undefined) {
      runs += session.played.length
      guilty.failed += session.played.filter(played => played.ids.some(id => ids.includes(id))).length
    }
  }
  for (; runs < RUNS; runs++) if (alike(await run(guilty)) !== undefined) guilty.failed++
  return { ...guilty, sessions }
}

/** The smallest first. The last one is taken if none fails at its first try. */
function candidatesOf(found: Session, finding: Finding, { instances, shrinks }: Confirming): readonly Candidate[] {
  const all = found.played.map(({ round }) => round)
  const whole = { rounds: all, instances }
  const at = roundOf(found, finding)
  if (!shrinks || all.length === 0) return [whole]
  const suspects = suspectsOf(found.played, at)
  const [first] = suspects
  const alone = (round: Round): Candidate => ({ rounds: [round], instances })
  // A single instance starts sooner and waits for no rebalance, but has nobody to overtake it in a pause.
  const isSimple = instances > 1 && first?.length === 1 && first[0]!.fault !== 'pause'
  const smaller = [
    ...(at === -1 ? [{ rounds: [], instances }] : []),
    ...(isSimple ? [{ rounds: [first], instances: 1 }] : []),
    ...(first !== undefined && first.length > 1 ? first.map(fault => alone([fault])) : []),
    ...suspects.map(alone),
  ]
  return all.length === 1
    ? smaller
    : [...smaller, at === undefined || at < 0 ? whole : { ...whole, rounds: all.slice(0, at + 1) }]
}

/** A fault may show only in the records of the next round, as a state that was lost does. */
function suspectsOf(played: readonly PlayedRound[], at: number | undefined): readonly Round[] {
  const before = at === undefined || at < 0 ? played : played.slice(0, at + 1).reverse()
  return before.slice(0, MAX_SUSPECTS).map(({ round }) => round)
}
