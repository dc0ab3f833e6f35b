/** A request that is wrong in every state of the cluster (fault `bad-requests`) gets an error, or no response. */
import type { Observation } from '../../src/env/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext } from './invariant-monitor.ts'

export class Refusals extends InvariantMonitor {
  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('refusals', context, cluster)
  }

  observe(event: Observation, _node: string, _incarnation: number, time: number): void {
    if (event.kind !== 'bad-request-accepted') return
    const { api, flaw, by } = event
    if (!this.isNew(undefined, '', `${api} ${flaw}`)) return
    this.report('bad-request-accepted', undefined, by, time, {
      title: `${by} accepts a bad ${api} request with ${flaw}.`,
      evidence: { api, flaw },
      event: `${by} responds to the ${api} request of a stray client without an error.`,
      contradiction: `Kafka refuses this request in every state; however, the response of ${by} has no error.`,
    })
  }
}
