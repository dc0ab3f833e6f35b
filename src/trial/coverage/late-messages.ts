/**
 * Marks for held messages (the fault `hold-message`). A message counts only if a process has really received it, and
 * if its sender or receiver has lost a role to another node and regained it while the message was held:
 *
 *   late-answer-after-ROLE-returned     any response; ROLE is leader, coordinator or controller
 *   late-request-after-ROLE-returned    any request
 *   late-API-response-to-ROLE           the receiver has returned; `from`: the sender; likewise for requests
 *
 * `held-marker-delivered` counts transaction markers that arrive late, whether or not a role has changed hands.
 */
import { partitionName } from '../../base/names/partition-name.ts'
import type { Micros } from '../../base/time.ts'
import type { Observation, ObservationOf } from '../../simulator/api/observation.ts'
import { ApiKey, apiName } from '../../kafka/protocol/api-keys.ts'

type Role = 'leader' | 'coordinator' | 'controller'

/** The holder of the role for one partition, or for the cluster. */
interface Tenure {
  holder: string
  epoch: number
  /** When each earlier holder was last replaced. */
  readonly leftAt: Map<string, Micros>
}

interface Return {
  readonly role: Role
  readonly node: string
  readonly leftAt: Micros
}

export class LateMessages {
  private readonly tenures = new Map<string, Tenure>()
  private readonly returns: Return[] = []
  private readonly hit: (mark: string) => void

  constructor(hit: (mark: string) => void) {
    this.hit = hit
  }

  follow(event: Observation, node: string, time: Micros): void {
    switch (event.kind) {
      case 'became-leader':
        // The leader of an internal topic counts as coordinator, once it has loaded the state.
        if (event.topic.startsWith('__')) return
        return this.took('leader', partitionName(event.topicId, event.partition), event.leaderEpoch, node, time)
      case 'coordinator-loaded':
        return this.took('coordinator', partitionName(event.topic, event.partition), event.coordinatorEpoch, node, time)
      case 'raft-role':
        if (event.role !== 'leader') return
        return this.took('controller', '', event.epoch, node, time)
      case 'held-message-delivered':
        return this.delivered(event, node, time)
      default:
    }
  }

  private took(role: Role, key: string, epoch: number, node: string, time: Micros): void {
    const tenure = this.tenures.get(key)
    if (tenure === undefined) return void this.tenures.set(key, { holder: node, epoch, leftAt: new Map() })
    // A broker with old metadata may begin an epoch that is over already.
    if (epoch <= tenure.epoch) return
    tenure.epoch = epoch
    if (node === tenure.holder) return
    const leftAt = tenure.leftAt.get(node)
    if (leftAt !== undefined) this.returns.push({ role, node, leftAt })
    tenure.leftAt.set(tenure.holder, time)
    tenure.holder = node
  }

  private delivered(event: ObservationOf<'held-message-delivered'>, receiver: string, time: Micros): void {
    const { apiKey, isResponse, from, heldUs } = event
    if (apiKey === ApiKey.WriteTxnMarkers && !isResponse) this.hit('held-marker-delivered')
    const marks = new Set<string>()
    for (const { role, node, leftAt } of this.returns) {
      if (leftAt < time - heldUs || (node !== receiver && node !== from)) continue
      marks.add(`late-${isResponse ? 'answer' : 'request'}-after-${role}-returned`)
      marks.add(
        `late-${apiName(apiKey)}-${isResponse ? 'response' : 'request'}-${node === from ? 'from' : 'to'}-${role}`,
      )
    }
    for (const mark of marks) this.hit(mark)
  }
}
