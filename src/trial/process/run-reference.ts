/**
 * Performs one reference run with real processes: a single instance gets the records of a trial without faults. The
 * final state of its databases and topics is what the trial's final state is compared with.
 */
import type { Millis } from '../../base/time.ts'
import { runServed } from '../run-plan.ts'
import type { ReferenceStep, SerialInput } from '../../service/verdict/baseline/reference-runs.ts'
import type { RunObservation } from '../../service/verdict/observation/observation.ts'
import { observeRun } from '../../service/verdict/observation/observe-run.ts'
import { CALLER_HOST } from '../../service/hosting/requests/sent-requests.ts'
import { FIRST_ID } from '../../service/side-effects.ts'
import { commandOf, learnedIn } from '../../service/hosting/workload/command-workload.ts'
import { allInputOf } from './input-batches.ts'
import type { InputBatch } from '../../plan/sweep/candidate.ts'
import { type LiveOptions, LiveRun } from './live-run.ts'
import { processPlan } from './process-plan.ts'
import { commitsRarely } from './experiments/record-waits.ts'
import { withMovedInput } from '../../plan/service/moved-input.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import { recordedWrites } from '../users/recorded-writes.ts'
import type { TracedReference } from '../running-trial.ts'
import type { CommandWorkload } from '../../../workloads/kinds.ts'
import type { ServiceRecord } from '../../service/record/service-record.ts'
import type { ServiceSettings } from '../../service/references/service-settings.ts'
import type { ServiceTypes } from '../../service/hosting/service-state.ts'

export const MINUTE_MS = 60_000

/** The trial that a reference run repeats. */
export interface ReferenceSource extends LiveOptions {
  readonly seed: string
  /** All batches of the trial, including those that were not fed, because the database has their seeded rows. */
  readonly batches: readonly InputBatch[]
  readonly migratedAtMs?: number | undefined
}

export interface ReferenceInput extends SerialInput {
  readonly steps: readonly ReferenceStep[]
  /** If this is set, the first step waits until the wall clock is this long before the end of a minute. */
  readonly beforeMinuteMs?: Millis
}

export interface ReferenceRun {
  readonly observation: RunObservation
  /** A run in another thread has no trace. */
  readonly traced?: TracedReference
  /** How many minutes of the wall clock ended while the service had records. */
  readonly endedMinutes: number
}

/** The services that have left work undone when a reference run stopped them before their next commit. */
const needsCommitInterval = new WeakSet<CommandWorkload>()

/**
 * Makes a reference run. It does not wait for the next commit of a service that commits rarely, and relies on the flush
 * and commit at SIGTERM instead. If that leaves work undone, the run is repeated with the full wait.
 */
export async function runReference(
  workload: CommandWorkload,
  source: ReferenceSource,
  input: ReferenceInput,
): Promise<ReferenceRun> {
  const service = commandOf(workload)
  const records = allInputOf(source.batches).map(send => ({ ...send, client: CALLER_HOST }))
  const unmoved = processPlan(service, {
    // A run and its repetition differ in `skipsGeneratedKeys`, and so get different random numbers in the databases.
    seed: `${source.seed}/reference/${input.skipsGeneratedKeys}`,
    feeds: source.feeds,
    metadata: source.metadata,
    migratedAtMs: source.migratedAtMs,
    instances: 1,
    experiments: 1,
    input: [{ records, targets: [], trailers: [] }],
  })
  const planned = { ...unmoved, plan: withMovedInput(unmoved.plan, input.move) }
  const stopsEarly = commitsRarely(source.baseline) && !needsCommitInterval.has(workload)
  const live = new LiveRun(service, planned, source)
  const { cluster, runner } = live
  const sentIds = new Set(input.steps.map(({ id }) => id))
  let startedAt = Date.now()
  const work = async (): Promise<void> => {
    const { beforeMinuteMs } = input
    startedAt = Date.now()
    if (beforeMinuteMs !== undefined) startedAt += MINUTE_MS - ((startedAt + beforeMinuteMs) % MINUTE_MS)
    await cluster.until(() => Date.now() >= startedAt)
    const isSent = (): boolean => cluster.trial.runState.isInputSent
    await runner.runSerial(
      records.filter(({ id }) => sentIds.has(FIRST_ID + id)),
      isSent,
      source.baseline,
      stopsEarly,
    )
  }
  let finished!: ServiceRecord
  const trace = new ColumnarTrace()
  // The trial that asked for this reference run may have left state in this thread, which must be cleared first.
  workload.ended()
  await workload.prepare(planned.plan.served!.migratedAtMs)
  const given: ServiceSettings = { serialInput: input }
  await runServed<ServiceTypes>(planned.plan, workload, trial => live.serve(trial, work), {
    given,
    trace,
    observers: live.observers,
    checkers: [],
    coverage: false,
    beforeVerdict: async run => void (finished = run),
  }).finally(() => workload.ended())
  if (stopsEarly && !runner.hasFlushed(source.baseline!)) {
    needsCommitInterval.add(workload)
    return runReference(workload, source, input)
  }
  const observation = observeRun(learnedIn(finished, service.definition), finished)
  const failure = runner.unknownReason ?? finished.exceededLimit
  return {
    observation: failure === undefined ? observation : { ...observation, isStuck: true, lastOutput: failure.reason },
    traced: { plan: planned.plan, history: finished.history, trace, writes: recordedWrites(workload, finished) },
    // The clock of a database may be a second behind.
    endedMinutes: Math.floor(Date.now() / MINUTE_MS) - Math.floor((startedAt - 1_000) / MINUTE_MS),
  }
}
