/** Tells an application about the requests by which its consumer joins a group, stays in it, and leaves it. */
import { ErrorCode, errorName } from '../../protocol/errors.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'

/** Under KIP-848, heartbeats also join and leave. */
export type MembershipRequest = 'join-group' | 'sync-group' | 'heartbeat' | 'leave-group'

type MembershipOutcome =
  /** `isRebalancing`: the coordinator waits for the member to join again, or to take over an assignment. */
  | { readonly kind: 'accepted'; readonly isRebalancing: boolean }
  | { readonly kind: 'rejected'; readonly error: string }
  | { readonly kind: 'unanswered' }

/** Called when a request is sent, with its generation or member epoch. Returns the callback for its outcome. */
export type MembershipListener = (
  request: MembershipRequest,
  generation: number,
) => (outcome: MembershipOutcome) => void

type Handler<Response> = (result: RpcResult<Response>) => void

export class MembershipRequests {
  listener: MembershipListener | undefined = undefined

  /** Reports a request that is sent now. Returns a handler that runs `handle` and then reports the outcome. */
  reported<Response extends { readonly errorCode: number }>(
    request: MembershipRequest,
    generation: number,
    handle: Handler<Response>,
    isRebalancing = () => false,
  ): Handler<Response> {
    const report = this.listener?.(request, generation)
    if (report === undefined) return handle
    return result => {
      handle(result)
      if (!result.ok) return report({ kind: 'unanswered' })
      const { errorCode } = result.body
      if (errorCode === ErrorCode.NONE) report({ kind: 'accepted', isRebalancing: isRebalancing() })
      // Such a heartbeat extends the session all the same.
      else if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS && request === 'heartbeat')
        report({ kind: 'accepted', isRebalancing: true })
      else report({ kind: 'rejected', error: errorName(errorCode) })
    }
  }
}
