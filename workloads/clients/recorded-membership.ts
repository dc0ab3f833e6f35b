/** Writes the requests by which a member joins, stays and leaves into the history, for the checker `members`. */
import type { MembershipListener } from '../../src/kafka/client/group/membership-requests.ts'
import type { ClientRecorder, OpenOperation } from '../contract.ts'

export interface MemberStart {
  readonly group: string
  readonly member: string
  readonly protocol: 'classic' | 'consumer'
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
}

export class RecordedMembership {
  private readonly recorder: ClientRecorder
  private readonly start: MemberStart
  private readonly open = new Set<OpenOperation>()

  constructor(recorder: ClientRecorder, start: MemberStart) {
    this.recorder = recorder
    this.start = start
    recorder.invoke('start-member', { ...start }).ok(null)
  }

  readonly listener: MembershipListener = (request, generation) => {
    const { group, member } = this.start
    const invoked = this.recorder.invoke(request, { group, member, generation })
    this.open.add(invoked)
    return outcome => {
      if (!this.open.delete(invoked)) return
      if (outcome.kind === 'accepted') invoked.ok(outcome.isRebalancing ? 'rebalancing' : null)
      else if (outcome.kind === 'rejected') invoked.fail(outcome.error)
      else invoked.info('no answer')
    }
  }

  /** A closed consumer handles no more responses. */
  close(): void {
    for (const invoked of this.open) invoked.info('the consumer was closed')
    this.open.clear()
  }
}
