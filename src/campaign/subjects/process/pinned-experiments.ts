/**
 * Adapts the experiments of a replay token (the pinned experiments) to a service whose code may have changed. A fault
 * that no longer reaches its injection point would test nothing, so it is moved to each applicable point that the
 * service has now. For example, if `kill before Produce copies` is pinned and the topic was renamed, the kill is tried
 * at every point of a record instead.
 */
import type { ExperimentResult } from './sweep-results.ts'
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import { type InjectionPoint, isOfStart } from '../../../config/injection-point.ts'
import { recordPointsFor } from '../../../plan/sweep/plan-sweep.ts'
import { type AimedFault, type Experiment, experimentText, isSameExperiment } from '../../../plan/sweep/experiment.ts'

export class PinnedExperiments {
  private readonly experiments: readonly Experiment[]
  private readonly hasInput: boolean
  private readonly points: readonly InjectionPoint[]
  private readonly warn: ((sentence: string) => void) | undefined
  /** For each pinned experiment that was moved, the experiments that replace it. */
  private readonly moved = new Map<Experiment, readonly Experiment[]>()

  /** @param points the injection points of the baseline */
  constructor(
    { experiments, input }: Pick<ProcessCandidate, 'experiments' | 'input'>,
    points: readonly InjectionPoint[],
    warn?: (sentence: string) => void,
  ) {
    this.experiments = experiments
    this.hasInput = input !== undefined
    this.points = points
    this.warn = warn
  }

  /** Whether any pinned experiment was replaced. */
  get isMoved(): boolean {
    return this.moved.size > 0
  }

  /** Returns the experiments with which the replay begins. */
  initialExperiments(): readonly Experiment[] {
    // A stored record may reach a point that no record of the baseline does.
    if (this.hasInput) return this.experiments
    return this.experiments.flatMap(experiment => {
      const withoutPoint = this.faultsWithoutPoint(experiment)
      return withoutPoint.length === 0 ? [experiment] : this.move(experiment, withoutPoint)
    })
  }

  /** Returns further experiments, which replace the pinned experiments that did not reach their injection points. */
  replacementsAfter(
    finished: readonly { readonly experiment: Experiment; readonly isInjected: boolean }[],
  ): readonly Experiment[] {
    const missed = finished.flatMap(({ experiment, isInjected }) =>
      !isInjected && experiment.length > 0 && this.experiments.includes(experiment) && !this.moved.has(experiment)
        ? [experiment]
        : [],
    )
    return missed.flatMap(experiment => {
      const withoutPoint = this.faultsWithoutPoint(experiment)
      // In a pair, the first fault often ends the work that the second waits for.
      const replacements = this.move(experiment, withoutPoint.length > 0 ? withoutPoint : experiment.slice(-1))
      // Stored records belong to experiments by their index, so each replacement repeats the whole sequence.
      return this.hasInput
        ? replacements.flatMap(other => this.experiments.map(one => (one === experiment ? other : one)))
        : replacements
    })
  }

  /** Returns a message for each pinned experiment that was injected nowhere. */
  whyNotInjected(tried: readonly Pick<ExperimentResult, 'experiment' | 'isInjected'>[]): readonly string[] {
    const wasInjected = (one: Experiment): boolean =>
      tried.some(({ experiment, isInjected }) => isInjected && isSameExperiment(experiment, one))
    const names = this.points.flatMap(point => (isOfStart(point) ? [] : point.name)).join(', ') || 'none'
    return this.experiments
      .filter(experiment => experiment.length > 0 && !(this.moved.get(experiment) ?? [experiment]).some(wasInjected))
      .map(experiment => `'${experimentText(experiment)}' was never reached; the injection points are now: ${names}`)
  }

  /** Lists the faults whose injection points the baseline does not have. */
  private faultsWithoutPoint(experiment: Experiment): readonly AimedFault[] {
    return experiment.filter(({ point }) => !this.points.some(({ name }) => name === point))
  }

  /** Returns one experiment for each combination of new points for the `missed` faults. */
  private move(experiment: Experiment, missed: readonly AimedFault[]): readonly Experiment[] {
    let replacements: readonly Experiment[] = [[]]
    for (const aimed of experiment) {
      const { fault, response } = aimed
      const moved = recordPointsFor(fault, this.points)
        .filter(({ protocol }) => response === undefined || protocol === 'http')
        .map(({ name }) => ({ fault, point: name, ...(response && { response }) }))
      const choices = missed.includes(aimed) ? moved : [aimed]
      replacements = replacements.flatMap(before => choices.map(choice => [...before, choice]))
    }
    this.moved.set(experiment, replacements)
    if (replacements.length > 0)
      this.warn?.(
        `'${experimentText(experiment)}' is not reached, so these run instead: ` +
          replacements.map(experimentText).join('; '),
      )
    return replacements
  }
}
