/** Records the events of a run at which the faults of its plan could fire: the injection points of the current code. */
import type { Micros } from '../../base/time.ts'
import type { Observation, ObservationKind, Observer } from '../../simulator/api/observation.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { matches, type TriggerEvent } from '../../nemesis/trigger.ts'
import type { Plan } from '../../plan/plan.ts'

export interface SeenEvent {
  readonly event: Observation
  /** The host that reported the event. */
  readonly node: string
  readonly time: Micros
}

/** The steps in which a user's program takes, does and completes its work. */
export const WORK_STEPS: readonly TriggerEvent[] = [
  { kind: 'service-fetched' },
  { kind: 'service-requested' },
  { kind: 'request-sent', apiKey: ApiKey.OffsetCommit, orApiKey: ApiKey.TxnOffsetCommit },
  { kind: 'request-sent', apiKey: ApiKey.Produce },
  { kind: 'database-commit', phase: 'durable' },
  { kind: 'database-commit', phase: 'committed' },
  { kind: 'dependency-used', name: 'call' },
  { kind: 'service-responded', phase: 'accepted' },
]

export const onAnyHost = ({ host: _host, ...on }: TriggerEvent): TriggerEvent => on

const isEvent = (on: TriggerEvent, { event, node }: SeenEvent): boolean =>
  on.kind === event.kind && matches(on, event, node)

export class InjectionPoints implements Observer {
  private readonly events: readonly TriggerEvent[]
  private readonly points: SeenEvent[] = []

  constructor({ faults }: Pick<Plan, 'faults'>) {
    this.events = [
      { kind: 'injection-point' },
      ...WORK_STEPS,
      ...faults.flatMap(({ when }) => ('at' in when ? [] : [onAnyHost(when.on)])),
    ]
  }

  wants(kind: ObservationKind): boolean {
    return this.events.some(on => on.kind === kind)
  }

  observe(event: Observation, node: string, _incarnation: number, time: number): void {
    const point = { event, node, time }
    if (this.events.some(on => isEvent(on, point))) this.points.push(point)
  }

  /** The occurrences of an event from a virtual time on, also after the fault phase. */
  of(on: TriggerEvent, from: Micros): SeenEvent[] {
    return this.points.filter(point => point.time >= from && isEvent(on, point))
  }
}
