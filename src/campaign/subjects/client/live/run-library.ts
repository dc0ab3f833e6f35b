/** One run of `trial client`: a new cluster and new processes, some experiments, and the check. */
import { MechanismRecorder } from '../../../../../checkers/known-issues/mechanism-recorder.ts'
import { masked } from '../../../../base/secrets/secrets.ts'
import type { Millis } from '../../../../base/time.ts'
import { timeSpan } from '../../../../base/text/words.ts'
import { brokersOf, type MetadataMode } from '../../../../config/cluster.ts'
import type { Conditions } from '../../../../config/conditions.ts'
import type { Plan } from '../../../../plan/plan.ts'
import type { Program } from '../../../../service/definition/programs.ts'
import { INTERRUPTED } from '../../../../base/interrupted.ts'
import { realProcesses } from '../../../../service/hosting/process/real-processes.ts'
import { RUNNER_HOST } from '../../../../service/hosting/workload/experiment-state.ts'
import { attributeRun } from '../../../../trial/attribution/attribute-findings.ts'
import { runServed } from '../../../../trial/run-plan.ts'
import type { RunningTrial } from '../../../../trial/running-trial.ts'
import type { TrialResult } from '../../../../trial/trial-result.ts'
import { runMasked } from '../../../../trial/users/masked-run.ts'
import { checkLibrary } from '../check-library.ts'
import { type ConsumerCall, ROLES } from '../verifiable-protocol.ts'
import { LibraryCluster, type LibraryPoint } from './library-cluster.ts'
import { type ExperimentLimits, type LibraryExperiment, RunningExperiment } from './library-experiment.ts'
import type { LibraryNetwork } from './library-network.ts'
import { libraryPlan } from './library-plan.ts'
import { watchProgress } from './progress.ts'
import { GRACE_MS, LIBRARY_DEFINITION, libraryWorkload } from '../library-workload.ts'
import type { RunOutcome } from '../reported.ts'
import { prefixFlags, readLine } from '../verifiable-protocol.ts'
import { coded, type UnknownReason } from '../../../../../checkers/verdict.ts'
import type { LibraryState, LibraryTypes } from '../library-state.ts'

export interface LibraryRunOptions extends ExperimentLimits, LibraryNetwork {
  readonly programs: readonly Program[]
  readonly seed: string
  readonly metadata?: MetadataMode | undefined
  /** The run begins with their experiment, in place of a baseline. `next` does not count that experiment. */
  readonly conditions?: Conditions | undefined
  readonly signal?: AbortSignal | undefined
  /** @returns undefined: the run ends */
  next(points: readonly LibraryPoint[], finished: number): LibraryExperiment | undefined
}

interface FinishedExperiment {
  readonly experiment: LibraryExperiment
  readonly isInjected: boolean
  readonly seconds: number
}

export interface LibraryRun {
  /** With the recording. */
  readonly plan: Plan
  readonly result: TrialResult
  readonly finished: readonly FinishedExperiment[]
  /** The run was ended because its last experiment, or its baseline, looked like a failure. */
  readonly isSuspect: boolean
  /** See `LibraryStall`. */
  readonly isStallProven: boolean
  /** The names and versions of the libraries. */
  readonly software: readonly string[]
  /** The calls that the consumers have reported. */
  readonly calls: readonly ConsumerCall[]
  readonly readsUncommitted: boolean
  readonly isIdempotent: boolean
  /** The weakest setting in any Produce request. */
  readonly acks: number
  /** The last log lines of each host. Protocol lines are left out. */
  readonly output: readonly string[]
}

/** Long enough for a heartbeat of most clients. */
const BASELINE_MS: Millis = 3_500
const MAX_FAILED_STARTS = 3
const SHOWN_LINES = 8

/** @throws INTERRUPTED, or TrialError('config') for a command that cannot be started */
export async function runLibrary(options: LibraryRunOptions): Promise<LibraryRun> {
  const { programs, seed, metadata, conditions, signal, network, protection } = options
  const empty = libraryPlan(programs, seed, metadata, conditions)
  const cluster = new LibraryCluster(programs)
  const plan = { ...empty, served: { ...empty.served!, inputs: cluster.inputs } }
  let producers = 0
  const real = realProcesses(
    {
      definition: LIBRARY_DEFINITION,
      programs,
      folder: process.cwd(),
      brokers: brokersOf(plan.cluster),
      network,
      protection,
      argumentsOf: program => (program === 'producer' ? prefixFlags(++producers) : []),
      isChecked: line => readLine(line) !== undefined,
    },
    cluster,
  )
  const run = new Experiments(cluster, options)
  const serve = async (trial: RunningTrial<LibraryState>): Promise<void> => {
    const interrupt = (): void => cluster.fail(INTERRUPTED)
    cluster.attach(trial)
    signal?.addEventListener('abort', interrupt)
    try {
      await real.open(trial.runState, signal)
      cluster.begin(() => real.turned())
      if (signal?.aborted === true) interrupt()
      await run.all(() => real.refusedWrite())
    } finally {
      signal?.removeEventListener('abort', interrupt)
      cluster.end()
      for (const { host, port = 'PORT' } of (await real.close()).refused)
        network.warn(`a connection to ${host}:${port} was refused. To reach real servers, add --allow-real-servers`)
    }
  }
  const mechanisms = new MechanismRecorder()
  const result = await runMasked(plan, libraryWorkload, {}, async () => {
    const checked = await runServed<LibraryTypes>(empty, libraryWorkload, serve, {
      observers: [cluster, real.observer, mechanisms],
    })
    return attributeRun({ plan, result: checked, seen: mechanisms.seen }, libraryWorkload)
  })
  const linesOf = (host: string): readonly string[] =>
    real.output(host).flatMap(line => (line.startsWith('{') ? [] : `${host}: ${line}`))
  const output = masked([...cluster.instances.keys()].flatMap(host => linesOf(host).slice(-SHOWN_LINES)))
  const { software, isIdempotent, acks, readsUncommitted } = cluster.reported
  const { finished, isSuspect, isStallProven } = run
  // Beside a library that has a name, one without a name must not go unmentioned.
  const all = ROLES.flatMap(role => {
    const hosts = cluster.hostsOf(role).filter(host => cluster.instances.has(host))
    return hosts.length === 0 ? [] : (hosts.flatMap(host => software.get(host) ?? [])[0] ?? `the ${role}`)
  })
  const names = software.size === 0 ? [] : [...new Set(all)]
  const ofConsumers = { calls: [...cluster.reported.calls], readsUncommitted }
  return {
    plan,
    result,
    finished,
    isSuspect,
    isStallProven,
    software: names,
    ...ofConsumers,
    isIdempotent,
    acks,
    output,
  }
}

class Experiments {
  readonly finished: FinishedExperiment[] = []
  isSuspect = false
  isStallProven = false
  private readonly cluster: LibraryCluster
  private readonly options: LibraryRunOptions

  constructor(cluster: LibraryCluster, options: LibraryRunOptions) {
    this.cluster = cluster
    this.options = options
  }

  async all(refusedWrite: () => UnknownReason | undefined): Promise<void> {
    const { cluster } = this
    // An earlier run has shown that the programs work, so a stall under conditions is a finding.
    const why = this.options.conditions === undefined ? await this.runBaseline() : undefined
    const outcome: RunOutcome =
      why === undefined ? await this.runExperiments() : { unknownReason: why.reason, reasonCode: why.reasonCode }
    cluster.recordEvent({ stop: true })
    await cluster.until(() => [...cluster.instances.values()].every(({ isRunning }) => !isRunning), 2 * GRACE_MS)
    const refused = refusedWrite()
    const final = refused === undefined ? outcome : { unknownReason: refused.reason, reasonCode: refused.reasonCode }
    cluster.applyInput(['service', RUNNER_HOST, { outcome: final }])
  }

  /** @returns why the programs do not work without faults */
  private async runBaseline(): Promise<UnknownReason | undefined> {
    const { cluster } = this
    const { reported, ends } = cluster
    const idle = watchProgress(cluster)
    const isHopeless = (): boolean => ends.length >= MAX_FAILED_STARTS || reported.problem !== undefined
    await cluster.until(() => idle() === undefined || isHopeless(), this.options.recoveryMs)
    if (idle() === undefined) await cluster.sleep(BASELINE_MS)
    if (reported.unsupported !== undefined && (ends.length > 0 || idle() !== undefined))
      return coded('unsupported', reported.unsupported)
    if (ends.length > 0)
      return coded('client-protocol', `without any fault, ${ends[0]!.host} has ended with ${ends[0]!.reason}`)
    return coded(
      'client-protocol',
      reported.problem ?? (idle() && `without any fault, ${idle()} within ${timeSpan(this.options.recoveryMs)}`),
    )
  }

  private async runExperiments(): Promise<RunOutcome> {
    const { cluster, options, finished } = this
    const points = [...cluster.points.values()]
    const first = options.conditions === undefined ? [] : [{ conditions: options.conditions }]
    while (!(this.isSuspect = this.looksWrong())) {
      const experiment = first[finished.length] ?? options.next(points, finished.length - first.length)
      if (experiment === undefined) break
      const began = performance.now()
      const running = new RunningExperiment(cluster, options, () => this.looksWrong())
      const { isInjected, stall } = await running.run(experiment)
      finished.push({ experiment, isInjected, seconds: Math.round(performance.now() - began) / 1_000 })
      if (stall === undefined) continue
      this.isSuspect = true
      this.isStallProven = stall.isProven
      return { stall: stall.text, stalledRole: stall.role, ...(stall.key !== undefined && { stalledKey: stall.key }) }
    }
    return {}
  }

  /** Only the check after the drain decides. */
  private looksWrong(): boolean {
    const { trial, reported } = this.cluster
    if (trial.invariants.clientRules!.broken.length > 0 || reported.problem !== undefined) return true
    const context = { guarantees: trial.guarantees, drained: false, logStart: {} }
    return checkLibrary(trial.recorder.history.operations, context, reported).verdict === 'invalid'
  }
}
