/** Responses of the classic protocol as drafts (absent fields take their defaults), and the context of a request. */
import type {
  JoinGroupRequestJoinGroupRequestProtocol,
  JoinGroupResponse,
  SyncGroupResponse,
} from '../../../protocol/generated/types.ts'

export type JoinProtocol = JoinGroupRequestJoinGroupRequestProtocol
export type JoinResponse = Partial<JoinGroupResponse> & { readonly errorCode: number; readonly memberId: string }
export type SyncResponse = Partial<SyncGroupResponse> & { readonly errorCode: number }

/** Kafka: RequestContext. */
export interface RequestSender {
  readonly clientId: string
  readonly clientHost: string
  readonly apiVersion: number
  /** See `Frame`. */
  readonly sendOrder: number
}

/** Member id in the request of a member that has no id yet, and in responses that give it none. */
export const UNKNOWN_MEMBER = ''
