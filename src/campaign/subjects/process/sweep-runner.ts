/**
 * Starts the runs of a sweep, which tests real processes with each fault at each injection point. `SweepRunner` keeps
 * what the runs share: the feeds (input topics), the number of instances, the network, and the runs without faults that
 * serve for comparison (the baseline and the reference runs). Each input variant has its own `SweepRunner`.
 */
import { inVariant } from '../../../../workloads/in-variant.ts'
import { maskedSentences } from '../../../base/secrets/secrets.ts'
import type { Millis } from '../../../base/time.ts'
import type { Conditions } from '../../../config/conditions.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import type { FedTopicDefinition } from '../../../service/definition/definition.ts'
import type { Connections } from '../../../service/hosting/process/contract.ts'
import type { NetworkChoice } from '../../../service/hosting/process/network/choose-network.ts'
import { projectSecrets } from '../../../service/hosting/secrets/project-secrets.ts'
import { commandOf, type CommandService } from '../../../service/hosting/workload/command-workload.ts'
import { withMaskedErrors } from '../../../trial/users/masked-run.ts'
import { INTERRUPTED } from '../../../base/interrupted.ts'
import { untilDeadline } from '../core/until-deadline.ts'
import type { RelayWait } from '../../../trial/process/experiments/relay-wait.ts'
import { guessedFeeds, inputTopics, learnedFeeds } from '../../../trial/process/learned-feeds.ts'
import type { ProcessBaseline } from '../../../trial/process/traffic/process-baseline.ts'
import { processPlan } from '../../../trial/process/process-plan.ts'
import { ProcessReferences } from '../../../trial/process/process-references.ts'
import { type ProcessRun, runProcesses } from '../../../trial/process/run-processes.ts'
import { withBaselineNames } from '../../../stored/migrations/point-names.ts'
import type { RunRequest } from './sweep-failures.ts'
import { canRunInParallel } from './parallel-runs.ts'
import type { SweepOptions } from './sweep-options.ts'
import { verdictOf } from './sweep-results.ts'
import { variedBatches } from './variants/varied-batches.ts'
import type { CommandWorkload } from '../../../../workloads/kinds.ts'

export class SweepRunner {
  /** The conditions (such as a backlog) of each valid run, including runs that were made to confirm a failure. */
  readonly passedConditions: Conditions[] = []
  connections: Connections[] = []
  /** How long the first run has taken, with its reference runs. */
  firstRunMs: Millis = 0
  readonly workload: CommandWorkload
  feeds: readonly FedTopicDefinition[]
  instances: number
  network!: NetworkChoice
  baseline: ProcessBaseline | undefined = undefined
  /** A faster start can hide a failure, so this is set when the unchanged command has passed, and never for a token. */
  speedsUpUntil = 0
  private relayWait: RelayWait = 'full'
  private references: ProcessReferences
  private readonly runnersByVariant = new Map<string | undefined, SweepRunner>()
  private readonly service: CommandService
  private readonly options: SweepOptions

  constructor(workload: CommandWorkload, options: SweepOptions) {
    this.workload = workload
    this.service = commandOf(workload)
    this.options = options
    this.references = new ProcessReferences(workload)
    this.feeds = this.service.definition.feeds
    this.instances = options.only?.instances ?? Math.max(...this.service.programs.map(({ hosts }) => hosts.length))
  }

  /**
   * Makes one run. The request overrides the shared settings.
   * @throws INTERRUPTED at its deadline or at an interrupt
   */
  readonly start = async (request: RunRequest): Promise<ProcessRun> => {
    const { seed, signal, note, onOutput } = this.options
    if (signal?.aborted === true) throw INTERRUPTED
    const { service, commonOptions } = this
    const { inputSeed = 0, maxExperiments, conditions, deadline = Infinity } = request
    const input =
      request.input ?? (service.varied && variedBatches(service, `${seed}/${inputSeed}`, maxExperiments, conditions))
    const startedAt = Date.now()
    const run = await untilDeadline(deadline, signal, limited =>
      runProcesses(this.workload, { ...commonOptions, onOutput, onPhase: note, ...request, input, signal: limited }),
    )
    if (run.missingRelay !== undefined) this.relayWait = 'if-suspected'
    this.firstRunMs ||= Date.now() - startedAt
    this.connections.push(run.connections)
    const ranAllExperiments = run.finished.length >= (request.ignoresSuspicions ? Math.max(1, maxExperiments) : 1)
    if (request.conditions && ranAllExperiments && verdictOf(run).verdict === 'valid')
      this.passedConditions.push(request.conditions)
    return run
  }

  /**
   * Returns the runner for an input variant.
   * @throws TrialError('config') if the definition has no such variant
   */
  forVariant(name: string | undefined): SweepRunner {
    const { workload, options, runnersByVariant, instances, network, connections, relayWait, speedsUpUntil } = this
    if (name === workload.variant) return this
    const runner = runnersByVariant.get(name) ?? new SweepRunner(inVariant(workload, name), options)
    runnersByVariant.set(name, runner)
    return Object.assign(runner, { instances, network, connections, relayWait, speedsUpUntil })
  }

  /** What the first reference run has shown. That run got its records one at a time. */
  get baselineReference() {
    return this.references.baselineObservation
  }

  /** Makes a reference run with the variant. @returns how the service rejects that input, if it does */
  async whyVariantRejected(name: string): Promise<string | undefined> {
    const { workload, service, references, commonOptions } = this.forVariant(name)
    if (commonOptions.signal?.aborted === true) throw INTERRUPTED
    const batches = variedBatches(service, commonOptions.seed, 1).map(batch => ({ ...batch, trailers: [] }))
    const run = () => references.runWithAllInput({ ...commonOptions, baseline: this.baseline, batches })
    const { plan } = processPlan(service, { ...commonOptions, experiments: batches.length, input: batches })
    return withMaskedErrors(plan, workload, async () =>
      maskedSentences(await service.varied!.whyDropped(service.schemas, this.baselineReference!, run)),
    )
  }

  private get commonOptions() {
    const { seed, signal, note, isSurvey, only, metadata = only?.metadata } = this.options
    const { feeds, instances, baseline, network, references, relayWait, speedsUpUntil } = this
    const learned = { feeds, instances, baseline, network, references, relayWait }
    return { ...learned, seed, signal, note, isSurvey, metadata, speedsUpUntil }
  }

  /** The settings for runs in other threads, or undefined if the service cannot run there. */
  get shareSettings() {
    const { seed, only, conditions, metadata, switches } = this.options
    const { service, instances, network, relayWait, speedsUpUntil } = this
    if ((only ?? service.varied) !== undefined || instances < 2 || !canRunInParallel(service, network)) return undefined
    const feeds = this.feeds.map(({ name }) => name)
    return { seed, conditions, metadata, switches, feeds, relayWait, speedsUpUntil, baseline: this.baseline! }
  }

  /** Makes a run without input, and uses the topics that the service reads in that run as the feeds. */
  async learnFeeds(): Promise<ProcessRun> {
    const run = await this.start({ instances: 1, maxExperiments: 0, next: () => undefined })
    const { topics } = run
    const { isSurvey, note, warn } = this.options
    const names = isSurvey === true ? guessedFeeds(topics) : learnedFeeds(topics, this.service.definition)
    const unfed = inputTopics(topics).filter(name => !names.includes(name))
    if (unfed.length > 0 && !isSurvey)
      warn?.(`no records are fed to ${unfed.join(', ')}; \`feeds\` or --feed changes that`)
    this.feeds = names.map(name => ({ name }))
    if (names.length > 0) note?.(`the service reads ${names.join(', ')}`)
    return run
  }

  /** Drops learned feeds that the service turns out to write itself. @returns whether any feed was dropped */
  dropWrittenFeeds({ topics }: ProcessRun): boolean {
    const feeds = this.feeds.filter(({ name }) => !topics.writes.has(name))
    const isLearned = this.service.definition.feeds.length === 0
    if (!isLearned || feeds.length === 0 || feeds.length === this.feeds.length) return false
    this.feeds = feeds
    return true
  }

  /** Gives the experiments of a token the names that their injection points have in the baseline. */
  withCurrentPointNames(stored: readonly Experiment[]): readonly Experiment[] {
    const { definition, folder } = this.service
    const { points = [], rules } = this.baseline ?? {}
    return withBaselineNames(stored, points, projectSecrets(definition, folder), rules?.endpoints)
  }

  forgetBaseline(): void {
    this.baseline = undefined
    this.references = new ProcessReferences(this.workload)
  }
}
