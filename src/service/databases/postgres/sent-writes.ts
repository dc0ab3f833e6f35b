/** Finds the writes among what a client sends to PostgreSQL, before the server has run them. */
import { classifySql } from '../../../base/sql/classify.ts'
import { splitMessages, textsOf } from './protocol.ts'

const isWrite = (sql: string): boolean => classifySql(sql, 'postgres').some(({ writes }) => writes.length > 0)

export class SentWrites {
  /** By the name of each prepared statement, whether it writes. */
  private readonly prepared = new Map<string, boolean>()
  private rest: Uint8Array = new Uint8Array()

  /** Reads more bytes of the client. @returns the newly completed messages that hold a write's SQL or values */
  read(bytes: Uint8Array): readonly Uint8Array[] {
    let unread = Buffer.concat([this.rest, bytes])
    // Skip the startup messages, which have no type letter and begin with their length.
    while (unread[0] === 0) {
      const length = unread.length < 4 ? Infinity : Math.max(4, unread.readInt32BE())
      this.rest = unread
      if (unread.length < length) return []
      unread = unread.subarray(length)
    }
    const { messages, rest } = splitMessages(unread)
    this.rest = rest
    return messages.flatMap(one => (this.belongsToWrite(one.type, one.bytes) ? [one.bytes] : []))
  }

  private belongsToWrite(type: string, bytes: Uint8Array): boolean {
    // CopyData has the rows of a COPY.
    if (!'QPB'.includes(type)) return type === 'd'
    const [first = '', second = ''] = textsOf(bytes, 5)
    if (type === 'Q') return isWrite(first)
    if (type === 'P') this.prepared.set(first, isWrite(second))
    return this.prepared.get(type === 'P' ? first : second) === true
  }
}
