/** Offsets that a service commits. */
import { COMMIT_REQUEST } from '../../../../simulator/api/observations/service.ts'
import { ErrorCode, errorName, isRetriable } from '../../../protocol/errors.ts'
import type { Member } from '../decode.ts'
import type { TappedExchange, Subscriber } from '../tap.ts'
import type { ObservedMembers } from './observed-members.ts'
import type { ServiceContext } from './observed-service.ts'

/** Clients also commit automatically: a line that only sets `autoCommit` has not asked for this commit. */
const COMMITTING = /(?<!auto[-_.]?)commit|offsets/i

export class ObservedCommits implements Subscriber<string> {
  private readonly context: ServiceContext
  private readonly members: ObservedMembers

  constructor(context: ServiceContext, members: ObservedMembers) {
    this.context = context
    this.members = members
  }

  commit({ request, onResponse }: TappedExchange<'commit'>): void {
    const { env } = this.context
    const { groupId, memberId, generationId, producer } = request
    const offsets = request.offsets.map(one => ({ ...this.context.partition(one), offset: one.offset }))
    if (env.isTraced) {
      const transactionalId = producer?.transactionalId ?? null
      const line = this.context.line(COMMITTING)
      env.cause = env.observe({ kind: 'service-commits', groupId, offsets, transactionalId, ...line })
    }
    onResponse(({ errorCodes }) => {
      const error = errorCodes.find(code => code !== 0)
      if (error !== undefined) this.refused(request, error)
      else if (!producer) env.observe({ kind: 'client-committed', groupId, memberId, generationId, offsets })
    })
  }

  private refused({ groupId, memberId }: Member, errorCode: number): void {
    // Coordinators return this error also after they have written the commit.
    const definite = errorCode !== ErrorCode.UNKNOWN_SERVER_ERROR
    // The client repeats a commit after other errors, and its user learns nothing of them.
    if (!isRetriable(errorCode))
      this.context.env.observe({ kind: 'client-call-failed', call: 'commit', error: errorName(errorCode), definite })
    this.members.answered(COMMIT_REQUEST, groupId, memberId, errorCode)
  }
}
