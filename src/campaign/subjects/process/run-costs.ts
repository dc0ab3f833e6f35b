/**
 * Estimates how long runs of real processes take, including the reference runs (the same input without faults) that
 * check them. The estimates come from the baseline and the experiments so far. The progress line shows them, and they
 * decide whether a run still fits into `--time`.
 */
import type { Millis } from '../../../base/time.ts'
import type { Conditions } from '../../../config/conditions.ts'
import type { ProcessBaseline } from '../../../trial/process/traffic/process-baseline.ts'
import type { FinishedExperiment } from '../../../trial/process/experiments/running-experiment.ts'
import { LATE_WORK_MS, scaledTimeout } from '../../../trial/process/wait-limits.ts'

/** Estimates assume at least this duration, since a few quick experiments say little about those with a restart. */
const MIN_EXPERIMENT_MS = 500
/** A reference run waits about this long after each record, to see that the service has come to rest. */
const REFERENCE_STEP_MS = 60

export class RunCosts {
  /** The number of experiments that were measured. */
  measured = 0
  private totalMs: Millis = 0
  private totalRecords = 0
  private startupMs: Millis
  private readonly recordTimes: Millis[]

  constructor({ startupMs = 0, recordMs = 0 }: Pick<ProcessBaseline, 'startupMs' | 'recordMs'> = {}) {
    this.startupMs = startupMs
    this.recordTimes = [recordMs]
  }

  /** Keeps the shortest startup time. The first start is often the slowest by far, because caches are cold. */
  addStart(ms: Millis): void {
    this.startupMs = Math.min(this.startupMs, ms)
  }

  /** Measures an experiment. `lastingMs` is the time of its lasting faults, such as an outage, which is left out. */
  add({ seconds, ids, recordMs }: FinishedExperiment, lastingMs: Millis): void {
    this.measured++
    if (recordMs) this.recordTimes.push(recordMs)
    this.totalMs += Math.max(MIN_EXPERIMENT_MS, 1_000 * seconds - lastingMs)
    this.totalRecords += ids.length
  }

  /** The median time for a record. Experiments count too, because the baseline alone makes a fast service seem slow. */
  get recordMs(): Millis {
    return this.recordTimes.toSorted((a, b) => a - b)[(this.recordTimes.length - 1) >> 1]!
  }

  /** The usual duration of an experiment, apart from its lasting faults and its check. */
  get baseExperimentMs(): Millis {
    return Math.round(this.totalMs / this.measured) || MIN_EXPERIMENT_MS
  }

  /** Estimates a reference run. It gets the records of these experiments, and about one such batch for the baseline. */
  referenceMs(experiments: number): Millis {
    return this.startupMs + LATE_WORK_MS + (1 + experiments) * this.batchSize * this.referenceRecordMs
  }

  /** Estimates a whole run whose experiments have no lasting faults, including its check. */
  runMs(experiments: number, conditions: Conditions = {}): Millis {
    const { backlog = 0, fullBatches = 0, keyBursts = 0, latency = 0 } = conditions
    const { kafkaOutage = 0, startWithoutKafka = 0, startWithoutDatabase = 0 } = conditions
    const addedRecords = backlog + experiments * (fullBatches + keyBursts)
    const startupMs = this.startupMs + LATE_WORK_MS + startWithoutDatabase + this.batchSize * this.recordMs
    const experimentMs = this.baseExperimentMs + this.batchSize * latency + kafkaOutage + startWithoutKafka
    const addedMs = addedRecords * (this.recordMs + latency + this.referenceRecordMs)
    return startupMs + experiments * experimentMs + addedMs + this.referenceMs(experiments)
  }

  private get batchSize(): number {
    return this.totalRecords / Math.max(1, this.measured)
  }

  /** The time that a reference run needs for each record. */
  private get referenceRecordMs(): Millis {
    return this.recordMs + scaledTimeout(REFERENCE_STEP_MS)
  }
}
