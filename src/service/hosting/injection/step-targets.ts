/**
 * Chooses the input record or request (the step) that an experiment hits, so that the loss of its write would show. The
 * baseline tells which kinds of step reach an injection point, and whether they change something there.
 *
 * A `pause`, random faults, and a scenario with `nth` or several steps hit any record instead. Every write to SQLite, a
 * topic or a host counts as a change, and overwritten steps are not recognized in handwritten `entities`. For a
 * `command`, records are chosen only in `filtered` feeds and entities of samples.
 */
import { groupBy } from '../../../base/group-by.ts'
import {
  type Aim,
  FAULTS_BY_SAMPLE,
  type InjectionPoint,
  occurrenceOf,
  type StepPoint,
  basePointName,
} from '../../../config/injection-point.ts'
import type { StepLabel } from './step-labels.ts'

export interface BaselineStep extends StepLabel {
  readonly points: readonly StepPoint[]
}

interface StepTarget {
  readonly step: StepLabel
  /** A later step of its entity writes to the same sink, and may hide what the fault has done. */
  readonly isOverwritten: boolean
  /** The id or the entity's number that the message carries, and which of the messages with it is the target. */
  readonly input: number
  readonly nth: number
}

/** An unknown sink is undefined. */
type Sinks = readonly (string | undefined)[]

/** A scenario may leave out the feed of a point. */
const pointIn = ({ points }: BaselineStep, wanted: string): StepPoint | undefined =>
  points.find(({ name }) => name === wanted || name.startsWith(`${wanted} for `))

const writesOf = ({ points }: BaselineStep): readonly StepPoint[] =>
  points.filter(({ kind, endsTransaction }) => kind === 'write' && !endsTransaction)

/** Only the response tells that a write has changed nothing. */
const changesOf = (step: BaselineStep): readonly StepPoint[] =>
  writesOf(step).filter(({ name }) => !pointIn(step, name.replace(/^before/, 'after'))?.isUnchanged)

/** The sinks in which a fault at this point could lose a change. */
function sinksAt(step: BaselineStep, name: string): Sinks {
  const point = pointIn(step, name)
  const writes = writesOf(step)
  if (point === undefined) return []
  // The write of a step that must have one may have come later, by a timer.
  if (writes.length === 0) return step.mayBeFiltered ? [] : [undefined]
  return changesOf(step).flatMap(one => (one === point || !writes.includes(point) ? [one.sink] : []))
}

export class StepTargets {
  private readonly baseline: readonly BaselineStep[]
  /** The planner asks about each point in each trial, and compares each step of the input with each of the baseline. */
  private readonly sinksByPoint = new Map<string, ReadonlyMap<BaselineStep, Sinks>>()

  constructor(baseline: readonly BaselineStep[] = []) {
    this.baseline = baseline
  }

  /** Adds to each point the samples that share it. The service may have another handler for each of them. */
  withSamples<T extends InjectionPoint>(points: readonly T[]): readonly T[] {
    return points.map(point => {
      const samples = this.samplesAt(point.name)
      return samples.length > 1 ? { ...point, samples } : point
    })
  }

  /** False if any step that reaches the point is a good target. A pause needs the later steps of its entity. */
  isNeeded({ fault, point, sample }: Aim): boolean {
    if (sample !== undefined) return true
    const hidesLoss = (step: BaselineStep): boolean =>
      pointIn(step, point) !== undefined &&
      (this.sinksAt(step, point).length === 0 || this.isOverwritten(step, point, this.baseline))
    return fault !== 'pause' && (this.samplesAt(point).length > 1 || this.baseline.some(hidesLoss))
  }

  /** Returns the steps for which all similar steps of the baseline have changed something at the point. */
  among(aim: Aim, steps: readonly StepLabel[] = this.baseline): readonly StepTarget[] {
    const { point } = aim
    return this.changingSteps(aim, steps).map(step => ({
      step,
      isOverwritten: this.isOverwritten(step, point, steps),
      ...this.messageOf(step, point, steps),
    }))
  }

  isPossible(aim: Aim): boolean {
    return this.changingSteps(aim, this.baseline).length > 0
  }

  private changingSteps(aim: Aim, steps: readonly StepLabel[]): readonly StepLabel[] {
    const { fault, point } = aim
    // The sweep has further experiments for the other samples.
    const samples = FAULTS_BY_SAMPLE.includes(fault) ? this.samplesAt(point) : []
    const sample = aim.sample ?? (samples.length > 1 ? samples[0] : undefined)
    return steps.filter(step => {
      if (sample !== undefined && step.sample !== sample) return false
      const models = this.modelsOf(step)
      return models.length > 0 && models.every(model => this.sinksAt(model, point).length > 0)
    })
  }

  private sinksAt(step: BaselineStep, point: string): Sinks {
    if (!this.sinksByPoint.has(point))
      this.sinksByPoint.set(point, new Map(this.baseline.map(one => [one, sinksAt(one, point)])))
    return this.sinksByPoint.get(point)!.get(step)!
  }

  /** The samples of entities that change something at this point, in the order of their file. */
  private samplesAt(point: string): readonly number[] {
    const steps = this.baseline.filter(step => step.entity !== undefined && this.sinksAt(step, point).length > 0)
    return [...groupBy(steps, ({ sample }) => sample!).keys()].sort((a, b) => a - b)
  }

  private modelsOf({ kind, content }: StepLabel): readonly BaselineStep[] {
    const ofKind = this.baseline.filter(one => one.kind === kind)
    const equal = ofKind.filter(one => one.content === content)
    return equal.length > 0 ? equal : ofKind
  }

  /** A fault after a write or before a commit repeats work, which must also be tried in the middle of an entity. */
  private isOverwritten(step: StepLabel, point: string, steps: readonly StepLabel[]): boolean {
    if (step.entity === undefined) return false
    const models = this.modelsOf(step)
    const repeating = point.startsWith('after') ? 'write' : 'commit'
    if (models.some(model => pointIn(model, point)?.kind === repeating)) return false
    const sinks = models.flatMap(model => this.sinksAt(model, point))
    return steps
      .filter(({ entity, id }) => entity === step.entity && id > step.id)
      .flatMap(later => this.modelsOf(later).flatMap(changesOf))
      .some(({ sink }) => sink === undefined || sinks.includes(sink) || sinks.includes(undefined))
  }

  /** A statement may name only the entity, so the same statements of its earlier steps are counted too. */
  private messageOf(step: StepLabel, point: string, steps: readonly StepLabel[]): Pick<StepTarget, 'input' | 'nth'> {
    const { kind } = pointIn(this.modelsOf(step)[0]!, point)!
    const nth = occurrenceOf(point)
    if (step.entity === undefined || kind === 'fetch' || kind === 'commit') return { input: step.id, nth }
    const earlier = steps
      .filter(({ entity, id }) => entity === step.entity && id < step.id)
      .flatMap(one => this.modelsOf(one).at(-1)?.points ?? [])
      .filter(({ name }) => basePointName(name) === basePointName(point))
    return { input: step.entity, nth: earlier.length + nth }
  }
}
