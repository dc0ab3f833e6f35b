/**
 * The common part of the monitors: facts about the trial, and the report of an event that broke an invariant. Monitors
 * call `isNew` before they report a partition and node; otherwise a broken replica could be reported at every following
 * event.
 */
import type { Observation, ObservationKind, ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ExplanationStep, Finding, Monitor } from '../contract.ts'
import type { ViolationEvidence } from '../evidence/of-monitors.ts'
import type { ClientKind } from '../clients/client-rules.ts'
import type { AnomalyId } from '../anomalies.ts'
import { FindingCollector } from '../finding-collector.ts'
import type { GuaranteeId, GuaranteeSet } from '../guarantees.ts'
import type { ClusterShadow, MonitoredServer } from './cluster-shadow.ts'
import type { Setting } from './rules/watch.ts'
import type { ObservedStep, PartitionShadow } from './partition-shadow.ts'

export interface MonitorContext {
  readonly guarantees: GuaranteeSet
  /** True if unclean leader election is enabled for this topic at any time. */
  readonly uncleanElections: (topic: string) => boolean
  /** Absent: `guarantees` for all topics. The result is undefined for a topic that does not exist any more. */
  readonly guaranteesOf?: (topic: string) => GuaranteeSet | undefined
  readonly servers: readonly MonitoredServer[]
  /** True if producer ids may expire within the trial (producer.id.expiration.ms). */
  readonly producersExpire?: boolean
  /** True if an unclean election has cost this partition a transaction marker (liveness/lost-markers.ts). */
  readonly hasLostMarker?: (partition: string) => boolean
  /** Absent: the trial has clients or requests that are not ours, and the monitors of rules do not run. */
  readonly setting?: Setting | undefined
  /** Absent: the rules for clients do not run. */
  readonly clients?: ClientKind | undefined
}

export type MonitoredAnomaly = keyof ViolationEvidence & AnomalyId

export interface Violation<A extends MonitoredAnomaly> {
  readonly title: string
  readonly evidence: ViolationEvidence[A]
  /** Earlier events that led to the violation, without the event itself. */
  readonly before?: readonly (ObservedStep | undefined)[]
  /** The event that broke the invariant. */
  readonly event: string
  readonly contradiction: string
  readonly offset?: number
  /** The guarantees that forbid this instance, if they differ from the catalogue's (see FindingCollector#add). */
  readonly requires?: readonly GuaranteeId[] | 'never'
}

/** The observations that a monitor gets. The compiler refuses a case for a kind that it has not asked for. */
export type Observed<M extends { readonly kinds: readonly ObservationKind[] }> = ObservationOf<M['kinds'][number]>

export abstract class InvariantMonitor implements Monitor {
  /** The kinds that `observe` gets; undefined: all. */
  readonly kinds: readonly ObservationKind[] | undefined = undefined
  readonly name: string
  protected readonly context: MonitorContext
  protected readonly cluster: ClusterShadow
  private readonly found: FindingCollector
  private readonly reported = new Set<string>()

  constructor(name: string, context: MonitorContext, cluster: ClusterShadow) {
    this.name = name
    this.context = context
    this.cluster = cluster
    this.found = new FindingCollector(name, context.guarantees)
  }

  abstract observe(event: Observation, node: string, incarnation: number, time: number): void

  /** Called once, when everything has healed and the cluster has settled. */
  checkSettled(_isUp: (host: string) => boolean, _time: number): void {}

  finish(): readonly Finding[] {
    return this.found.findings()
  }

  result(): ReturnType<FindingCollector['result']> {
    return this.found.result()
  }

  /** True only at the first call with these arguments. `about` distinguishes several reports about one node. */
  protected isNew(partition: PartitionShadow | undefined, node: string, about = ''): boolean {
    const id = `${partition?.topicId ?? ''} ${partition?.partition ?? ''} ${node} ${about}`
    if (this.reported.has(id)) return false
    this.reported.add(id)
    return true
  }

  /** `partition` undefined: the violation concerns a group, a transaction or the metadata, not one log. */
  protected report<A extends MonitoredAnomaly>(
    anomaly: A,
    partition: PartitionShadow | undefined,
    node: string,
    time: number,
    violation: Violation<NoInfer<A>>,
  ): void {
    const { title, evidence, before = [], event, contradiction, offset }: Violation<MonitoredAnomaly> = violation
    const earlier = before.filter(moment => moment !== undefined).sort((a, b) => a.time - b.time)
    const steps = [...earlier, this.cluster.moment(event)].map(stepOf)
    const { uncleanElections, guaranteesOf } = this.context
    const unclean = partition !== undefined && uncleanElections(partition.topic)
    const own = partition === undefined ? undefined : guaranteesOf?.(partition.topic)
    this.found.add<MonitoredAnomaly>(
      anomaly,
      () => ({
        title,
        evidence: { ...evidence, node, time },
        steps,
        contradiction,
        ...(partition === undefined ? {} : { key: partition.key }),
        ...(offset === undefined ? {} : { offset }),
      }),
      violation.requires ?? (unclean && ALLOWED_IF_UNCLEAN.has(anomaly) ? 'never' : undefined),
      0,
      own,
    )
  }
}

function stepOf({ text, time, observed }: ObservedStep): ExplanationStep {
  return { text, time, ...(observed === undefined ? {} : { event: observed }) }
}

/** Anomalies that an unclean election causes by design. */
const ALLOWED_IF_UNCLEAN: ReadonlySet<string> = new Set([
  'log-divergence',
  'leader-completeness',
  'candidate-completeness',
])
