/** A consumer's membership in its group, under the classic protocol or KIP-848. */
import type { Task } from '../../../base/task.ts'
import type { Micros } from '../../../base/time.ts'
import type { GroupMetadata } from './group-metadata.ts'
import type { Subscription } from './subscription.ts'

export interface GroupMembership {
  /** Identity for offsets in transactions; that of the last assignment (classic) or member epoch (KIP-848). */
  readonly groupMetadata: GroupMetadata
  /** The identity for a commit now, or the error that prevents it. */
  commitIdentity(): GroupMetadata | { readonly error: string }
  /** The coordinator rejected a commit sent with the identity `sent`. Returns the error for the application. */
  commitRejected(errorCode: number, sent: GroupMetadata): string
  /** Sets or changes the subscription. */
  subscribe(subscription: Subscription): void
  /** Called in every iteration of poll. Returns when to call it again at the latest. */
  poll(): Task<Micros>
  /**
   * Gives up all partitions, sends the leave request and waits for the response until `deadline`. A static member of a
   * classic group sends none, so that it can return to its partitions.
   */
  leave(reason: string, deadline: Micros): Task<void>
  close(): void
}
