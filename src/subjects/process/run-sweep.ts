/**
 * A sweep: all experiments for one service, in as few runs as can be. Only the end of a run is checked, so a run ends
 * early when the wire suggests a failure.
 */
import type { Workload } from '../../../workloads/contract.ts'
import type { Sweep } from '../../sweep/sweep.ts'
import { count } from '../../base/words.ts'
import { hasStoredInput } from '../../config/input.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import { planSweep } from '../../plan/sweep/plan-sweep.ts'
import { besideClusterBugs } from '../../trial/attribution/cluster-bugs.ts'
import { isDuplicate } from '../../trial/duplicates.ts'
import { whyUnknown } from '../../trial/trial-result.ts'
import type { FedTopicDefinition } from '../../service/definition/definition.ts'
import { passThroughOf } from '../../service/definition/isolation.ts'
import type { Connections } from '../../service/runtime/process/contract.ts'
import { chooseNetwork, type NetworkChoice } from '../../service/runtime/process/network/choose-network.ts'
import { singleInstanceWarnings } from './instances.ts'
import { networkReport, networkWarnings } from '../../service/runtime/process/network/network-report.ts'
import { projectSecrets } from '../../service/runtime/process/secrets/project-secrets.ts'
import { type CommandService, commandOf } from '../../service/workload/command-workload.ts'
import { batchesFor, generateBatches, INPUT_OPTIONS, sendsOf } from './batches.ts'
import { whyIncomplete } from './incomplete-sweep.ts'
import { guessedFeeds, inputTopics, learnedFeeds } from './learned-feeds.ts'
import { INTERRUPTED } from './live-run.ts'
import { systemWarnings, whyProgramUnchecked } from './programs.ts'
import { PinnedExperiments } from './pinned-experiments.ts'
import type { ProcessBaseline } from './process-baseline.ts'
import { ProcessReferences } from './process-references.ts'
import { triedIn } from './run-findings.ts'
import { type ProcessRun, runProcesses } from './run-processes.ts'
import type { FinishedExperiment } from './running-experiment.ts'
import { inBaseline } from './stored-names.ts'
import { type RunRequest, type Suspect, SweepFailures } from './sweep-failures.ts'
import { SweepHelpers } from './sweep-helpers.ts'
import type { SweepOptions, SweepResult } from './sweep-options.ts'
import { SweepQueue } from './sweep-queue.ts'
import { OUTAGE_MS } from './wait-limits.ts'

/** The first runs are short, since most failures show early. */
const EXPERIMENTS_PER_RUN = [6, 16, 40]
/** After so many runs that a suspicion has ended in vain, it ends no further one. */
const MAX_VAIN = { lacking: 3, repeated: 1 }
/** A sweep gives up after so many runs without a verdict. */
const MAX_UNKNOWN = 2

/** @throws TrialError('config') also if the processes could reach real servers, and are not allowed to */
export async function runSweep(workload: Workload, options: SweepOptions): Promise<SweepResult> {
  const network = await chooseNetwork(commandOf(workload)!, options, sentence => options.warn?.(sentence))
  return new RunningSweep(workload, options, network).run()
}

class RunningSweep {
  private readonly workload: Workload
  private readonly service: CommandService
  private readonly options: SweepOptions
  private readonly network: NetworkChoice
  private readonly connections: Connections[] = []
  private readonly began = Date.now()
  private readonly runs: ProcessRun[] = []
  private readonly vain = { lacking: 0, repeated: 0 }
  private readonly unknownReasons: string[] = []
  private readonly failures: SweepFailures
  /** They are confirmed last, so that they cannot keep the sweep from finding a loss. */
  private readonly duplicates: Suspect[] = []
  private readonly helpers: SweepHelpers
  private feeds: readonly FedTopicDefinition[]
  private instances: number
  private whyAlone: string | undefined = undefined
  private references: ProcessReferences
  private baseline: ProcessBaseline | undefined = undefined
  private queue: SweepQueue | undefined = undefined
  private plannedAt = 0
  private pinned: PinnedExperiments | undefined = undefined

  constructor(workload: Workload, options: SweepOptions, network: NetworkChoice) {
    this.workload = workload
    this.service = commandOf(workload)!
    this.options = options
    this.network = network
    this.references = new ProcessReferences(workload)
    this.failures = new SweepFailures(workload, options)
    this.helpers = new SweepHelpers(options.helpers ?? [])
    this.feeds = this.service.definition.feeds
    this.instances = options.only?.instances ?? Math.max(...this.service.programs.map(({ hosts }) => hosts.length))
  }

  async run(): Promise<SweepResult> {
    const { unknownReasons, runs, service, helpers, options } = this
    const failures = this.failures.confirmed
    const stopHelpers = (): void => void helpers.stop()
    options.signal?.addEventListener('abort', stopHelpers)
    try {
      const { requests = [], entities = [] } = service.definition
      const hasOtherInput = requests.length + entities.length > 0
      if (this.feeds.length === 0 && !hasOtherInput) await this.learnFeeds()
      if (this.feeds.length > 0 || hasOtherInput) await this.searchAll()
    } catch (error) {
      if (error !== INTERRUPTED) throw error
      const earlier = unknownReasons.length === 0 ? '' : `; before that, ${unknownReasons[0]}`
      unknownReasons.unshift(`interrupted before all experiments were checked${earlier}`)
    } finally {
      options.signal?.removeEventListener('abort', stopHelpers)
      await helpers.stop()
    }
    const coverage = this.queue?.coverage() ?? { moments: [], planned: 0, tried: [], isComplete: false, untried: [] }
    const cutShort = this.whatCutItShort(coverage)
    for (const duplicate of this.duplicates.slice(0, MAX_UNKNOWN))
      if (!failures.some(({ finding }) => isDuplicate(finding))) await this.confirm(duplicate)
    const { results } = helpers
    const { queue, pinned, baseline, isTimeOver } = this
    const [incomplete] = whyIncomplete(options, { queue, pinned, baseline, isTimeOver, cutShort, shares: results })
    // Released definitions have no `sinks`. They keep their verdict, and get a warning.
    const [unchecked] = service.definition.sinks === undefined || options.isSurvey ? [] : whyProgramUnchecked(baseline)
    const reason = failures.length === 0 ? (unknownReasons[0] ?? incomplete ?? unchecked) : undefined
    const connections = [...this.connections, ...results.flatMap(one => one.connections ?? [])]
    const network = networkReport(this.network.kind, connections, service.definition)
    return {
      verdict: failures.length > 0 ? 'invalid' : reason === undefined ? 'valid' : 'unknown',
      reason,
      sweep: { ...coverage, ...(cutShort && { cutShort }), network },
      warnings: [
        ...networkWarnings(network, service.definition),
        ...singleInstanceWarnings(this.whyAlone),
        ...systemWarnings(service.programs, baseline),
      ],
      runs,
      otherResults: results.flatMap(({ result }) => result ?? []),
      feeds: this.feeds.map(({ name }) => name),
      instances: this.instances,
      failures,
    }
  }

  private whatCutItShort({ isComplete, untried = [] }: Partial<Sweep>): Sweep['cutShort'] {
    if (isComplete === true) return untried.length > 0 ? 'rounds' : undefined
    if (this.options.signal?.aborted === true) return 'interrupt'
    return this.hasEnoughFailures ? 'failures' : this.queue !== undefined && this.isTimeOver ? 'time' : 'unknown'
  }

  private async start(own: RunRequest) {
    const { seed, signal, note, isSurvey, only, metadata = only?.metadata } = this.options
    if (signal?.aborted === true) throw INTERRUPTED
    const { feeds, instances, baseline, network, references } = this
    const common = { seed, signal, note, isSurvey, metadata, feeds, instances, baseline, network, references }
    const run = await runProcesses(this.workload, { ...common, ...own })
    this.connections.push(run.connections)
    return run
  }

  private async learnFeeds(): Promise<void> {
    const run = await this.start({ instances: 1, maxExperiments: 0, next: () => undefined })
    const { topics } = run
    const { isSurvey, note } = this.options
    const names = isSurvey === true ? guessedFeeds(topics) : learnedFeeds(topics, this.service.definition)
    const unfed = inputTopics(topics).filter(name => !names.includes(name))
    if (unfed.length > 0) note?.(`no records are fed to ${unfed.join(', ')}; \`feeds\` or --feed changes that`)
    this.feeds = names.map(name => ({ name }))
    if (names.length > 0) return note?.(`the service reads ${names.join(', ')}`)
    this.runs.push(run)
    this.unknownReasons.push(`no topic was seen that the service reads; name it with --feed: ${whyUnknown(run.result)}`)
  }

  /** A second instance would hide that the one which a fault has hit at its start does not recover. */
  private get nextInstances(): number {
    return this.options.only === undefined && this.queue?.isAtStartPoint === true ? 1 : this.instances
  }

  private async searchAll(): Promise<void> {
    // A token whose feeds are all late topics has no records for a baseline.
    if (this.options.only?.input?.[0]?.records.length === 0)
      this.baseline = (await this.start({ maxExperiments: 0, next: () => undefined })).baseline
    let canGoOn = await this.search()
    while (canGoOn && this.runs.length === 0) canGoOn = await this.search()
    await this.tryInputOptions()
    while (canGoOn && !this.isOver) {
      const queue = this.queue!
      if (queue.length === 0) await this.helpers.finish()
      if (queue.length === 0 || this.isOver) break
      this.lendExperiments(queue)
      canGoOn = await this.search()
    }
    // Their experiments have begun in time.
    if (this.isTimeOver) await this.helpers.finish()
  }

  private get isOver(): boolean {
    return this.isTimeOver || this.hasEnoughFailures
  }

  /** Two clusters can run side by side if two instances can, and if they share no port and no server. */
  private lendExperiments(queue: SweepQueue): void {
    const { seed, only, metadata, isolate, allowRealServers, timeMs = 0 } = this.options
    const { definition } = this.service
    const { kind } = this.network
    const hasOwnPorts = kind === 'isolated' || (kind === 'open' && Object.keys(definition.ports ?? {}).length === 0)
    const hasCopies = this.instances > 1 && this.service.programs.every(({ hosts }) => hosts.length > 1)
    if (only !== undefined || !hasCopies || !hasOwnPorts || passThroughOf(definition).length > 0) return
    // Such a service would fail there as well, and all those experiments would run again here.
    if (this.failures.confirmed.length + this.duplicates.length + this.unknownReasons.length > 0) return
    const deadline = timeMs === 0 ? Infinity : this.began + timeMs
    const feeds = this.feeds.map(({ name }) => name)
    const common = { seed, metadata, isolate, allowRealServers, deadline, feeds, baseline: this.baseline! }
    const instances = this.nextInstances
    this.helpers.lend(queue, (experiments, number) => ({ ...common, experiments, instances, inputSeed: -1 - number }))
  }

  private async tryInputOptions(): Promise<void> {
    const { seed, only, scenario, isSurvey, onExperiment } = this.options
    if (this.baseline === undefined || (only ?? scenario) !== undefined || isSurvey === true) return
    const service = { ...this.service, definition: { ...this.service.definition, feeds: this.feeds } }
    for (const option of INPUT_OPTIONS) {
      const input = batchesFor(option, service, seed)
      if (input === undefined || this.hasEnoughFailures) continue
      if (this.isTimeOver) return this.options.warn?.(`--time ended the sweep before \`${option}\` was tried`)
      onExperiment?.(`${option}, without a fault`)
      const run = await this.start({ maxExperiments: 1, input, next: () => [] })
      this.runs.push(run)
      await this.judge(run, option)
      if (run.finished.length === 0) this.unknownReasons.push(`\`${option}\` was not tried: the service did no work`)
    }
  }

  /** Makes one run. @returns whether another can follow */
  private async search(): Promise<boolean> {
    const { only, note } = this.options
    const { runs, nextInstances: instances } = this
    const isFirstOfPin = only !== undefined && runs.length === 0
    const run = await this.start({
      instances,
      maxExperiments: isFirstOfPin ? only.experiments.length : EXPERIMENTS_PER_RUN.slice(0, runs.length + 1).at(-1)!,
      input: only?.input,
      inputSeed: runs.length,
      next: (baseline, finished) => this.next(baseline, finished, instances),
    })
    if (run.whyAlone !== undefined && this.instances > 1) {
      note?.(`${run.whyAlone}, so only one runs`)
      this.instances = 1
      this.whyAlone = run.whyAlone
      if (runs.length === 0) this.forget()
      return true
    }
    if (this.dropsFeeds(run)) return true
    runs.push(run)
    if (run.baseline !== undefined) this.plan(run.baseline)
    await this.judge(run)
    // The rest of a sequence with stored input would get the wrong records in a new run.
    const needed = only?.input === undefined ? 1 : only.experiments.length
    // The baseline is shared, so a service that does not work there gets no verdict in any later run.
    const isHopeless = run.result.results.some(one => one.isHopeless === true)
    const canGoOn = run.finished.length >= needed && this.unknownReasons.length < MAX_UNKNOWN && !isHopeless
    return canGoOn && this.queue !== undefined
  }

  /** @param option the run tries this option of the definition, and no fault */
  private async judge(run: ProcessRun, option?: string): Promise<void> {
    const { result, finished } = run
    const { verdict, reason = whyUnknown(result) ?? '' } = besideClusterBugs(result) ?? { verdict: result.verdict }
    const firstTried = this.queue?.tried.length ?? 0
    if (option === undefined) this.queue?.tried.push(...triedIn(run, verdict))
    else this.queue?.addTried(triedIn(run, verdict).map(one => ({ ...one, round: option })))
    const found = await this.failures.newIn(run)
    // A token asks only whether its experiment fails.
    const urgent = this.options.only === undefined ? found.find(one => !isDuplicate(one)) : found[0]
    const duplicate = this.options.only === undefined ? found.find(isDuplicate) : undefined
    const isFirst = duplicate !== undefined && this.duplicates.push({ run, finding: duplicate, firstTried }) === 1
    if (urgent !== undefined) return this.confirm({ run, finding: urgent, firstTried })
    if (isFirst && !this.hasEnoughFailures)
      this.options.note?.(`${duplicate.anomaly} was seen; the sweep goes on, since it may still find a loss`)
    if (verdict === 'unknown') return void this.unknownReasons.push(option ? `with \`${option}\`, ${reason}` : reason)
    const suspicion = finished.at(-1)?.suspicion
    if (suspicion !== undefined) this.vain[suspicion]++
    this.queue?.add(this.pinned?.after(finished) ?? [])
    if (this.options.only === undefined && this.options.rounds === undefined) this.queue?.retryMissed(finished)
  }

  /** A topic that was only learned is no feed if the service fills it itself. */
  private dropsFeeds({ topics }: ProcessRun): boolean {
    const feeds = this.feeds.filter(({ name }) => !topics.writes.has(name))
    const isLearned = this.service.definition.feeds.length === 0
    if (!isLearned || this.runs.length > 0 || feeds.length === 0 || feeds.length === this.feeds.length) return false
    this.feeds = feeds
    this.forget()
    return true
  }

  private forget(): void {
    this.baseline = this.queue = this.pinned = undefined
    this.references = new ProcessReferences(this.workload)
  }

  private get isTimeOver(): boolean {
    const { timeMs = 0 } = this.options
    return timeMs > 0 && Date.now() - this.began >= timeMs
  }

  private get hasEnoughFailures(): boolean {
    const countsDuplicate = this.duplicates.length > 0 && this.queue?.isFirstTierOver !== false
    return this.failures.confirmed.length + Number(countsDuplicate) >= Math.max(1, this.options.maxFailures ?? 1)
  }

  private plan(baseline: ProcessBaseline): SweepQueue {
    if (this.queue !== undefined) return this.queue
    const { faults, seed, only, scenario, rounds: length, note, warn } = this.options
    const { points } = baseline
    this.baseline = baseline
    this.plannedAt = Date.now()
    if (only !== undefined) {
      this.pinned = new PinnedExperiments({ ...only, experiments: this.resolved(only.experiments) }, points, warn)
      return (this.queue = new SweepQueue(points, { experiments: this.pinned.first(), firstTier: [], singles: [] }))
    }
    if (scenario !== undefined)
      return (this.queue = new SweepQueue(points, { experiments: [scenario], firstTier: [], singles: [] }))
    const hasGeneratedInput = hasStoredInput(sendsOf(generateBatches(this.service, seed, 0)))
    const queue = new SweepQueue(points, planSweep(points, { faults, seed, hasGeneratedInput, length }))
    const names = queue.coverage().moments.join(', ')
    if (queue.length > 0) note?.(`${count(queue.length, 'experiment')}; a record has these injection points: ${names}`)
    return (this.queue = queue)
  }

  private resolved(stored: readonly Experiment[]): readonly Experiment[] {
    const { definition, folder } = this.service
    const secrets = projectSecrets(definition, folder)
    return inBaseline(stored, this.baseline?.points ?? [], secrets, this.baseline?.rules?.endpoints)
  }

  private next(baseline: ProcessBaseline, finished: readonly FinishedExperiment[], instances: number) {
    const queue = this.plan(baseline)
    const mayEndEarly = this.pinned?.isMoved !== false && this.options.only?.input === undefined
    const suspicion = mayEndEarly ? finished.at(-1)?.suspicion : undefined
    const isSuspect = suspicion !== undefined && this.vain[suspicion] < MAX_VAIN[suspicion]
    const needsOtherRun = finished.length > 0 && this.nextInstances !== instances
    if (this.isTimeOver || this.hasEnoughFailures || isSuspect || needsOtherRun) return undefined
    // While this run was starting, another thread may have returned experiments that need other instances.
    const experiment = queue.take(this.options.only === undefined && this.instances > 1 ? instances === 1 : undefined)
    const { outageMs = OUTAGE_MS } = this.service.definition
    if (experiment) this.options.onExperiment?.(queue.progress(experiment, Date.now() - this.plannedAt, outageMs))
    return experiment
  }

  private async confirm(suspect: Suspect): Promise<void> {
    const { only } = this.options
    if (only !== undefined && this.pinned?.isMoved !== true) {
      const pinned = { ...only, experiments: this.resolved(only.experiments) }
      return void this.failures.confirmed.push({ ...pinned, ...suspect, failed: 1, runs: 1 })
    }
    await this.helpers.stop()
    const reason = await this.failures.confirm(suspect, this.queue?.tried ?? [], own => this.start(own))
    if (reason !== undefined) this.unknownReasons.push(reason)
  }
}
