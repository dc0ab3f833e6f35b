/** A described cluster as the subject of campaigns. Each failure is a case, with an answer for each class of topics. */
import type { TopicAnswer } from '../../../../reports/cluster/cluster-report.ts'
import { count } from '../../../base/text/words.ts'
import { runAllCases } from '../core/parallel-cases.ts'
import type { CampaignLimits } from '../core/scheduler.ts'
import type { CaseProgress } from '../core/subject.ts'
import { type ClusterDoubt, type DescribedCluster } from '../../../config/described-cluster.ts'
import type { Plan } from '../../../plan/plan.ts'
import type { Digests } from '../../../plan/digests.ts'
import { ExposedPartitions } from './exposed-partitions.ts'
import { type FailurePlan, planOf } from './failure-plan.ts'
import { type ClusterFailure, type FailureKind, FailureList, FAILURES } from './failures.ts'
import { type ProbeResult, runProbe } from './run-probe.ts'
import { unanswered } from './topic-answers.ts'
import { affectsTopic, brokersIn, classesOf, type TopicClass } from './topic-classes.ts'

export interface TriedFailure {
  readonly failure: ClusterFailure
  /** By the name of each class that the cluster can have. */
  readonly answers: ReadonlyMap<string, TopicAnswer>
  /** Undefined if the cluster cannot have this failure. */
  readonly run: (FailurePlan & { readonly digests: Digests }) | undefined
}

type ProbeThread = (plan: Plan) => Promise<ProbeResult | null>

export interface ClusterTrialOptions extends Pick<CampaignLimits, 'signal' | 'onProgress'> {
  readonly seed: string
  /** Other threads that run plans beside this one. Their result is null if the run has thrown an error. */
  readonly threads?: readonly ProbeThread[]
  /** Begins each progress line. */
  readonly activity?: string
}

export class ClusterTrials {
  readonly cluster: DescribedCluster
  /** The classes that the cluster can have. */
  readonly classes: readonly TopicClass[]
  /** Those of the user's cluster, before any change. Reports know topics by these. */
  readonly originalClasses: readonly TopicClass[]
  /** Internal topics with more replicas than there are brokers, each with a sentence that says so. */
  readonly impossible: ReadonlyMap<string, string>
  private readonly options: ClusterTrialOptions
  private readonly exposed: readonly ExposedPartitions[]
  private readonly list: FailureList
  private readonly tried: TriedFailure[] = []

  constructor(cluster: DescribedCluster, options: ClusterTrialOptions, originalClasses?: readonly TopicClass[]) {
    const brokers = brokersIn(cluster)
    const all = classesOf(cluster)
    const tooLarge = all.filter(({ replicationFactor }) => replicationFactor > brokers.length)
    const why = ({ name, replicationFactor }: TopicClass): string =>
      `Kafka cannot create ${name} with ${replicationFactor} replicas on ${count(brokers.length, 'broker')}`
    this.cluster = cluster
    this.options = options
    this.classes = all.filter(one => !tooLarge.includes(one))
    this.originalClasses = originalClasses ?? this.classes
    this.impossible = new Map(tooLarge.map(one => [one.name, why(one)]))
    this.exposed = this.classes.map(one => new ExposedPartitions(one, brokers))
    this.list = new FailureList(cluster, this.exposed)
  }

  /** The same trials on a changed cluster. */
  on(cluster: DescribedCluster, activity: string): ClusterTrials {
    return new ClusterTrials(cluster, { ...this.options, activity }, this.originalClasses)
  }

  /** Runs one campaign with the kinds that have not run yet. @throws INTERRUPTED */
  async of(kinds: readonly FailureKind[]): Promise<readonly TriedFailure[]> {
    const { threads = [], activity = 'trying failures', signal, onProgress } = this.options
    const ofKind = (kind: FailureKind) => this.tried.filter(({ failure }) => failure.kind === kind)
    const cases = kinds.filter(kind => ofKind(kind).length === 0).flatMap(kind => this.list.of(kind))
    const workers = [undefined, ...threads].map(thread => (failure: ClusterFailure) => this.run(failure, thread))
    const describe = ({ label }: ClusterFailure, { number, total }: CaseProgress): string =>
      `${activity}, ${number} of ${total}: ${label}`
    this.tried.push(...(await runAllCases({ name: 'the cluster', cases, workers, describe }, { signal, onProgress })))
    return kinds.flatMap(ofKind)
  }

  private async run(failure: ClusterFailure, thread: ProbeThread | undefined): Promise<TriedFailure> {
    const { cluster, classes, options } = this
    const { notTried, kind } = failure
    if (notTried !== undefined)
      return {
        failure,
        run: undefined,
        answers: new Map(classes.map(({ name }) => [name, unanswered('not-tried', notTried)])),
      }
    const planned = planOf(cluster, this.exposed, failure, options.seed)
    // An error would lose its class, and so its exit code, between threads. The same plan throws it again here.
    const result = (await thread?.(planned.plan)) ?? runProbe(planned.plan)
    const affects = (name: string, doubt: ClusterDoubt): boolean =>
      affectsTopic(doubt, name) && doubt.failures?.includes(FAILURES[kind].group) !== false
    const answers = [...result.answers].map(
      ([name, answer]) =>
        [name, cluster.doubts.filter(doubt => affects(name, doubt)).reduce(withDoubt, answer)] as const,
    )
    return { failure, answers: new Map(answers), run: { ...planned, digests: result.digests } }
  }
}

function withDoubt({ records, writes }: TopicAnswer, { reason, about, canOnlyHarm }: ClusterDoubt): TopicAnswer {
  const unknown = { outcome: 'unknown', reason } as const
  const keepsRecords =
    about === 'writes' || records.outcome === 'not-tried' || (canOnlyHarm && records.outcome === 'lost')
  const keepsWrites = about === 'loss' || writes.outcome === 'not-tried' || (canOnlyHarm && writes.outcome === 'stop')
  return { records: keepsRecords ? records : unknown, writes: keepsWrites ? writes : unknown }
}
