/**
 * Declares `ServiceMessage`, a message between a service and a broker, a database or an HTTP host, together with the
 * ids of the input records that it concerns. The injection points for faults lie before and after such messages.
 */
import type { InjectionPoint } from '../../../config/injection-point.ts'
import type { PortProtocol } from '../../definition/definition.ts'

type OfPoint = 'kind' | 'acks' | 'timeoutMs' | 'scope' | 'endsTransaction' | 'inTransaction' | 'program' | 'isInternal'

export interface ServiceMessage extends Pick<InjectionPoint, OfPoint> {
  /** Such as `Produce shipments` or `postgres INSERT bills`. */
  readonly name: string
  readonly protocol: PortProtocol
  readonly ids: readonly number[]
  /** The sink that the message writes to, if there is exactly one. */
  readonly sink?: string | undefined
  /** Only in a response: the database says that the write has changed nothing. */
  readonly isUnchanged?: true | undefined
  /** A statement without its values. It tells a periodic statement from others with the same name. */
  readonly shape?: string
  /** The tables that an SQL statement uses. */
  readonly tables?: readonly string[]
}

/** Returns the ids of the records that a message concerns, given its text and the ids that it contains (`own`). */
export type FollowIds = (text: string, own: readonly number[]) => readonly number[]

/** Reads the messages of one connection. */
export interface ServiceMessageReader<Message = Uint8Array> {
  request(message: Message): readonly ServiceMessage[]
  response(message: Message): readonly ServiceMessage[]
}

/** Merges the messages with equal names, because one request may name a topic once for each of its partitions. */
export function mergeMessages(messages: readonly ServiceMessage[]): readonly ServiceMessage[] {
  const byName = new Map<string, ServiceMessage>()
  for (const message of messages)
    byName.set(message.name, {
      ...message,
      ...(message.isUnchanged && { isUnchanged: (byName.get(message.name) ?? message).isUnchanged }),
      ids: [...new Set([...(byName.get(message.name)?.ids ?? []), ...message.ids])],
    })
  return [...byName.values()]
}
