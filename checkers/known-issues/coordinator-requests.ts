/** The requests that brokers have read for their coordinators. Marks of known issues name them by `sendOrder`. */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'

export type CoordinatorRequest = ObservationOf<'coordinator-request'>
type Action = CoordinatorRequest['action']

export class CoordinatorRequests {
  private readonly actions: readonly Action[]
  /** By `sendOrder`. */
  private readonly requests = new Map<number, CoordinatorRequest>()

  /** Keeps only the requests for these actions. */
  constructor(actions: readonly Action[]) {
    this.actions = actions
  }

  add(request: CoordinatorRequest): void {
    if (this.actions.includes(request.action)) this.requests.set(request.sendOrder, request)
  }

  find(action: Action, subject: string, sendOrder: number): CoordinatorRequest | undefined {
    const request = this.requests.get(sendOrder)
    return request?.action === action && request.subject === subject ? request : undefined
  }

  /** The request, if a broker has already read one of the same kind that its sender sent later. */
  findOvertaken(action: Action, subject: string, sendOrder: number): CoordinatorRequest | undefined {
    const request = this.find(action, subject, sendOrder)
    return request && this.othersLike(request).some(other => other.sendOrder > sendOrder) ? request : undefined
  }

  /** The other requests of the same sender for the same action and subject. */
  othersLike({ action, subject, sender, sendOrder }: CoordinatorRequest): readonly CoordinatorRequest[] {
    return [...this.requests.values()].filter(
      one => one.action === action && one.subject === subject && one.sender === sender && one.sendOrder !== sendOrder,
    )
  }
}
