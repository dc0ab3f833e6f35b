/** A request that is wrong in every state of the cluster (fault `bad-requests`) gets an error, or no response. */
import type { Micros } from '../../src/base/time.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'

export class Refusals extends InvariantMonitor {
  override readonly kinds = ['became-leader', 'coordinator-loaded', 'became-follower', 'bad-request-accepted'] as const
  /** By host and partition: until when the state of groups was loaded. Infinity: it still is. */
  private readonly loading = new Map<string, Map<number, Micros>>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('refusals', context, cluster)
  }

  observe(event: Observed<Refusals>, node: string, _incarnation: number, time: number): void {
    if (event.kind === 'became-leader') this.loadsUntil(node, event, Infinity)
    if (event.kind === 'coordinator-loaded' || event.kind === 'became-follower') this.loadsUntil(node, event, time)
    if (event.kind !== 'bad-request-accepted') return
    const { api, flaw, by, sentAt } = event
    // A coordinator that is loading answers every Heartbeat without an error (GroupCoordinatorService#heartbeat).
    if (api === 'Heartbeat' && [...(this.loading.get(by)?.values() ?? [])].some(until => until >= sentAt)) return
    if (!this.isNew(undefined, '', `${api} ${flaw}`)) return
    this.report('bad-request-accepted', undefined, by, time, {
      title: `${by} accepts a bad ${api} request with ${flaw}.`,
      evidence: { api, flaw },
      event: `${by} responds to the ${api} request of a stray client without an error.`,
      contradiction: `Kafka refuses this request in every state; however, the response of ${by} has no error.`,
    })
  }

  private loadsUntil(node: string, { topic, partition }: { topic: string; partition: number }, until: Micros): void {
    if (topic === '__consumer_offsets')
      this.loading.set(node, (this.loading.get(node) ?? new Map()).set(partition, until))
  }
}
