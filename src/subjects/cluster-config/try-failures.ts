/** Runs failures on a described cluster, and gives the answers for each class of its topics. */
import type { TopicAnswer } from '../../../reports/cluster/cluster-report.ts'
import { probe } from '../../../workloads/probe/probe.ts'
import { count } from '../../base/words.ts'
import { type ClusterDoubt, type DescribedCluster } from '../../config/described-cluster.ts'
import { runPlan } from '../../trial/run-plan.ts'
import type { Digests } from '../../trial/trial-result.ts'
import { ExposedPartitions } from './exposed-partitions.ts'
import { type FailurePlan, planOf } from './failure-plan.ts'
import { type ClusterFailure, type FailureKind, FailureList, FAILURES } from './failures.ts'
import { answersOf, unanswered } from './topic-answers.ts'
import { affectsTopic, brokersIn, classesOf, type TopicClass } from './topic-classes.ts'

export interface TriedFailure {
  readonly failure: ClusterFailure
  /** By the name of each class that the cluster can have. */
  readonly answers: ReadonlyMap<string, TopicAnswer>
  /** Undefined if the cluster cannot have this failure. */
  readonly run: (FailurePlan & { readonly digests: Digests }) | undefined
}

export interface ClusterTrialOptions {
  readonly seed: string
  /** Is awaited before each run, and may throw to end the work. */
  readonly beforeRun?: (failure: ClusterFailure) => Promise<void>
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
  private readonly tried = new Map<FailureKind, readonly TriedFailure[]>()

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
  on(cluster: DescribedCluster): ClusterTrials {
    return new ClusterTrials(cluster, this.options, this.originalClasses)
  }

  /** Each kind runs only once. */
  async of(kinds: readonly FailureKind[]): Promise<readonly TriedFailure[]> {
    for (const kind of kinds.filter(one => !this.tried.has(one))) {
      const tried: TriedFailure[] = []
      for (const failure of this.list.of(kind)) tried.push(await this.run(failure))
      this.tried.set(kind, tried)
    }
    return kinds.flatMap(kind => this.tried.get(kind)!)
  }

  private async run(failure: ClusterFailure): Promise<TriedFailure> {
    const { cluster, classes, options } = this
    const { notTried, kind } = failure
    if (notTried !== undefined)
      return {
        failure,
        run: undefined,
        answers: new Map(classes.map(({ name }) => [name, unanswered('not-tried', notTried)])),
      }
    await options.beforeRun?.(failure)
    const planned = planOf(cluster, this.exposed, failure, options.seed)
    const result = runPlan(planned.plan, probe, { checkers: [], coverage: false })
    const affects = (name: string, doubt: ClusterDoubt): boolean =>
      affectsTopic(doubt, name) && doubt.failures?.includes(FAILURES[kind].group) !== false
    const answers = [...answersOf(planned.plan, result)].map(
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
