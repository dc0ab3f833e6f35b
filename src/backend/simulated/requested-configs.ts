/** Tracks the requested topic configs, and detects when a delayed earlier request overwrites the latest value. */
import type { ObservationOf } from '../../simulator/api/observation.ts'
import type { PlannedConfigChange } from './config-operator.ts'

type TopicChange = Extract<PlannedConfigChange, { topic: string; name: string }>

export class RequestedConfigs {
  /** The requests for each topic and config name, with the latest first. */
  private readonly requests = new Map<string, readonly TopicChange[]>()
  private readonly undone = new Map<string, TopicChange>()

  get hasUndone(): boolean {
    return this.undone.size > 0
  }

  request(change: TopicChange): void {
    const key = `${change.topic}/${change.name}`
    this.requests.set(key, [change, ...(this.requests.get(key) ?? [])])
    this.undone.delete(key)
  }

  observe({ topic, configs }: ObservationOf<'configs-changed'>): void {
    for (const [key, requests] of this.requests) {
      const latest = requests[0]!
      if (latest.topic !== topic) continue
      // A value that the administrator never requested comes from the workload, and stays.
      const isEarlier = requests.findIndex(({ name, value }) => value === (configs[name] ?? null)) > 0
      if (isEarlier) this.undone.set(key, latest)
      else this.undone.delete(key)
    }
  }

  takeUndone(): readonly TopicChange[] {
    const changes = [...this.undone.values()]
    this.undone.clear()
    return changes
  }
}
