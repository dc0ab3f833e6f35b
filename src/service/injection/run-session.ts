/** One session: a new cluster and new processes, rounds without faults, rounds with faults, and the check. */
import { MechanismRecorder } from '../../../checkers/known-issues/mechanism-recorder.ts'
import type { FinishedRun, Workload } from '../../../workloads/contract.ts'
import type { Plan } from '../../plan/plan.ts'
import { attributeRun } from '../../trial/attribution/attribute-findings.ts'
import { runServed } from '../../trial/run-plan.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { runMasked } from '../../trial/users/masked-run.ts'
import type { Connections } from '../runtime/process/contract.ts'
import type { RequestedTopics } from '../traffic/requested-topics.ts'
import { commandOf, LEARNED } from '../workload/command-workload.ts'
import type { Conductor, PlayedRound } from './conductor.ts'
import type { Habits } from './habits.ts'
import type { RunningTrial } from '../../trial/running-trial.ts'
import { observeRun } from '../observation/observe-run.ts'
import { type LiveOptions, LiveRun } from './live-run.ts'
import type { ProcessReferences } from './process-references.ts'
import { limitsMet } from './recording-warnings.ts'
import type { Round } from './round.ts'
import { sessionPlan } from './session-plan.ts'
import type { Outside } from '../../../workloads/outside.ts'
import { BASELINE_BATCHES, type Batch } from './batches.ts'
import { hasStoredInput } from '../../config/input.ts'

export interface SessionOptions extends LiveOptions {
  readonly seed: string
  readonly instances: number
  readonly references: ProcessReferences
  /** True: the run only has to show that the service works. */
  readonly isSurvey?: boolean | undefined
  readonly maxRounds: number
  /** Sessions with different numbers generate different values. */
  readonly inputSeed?: number
  /** Stored input, which also limits the number of rounds. */
  readonly input?: readonly Batch[] | undefined
  /** @returns undefined: the session ends */
  next(habits: Habits, played: readonly PlayedRound[]): Round | undefined
  /** True: `next` does not look at suspicions. */
  readonly isBlind?: boolean
}

export interface Session {
  /** With the recording. */
  readonly plan: Plan
  readonly result: TrialResult
  readonly habits: Habits | undefined
  readonly played: readonly PlayedRound[]
  /** Undefined: the definition has no arbitraries and no entities, so all experiments get records of the same form. */
  readonly input: readonly Batch[] | undefined
  readonly topics: RequestedTopics
  readonly whyAlone: string | undefined
  /** The last lines of the process that has written most, and the statements that have failed. */
  readonly output: readonly string[]
  readonly outside: Outside
  readonly connections: Connections
  /** Those of which a record has led to a write. */
  readonly busyFeeds: ReadonlySet<string>
  /** The records that were fed and must have side effects. */
  readonly checkedRecords: readonly { readonly id: number; readonly topic: string }[]
}

export async function runSession(workload: Workload, options: SessionOptions): Promise<Session> {
  const service = commandOf(workload)!
  const planned = sessionPlan(service, { ...options, rounds: BASELINE_BATCHES + options.maxRounds })
  const { plan: empty, batches } = planned
  const live = new LiveRun(service, planned, options)
  const { stage, conductor } = live
  const plan = { ...empty, served: { ...empty.served!, inputs: stage.inputs } }
  const mechanisms = new MechanismRecorder()
  const state: Progress = { habits: options.habits, played: [] }
  const serve = (trial: RunningTrial) => live.serve(trial, () => playAll(conductor, batches, options, state))
  const beforeVerdict = async (run: FinishedRun): Promise<void> => {
    if (!run.isDrained || !needsReferences(live, options, state)) return
    const definition = LEARNED.in(run.outside)!
    const source = { ...options, habits: state.habits, batches }
    const comparison = await options.references.compare(definition, observeRun(definition, run), source)
    if (comparison !== undefined) stage.append({ comparison })
  }
  const result = await runMasked(plan, workload, {}, async () => {
    await workload.prepare?.(plan.served.migratedAtMs)
    const observers = [...live.observers, mechanisms]
    const checked = await runServed(empty, workload, serve, { observers, beforeVerdict }).finally(() =>
      workload.ended?.(),
    )
    return attributeRun({ plan, result: checked, seen: mechanisms.seen }, workload)
  })
  const { output, connections } = live
  const { outside } = stage.trial
  const { ways } = stage
  return {
    ...state,
    plan,
    result,
    input: hasStoredInput(plan.operations) ? batches : undefined,
    topics: stage.topics,
    whyAlone: conductor.whyAlone,
    output: [...output, ...limitsMet(plan).filter(line => line !== output.at(-1))],
    outside,
    connections,
    busyFeeds: new Set(
      ways.ids.filter(id => ways.passed(id).some(({ kind }) => kind === 'write')).map(id => ways.feedOf(id)),
    ),
    checkedRecords: conductor.checkedIds.map(id => ({ id, topic: ways.feedOf(id) })),
  }
}

function needsReferences({ stage, conductor }: LiveRun, { isSurvey }: SessionOptions, { habits }: Progress): boolean {
  const ways = conductor.checkedIds.map(id => stage.ways.passed(id))
  if (conductor.whyAlone !== undefined || ways.every(passed => passed.length === 0)) return false
  const hasSinks = LEARNED.in(stage.trial.outside)!.sinks !== undefined
  // The wire has shown no write, but a function of the database may have made one.
  if (habits === undefined) return hasSinks && isSurvey !== true && conductor.doubt === undefined
  if (isSurvey !== true) return true
  const writes = ways.map(passed => passed.filter(({ kind }) => kind === 'write'))
  return hasSinks && writes.some(own => own.length > 0 && own.every(({ isByTime }) => isByTime))
}

interface Progress {
  habits: Habits | undefined
  readonly played: PlayedRound[]
}

async function playAll(conductor: Conductor, batches: readonly Batch[], options: SessionOptions, state: Progress) {
  const habits = await conductor.playBaseline(batches, options.habits)
  if (habits === undefined) return
  state.habits = habits
  for (const batch of batches.slice(BASELINE_BATCHES)) {
    const round = conductor.canGoOn ? options.next(habits, state.played) : undefined
    if (round === undefined) return
    state.played.push(await conductor.play(round, batch, habits, options.isBlind !== true))
  }
}
