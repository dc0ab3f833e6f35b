/** One session: a new cluster and new processes, rounds without faults, rounds with faults, and the check. */
import { MechanismRecorder } from '../../../checkers/known-issues/mechanism-recorder.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { masked } from '../../base/secrets.ts'
import { brokersOf } from '../../config/cluster.ts'
import type { Plan } from '../../plan/plan.ts'
import { attributeRun } from '../../trial/attribution/attribute-findings.ts'
import { runServed } from '../../trial/run-plan.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import { runMasked } from '../../trial/users/masked-run.ts'
import type { Connections } from '../runtime/process/contract.ts'
import type { NetworkChoice } from '../runtime/process/network/choose-network.ts'
import { realProcesses } from '../runtime/process/real-processes.ts'
import { projectSecrets } from '../runtime/process/secrets/project-secrets.ts'
import type { FedTopicDefinition } from '../definition/definition.ts'
import type { RequestedTopics } from '../traffic/requested-topics.ts'
import { commandOf } from '../workload/command-workload.ts'
import { Conductor, type PlayedRound } from './conductor.ts'
import type { Habits } from './habits.ts'
import { limitsMet } from './recording-warnings.ts'
import type { Round } from './round.ts'
import { sessionPlan } from './session-plan.ts'
import { Stage } from './stage.ts'
import type { Outside } from '../../../workloads/outside.ts'
import { BASELINE_BATCHES, type Batch } from './batches.ts'
import { hasStoredInput } from '../../config/input.ts'

export interface SessionOptions {
  readonly seed: string
  /** Empty: the session only learns which topics the service asks for. */
  readonly feeds: readonly FedTopicDefinition[]
  readonly instances: number
  readonly network: NetworkChoice
  /** From an earlier session; undefined: this one learns them. */
  readonly habits: Habits | undefined
  readonly maxRounds: number
  /** Sessions with different numbers generate different values. */
  readonly inputSeed?: number
  /** Stored input, which also limits the number of rounds. */
  readonly input?: readonly Batch[] | undefined
  /** @returns undefined: the session ends */
  next(habits: Habits, played: readonly PlayedRound[]): Round | undefined
  /** True: `next` does not look at suspicions. */
  readonly isBlind?: boolean
  readonly signal?: AbortSignal | undefined
  readonly note?: ((sentence: string) => void) | undefined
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
  const {
    plan: empty,
    batches,
    hosts,
  } = sessionPlan(service, { ...options, rounds: BASELINE_BATCHES + options.maxRounds })
  const stage = new Stage(hosts, projectSecrets(service.definition, service.folder).masks, options.habits?.rules)
  const conductor = new Conductor(stage, { ...service.definition, feeds: options.feeds }, options.note)
  const programs = service.programs.map(one => ({ ...one, hosts: one.hosts.filter(host => hosts.includes(host)) }))
  const real = realProcesses(
    { ...service, programs, brokers: brokersOf(empty.cluster), network: options.network },
    stage,
  )
  const plan = { ...empty, served: { ...empty.served!, inputs: stage.inputs } }
  const mechanisms = new MechanismRecorder()
  const lastOutput = () =>
    masked(hosts.map(host => [...real.output(host)]).sort((a, b) => b.length - a.length)[0] ?? [])
  const state: Progress = { habits: options.habits, played: [] }
  let output: readonly string[] = []
  let connections: Connections = { used: new Set(), refused: [] }
  const serve: Parameters<typeof runServed>[2] = async trial => {
    stage.attach(trial)
    const interrupt = (): void => stage.fail(INTERRUPTED)
    options.signal?.addEventListener('abort', interrupt)
    try {
      await real.open(trial.outside)
      stage.begin(() => real.turned())
      if (options.signal?.aborted === true) interrupt()
      await conductor.start(
        options.feeds.map(({ name }) => name),
        () => options.note?.(['the command has not connected to Kafka yet', ...lastOutput().slice(-5)].join('\n  | ')),
      )
      if (options.feeds.length > 0) await playAll(conductor, batches, options, state)
      await conductor.stop()
    } finally {
      options.signal?.removeEventListener('abort', interrupt)
      stage.end()
      output = [...lastOutput(), ...masked([...stage.failedStatements])]
      connections = await real.close()
    }
  }
  const result = await runMasked(plan, workload, {}, async () => {
    await workload.prepare?.()
    const observers = [stage, stage.ways, real.observer, mechanisms]
    const live = await runServed(empty, workload, serve, { observers }).finally(() => workload.ended?.())
    return attributeRun({ plan, result: live, seen: mechanisms.seen }, workload)
  })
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

/** Thrown by a session that its signal has ended. */
export const INTERRUPTED = new Error('interrupted')

interface Progress {
  habits: Habits | undefined
  readonly played: PlayedRound[]
}

async function playAll(conductor: Conductor, batches: readonly Batch[], options: SessionOptions, state: Progress) {
  if (!conductor.canGoOn) return
  const habits = await conductor.playBaseline(batches, options.habits)
  if (habits === undefined) return
  state.habits = habits
  for (const batch of batches.slice(BASELINE_BATCHES)) {
    const round = conductor.canGoOn ? options.next(habits, state.played) : undefined
    if (round === undefined) return
    state.played.push(await conductor.play(round, batch, habits, options.isBlind !== true))
  }
}
