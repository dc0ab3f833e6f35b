/** One connection to MongoDB as the service sees it. */
import type { BeginStatement, Transcript } from '../stores/engine.ts'
import { collectionOf, countOf, hasChanged, isInTransaction, kindOf, resultOf, textOf } from './commands.ts'
import type { Document } from './documents.ts'
import { decode, errorOf, sizeOf } from './messages.ts'

export function followMongodb(begin: BeginStatement): Transcript {
  const running = new Map<number, { readonly end: ReturnType<BeginStatement>; readonly command: Document }>()
  return {
    sizeOfRequest: sizeOf,
    sizeOfResponse: sizeOf,
    request(bytes) {
      const { id, body = {}, wantsResponse } = decode(bytes) ?? {}
      const kind = kindOf(body)
      // Commands of no kind may hold passwords.
      if (kind === undefined || kind === 'hello' || kind === 'status') return
      const place = kind === 'write' ? `collection ${collectionOf(body)}` : null
      const session = isInTransaction(body) ? -1 - Buffer.from(body['lsid'].id.buffer).readUInt32BE() : undefined
      const end = begin(textOf(body), place, false, session)
      if (wantsResponse) running.set(id!, { end, command: body })
      else end({ result: 'not acknowledged', rows: 1 })
    },
    response(bytes) {
      const id = bytes.readInt32LE(8)
      const statement = running.get(id)
      if (statement === undefined) return
      running.delete(id)
      const { body } = decode(bytes)!
      const error = errorOf(body)
      const { end, command } = statement
      end({
        result: error !== undefined ? '' : 'commitTransaction' in command ? 'COMMITTED' : resultOf(body),
        rows: countOf(body),
        error: error && { code: String(Number(error['code'])), message: String(error['errmsg']) },
        isOpen: isInTransaction(command) && kindOf(command) !== 'end' && error === undefined,
        isUnchanged: kindOf(command) === 'write' && !hasChanged(body),
      })
    },
  }
}
