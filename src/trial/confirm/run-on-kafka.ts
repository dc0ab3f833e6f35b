/** Runs one plan on real servers, and says how far its result can be trusted. */
import type { Finding } from '../../../checkers/contract.ts'
import { selectCheckers } from '../../../checkers/index.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { JvmGroup } from '../../backend/kafka/jvm/jvm-group.ts'
import { KafkaBackend } from '../../backend/kafka/kafka-backend.ts'
import type { LearnedPlacement } from '../../backend/kafka/topic-creation.ts'
import { US_PER_MS } from '../../base/time.ts'
import { duration } from '../../base/text/words.ts'
import { without } from '../../base/without.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import { runTrial } from '../run-plan.ts'
import type { TrialResult } from '../trial-result.ts'
import { coded, unknownResult, withTrialVerdict } from '../../../checkers/verdict.ts'
import type { RecordedWrite } from '../../../reports/story/service/recorded-writes.ts'

const LOOK_EVERY_MS = 200

export interface KafkaRunOptions {
  readonly group: JvmGroup
  readonly placement: LearnedPlacement
  /** Those of monitors are ignored; absent: all. */
  readonly checkers?: readonly string[] | undefined
  /** Is called several times a second. What it throws ends the run. */
  readonly onTick?: (() => void) | undefined
}

export interface KafkaRun {
  readonly plan: Plan
  readonly result: TrialResult
  readonly trace: ColumnarTrace
  /** The writes in the record of a service's run. */
  readonly writes?: readonly RecordedWrite[] | undefined
  readonly version: string
  /** The time of day at virtual time 0, as the servers write it in their logs. */
  readonly startedAt: string
  /** By host. */
  readonly logs: Readonly<Record<string, readonly string[]>>
  /** Why the run may not show what its plan does; undefined: it ran as planned. */
  readonly doubt: string | undefined
}

/**
 * @param fitted a plan that fits Kafka (fit-plan.ts)
 * @throws TrialError('usage') if a server stops, or refuses a topic, before any fault
 */
export async function runOnKafka(fitted: Plan, workload: Workload, options: KafkaRunOptions): Promise<KafkaRun> {
  const { group, placement, checkers: selected = ['all'], onTick } = options
  const plan = { ...fitted, defects: [] }
  const blackBox = selectCheckers(['black-box']).names
  const checkers = [...selectCheckers(selected).names].filter(name => blackBox.has(name))
  const backend = await KafkaBackend.open(plan, group, placement)
  try {
    const trace = new ColumnarTrace()
    let writes: KafkaRun['writes']
    const running = runTrial(plan, workload, { backend, trace, checkers, onWrites: all => void (writes = all) })
    const found = await whileTicking(running, onTick, error => backend.abort(error))
    const doubt = doubtOf(plan, found, backend)
    return {
      plan,
      result: trusted(found, doubt),
      trace,
      writes,
      version: group.kafka.version,
      startedAt: timeOfDay(backend.epochMs),
      logs: backend.logs,
      doubt,
    }
  } finally {
    await backend.close()
  }
}

/** Calls `onTick` several times a second until the run has ended, and `abort` with what that throws. */
export function whileTicking<T>(run: Promise<T>, onTick: KafkaRunOptions['onTick'], abort: (error: unknown) => void) {
  const ticks = setInterval(() => {
    try {
      onTick?.()
    } catch (error) {
      abort(error)
    }
  }, LOOK_EVERY_MS)
  return run.finally(() => clearInterval(ticks))
}

const timeOfDay = (ms: number): string =>
  `${new Date(ms).toTimeString().slice(0, 8)}.${String(ms % 1_000).padStart(3, '0')}`

function doubtOf(plan: Plan, result: TrialResult, { troubles, lateUs }: KafkaBackend): string | undefined {
  if (result.faultPhase === undefined) return `the real servers did not come up in ${duration(result.virtualUs)}`
  if (troubles.length > 0) return troubles[0]
  // All traffic passes this process, so each server has then missed as many heartbeats as in a network partition.
  const isLate = lateUs > plan.cluster.server.brokerSessionTimeoutMs * US_PER_MS
  return isLate ? `this machine is too busy: the trial fell ${duration(lateUs)} behind real time` : undefined
}

/**
 * A lost or repeated record is a fact, whatever else went wrong. A lack of progress is not, and neither is the absence
 * of findings. No finding is a bug of the simulated cluster here.
 */
export function trusted(result: TrialResult, doubt: string | undefined): TrialResult {
  const isCertain = ({ checker }: Finding): boolean => doubt === undefined || checker !== 'liveness'
  const findings = result.findings.filter(isCertain).map(finding => without(finding, ['isClusterBug']))
  const unknown = doubt === undefined ? [] : [unknownResult('real-kafka', coded('disturbed-run', doubt))]
  return withTrialVerdict({ ...result, findings, results: [...unknown, ...result.results] })
}
