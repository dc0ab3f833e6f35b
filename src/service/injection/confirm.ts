/**
 * Shrinks a failed session to its guilty round, and runs that again. Real processes cannot be replayed, only given the
 * same fault at the same moment, so the report says how often that failed.
 */
import type { Finding } from '../../../checkers/contract.ts'
import type { RowWriter, StateEvidence } from '../../../checkers/sinks.ts'
import { idsIn } from '../traces.ts'
import { ROUND_STATE } from '../workload/round-state.ts'
import type { Round } from './round.ts'
import type { Session } from './run-session.ts'
import { BASELINE_BATCHES, type Batch, sendsOf } from './batches.ts'
import type { WorkloadInput } from '../../config/input.ts'
import { shrinkBatches } from './shrink-batches.ts'

export const RUNS = 5
/** Earlier rounds that are tried alone, beside the one that has the record of the finding. */
const MAX_SUSPECTS = 3
const MAX_WITH_INPUT = 8

export interface Candidate {
  readonly rounds: readonly Round[]
  readonly instances: number
  /** The generated records of the baseline and of these rounds. */
  readonly input?: readonly Batch[] | undefined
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
  readonly shrinkBudget?: number | undefined
  readonly input?: WorkloadInput | undefined
  run(candidate: Candidate): Promise<Session>
}

/** The first finding about the service. */
export const failureOf = ({ result }: Session): Finding | undefined =>
  result.findings.find(({ status, isClusterBug }) => status === 'bad' && isClusterBug !== true)

/** Undefined: the finding is not one of the state comparison. */
const writersOf = ({ evidence, isBuiltIn }: Finding): readonly RowWriter[] | undefined =>
  isBuiltIn === true ? (evidence as Partial<StateEvidence> | null)?.writers : undefined

/** A total has the records of many rounds, and a row that a timer writes has none. */
const isSharedRow = (finding: Finding): boolean => (writersOf(finding)?.length ?? 1) !== 1

/** The first round with a record of the finding. Undefined: its records do not tell; -1: one without faults. */
export function roundOf({ played, outside }: Session, finding: Finding): number | undefined {
  const { stored, calm } = ROUND_STATE.in(outside)
  const rounds = writersOf(finding)?.map(({ id }) => played.findIndex(round => round.ids.includes(id)))
  if (rounds !== undefined) return new Set(rounds).size === 1 ? rounds[0] : undefined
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
  const failsWithOneOf = async (some: readonly Candidate[]): Promise<boolean> => {
    for (const candidate of some) {
      const session = await run(candidate)
      const again = alike(session)
      if (again === undefined) continue
      guilty = { ...candidate, session, finding: again, failed: 1 }
      return true
    }
    return false
  }
  if ((await failsWithOneOf(candidates)) && how.shrinks && isSharedRow(finding))
    while (await failsWithOneOf(halvesOf(guilty)));
  if (how.shrinks && how.input !== undefined && guilty.input !== undefined && guilty.failed > 0)
    await shrinkBatches(guilty.input, how.input, how.shrinkBudget ?? Infinity, async input => {
      const session = await run({ ...guilty, input })
      const again = alike(session)
      const injected = session.played.filter(({ isInjected }) => isInjected).length
      if (again === undefined || injected < guilty.rounds.length) return false
      // A smaller value may fail without the fault, as an amount of zero that needs no call. No fix would pass its pin.
      const isNewValue = sendsOf(input).some(send => !sendsOf(guilty.input!).includes(send))
      const withoutFaults = { ...guilty, input, rounds: guilty.rounds.map(() => []) }
      if (isNewValue && guilty.rounds.flat().length > 0 && alike(await run(withoutFaults)) !== undefined) return false
      guilty = { ...guilty, input, session, finding: again }
      return true
    })
  const [round, ...others] = guilty.rounds
  let runs = 1
  const namesRecords = how.isDefaultCheck && !isSharedRow(guilty.finding)
  if (namesRecords && round !== undefined && others.length === 0 && guilty.input === undefined) {
    const session = await run({ ...guilty, rounds: Array<Round>(RUNS - runs).fill(round) })
    const failed = countFailedRounds(session, finding.anomaly)
    if (failed !== undefined) {
      runs += session.played.length
      guilty.failed += failed
    }
  }
  for (; runs < RUNS; runs++) if (alike(await run(guilty)) !== undefined) guilty.failed++
  return { ...guilty, sessions }
}

/** Undefined if the findings do not tell: a loop names no record, and a result lists only the first findings. */
function countFailedRounds({ result, played }: Session, anomaly: string): number | undefined {
  const ids = result.findings
    .filter(finding => finding.anomaly === anomaly && finding.status === 'bad')
    .map(finding => (isSharedRow(finding) ? undefined : (finding.evidence as { readonly id?: number } | null)?.id))
  const total = result.results.reduce((sum, { bad }) => sum + (bad?.[anomaly] ?? 0), 0)
  const failed = played.filter(round => round.ids.some(id => ids.includes(id))).length
  return failed === played.length || (total <= ids.length && !ids.includes(undefined)) ? failed : undefined
}

/** The indices of rounds: first those that missed a write, then those in which a writer of the row came again. */
function byEvidence(played: Session['played'], writers: readonly RowWriter[]): readonly number[] {
  const weights = played.map(({ ids, suspicion }) => {
    const own = writers.filter(({ id }) => ids.includes(id))
    return 3 * Number(suspicion === 'lacking') + Number(own.length > 0) + Number(own.some(one => one.deliveries > 1))
  })
  return [...played.keys()].sort((a, b) => weights[b]! - weights[a]!)
}

/** Generated records stay with their rounds. */
function halvesOf({ rounds, instances, input }: Candidate): readonly Candidate[] {
  const middle = Math.ceil(rounds.length / 2)
  const part = (from: number, to: number): Candidate => ({
    instances,
    rounds: rounds.slice(from, to),
    input: input && [...input.slice(0, BASELINE_BATCHES), ...input.slice(BASELINE_BATCHES).slice(from, to)],
  })
  return rounds.length > 1 && rounds.flat().length > 0 ? [part(middle, rounds.length), part(0, middle)] : []
}

/** The smallest first. The last one is taken if none fails at its first try. */
function candidatesOf(found: Session, finding: Finding, { instances, shrinks }: Confirming): readonly Candidate[] {
  const { played, input } = found
  const candidate = (indices: readonly number[], rounds = indices.map(index => played[index]!.round)): Candidate => ({
    rounds,
    instances,
    ...(input && {
      input: [
        ...input.slice(0, BASELINE_BATCHES).map(batch => ({ ...batch, trailers: [] })),
        ...indices.map(index => input[BASELINE_BATCHES + index]!),
      ],
    }),
  })
  const all = [...played.keys()]
  if (!shrinks || all.length === 0) return [candidate(all)]
  const at = roundOf(found, finding)
  const isLocated = at !== undefined && at >= 0
  // A fault may show only in the records of the next round, as a state that was lost does. With generated input,
  // rounds differ in their records too, and the session may have ended at the one that looked wrong.
  const before = isLocated ? all.slice(0, at + 1) : all
  const isShared = !isLocated && isSharedRow(finding)
  const likeliest = isShared
    ? byEvidence(played, writersOf(finding)!)
    : isLocated || input
      ? before.toReversed()
      : before
  const suspects = likeliest.slice(0, input ? MAX_WITH_INPUT : MAX_SUSPECTS)
  const first = suspects.slice(0, 1)
  const { round } = played[first[0]!]!
  // A single instance starts sooner and waits for no rebalance, but has nobody to overtake it in a pause.
  const isSimple = instances > 1 && round.length === 1 && round[0]!.fault !== 'pause'
  const smaller = [
    ...(at === -1 || (input && !isLocated) ? [candidate([])] : []),
    // The values alone may be the cause, or a race between the instances.
    ...(input || (isShared && instances > 1)
      ? [
          candidate(
            isLocated ? first : all,
            (isLocated ? first : all).map(() => []),
          ),
        ]
      : []),
    ...(isSimple ? [{ ...candidate(first), instances: 1 }] : []),
    ...(round.length > 1 ? round.map(fault => candidate(first, [[fault]])) : []),
    ...suspects.map(index => candidate([index])),
  ]
  return all.length === 1 ? smaller : [...smaller, candidate(before)]
}
