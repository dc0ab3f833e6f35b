/** Publishes the pulse of a run, whoever has asked for that run: a trial, its shrinking or its report. */
import { PULSE } from '../base/runtime/pulse.ts'
import type { Plan } from '../plan/plan.ts'
import type { Observer } from '../simulator/api/observation.ts'

export function pulseObservers({ cluster }: Plan): Observer[] {
  if (!PULSE.hasSubscribers) return []
  // As long as virtual time advances, the servers append to the metadata log, or at least fetch from each other.
  const pulse = cluster.metadata === 'zookeeper' ? 'request-sent' : 'raft-append'
  // A client's request is observed within the user's code, where a listener would read the simulated clock.
  const servers = new Set(cluster.servers.map(({ host }) => host))
  const observe: Observer['observe'] = (_event, node, _incarnation, time) => {
    if (servers.has(node)) PULSE.publish(time)
  }
  return [{ wants: kind => kind === pulse, observe }]
}
