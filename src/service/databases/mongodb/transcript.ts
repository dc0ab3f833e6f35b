/** One connection to MongoDB as the service sees it. */
import type { BeginStatement, Transcript } from '../stores/engine.ts'
import { countOf, isInTransaction, kindOf, resultOf, textOf } from './commands.ts'
import { decode, errorOf, sizeOf } from './messages.ts'

export function followMongodb(begin: BeginStatement): Transcript {
  const running = new Map<number, { readonly end: ReturnType<BeginStatement>; readonly staysOpen: boolean }>()
  return {
    sizeOfRequest: sizeOf,
    sizeOfResponse: sizeOf,
    request(bytes) {
      const { id, body = {}, wantsResponse } = decode(bytes) ?? {}
      const kind = kindOf(body)
      // Commands of no kind may hold passwords.
      if (kind === undefined || kind === 'hello' || kind === 'status') return
      const end = begin(textOf(body))
      if (wantsResponse) running.set(id!, { end, staysOpen: isInTransaction(body) && kind !== 'end' })
      else end({ result: 'not acknowledged', rows: 0 })
    },
    response(bytes) {
      const id = bytes.readInt32LE(8)
      const statement = running.get(id)
      if (statement === undefined) return
      running.delete(id)
      const { body } = decode(bytes)!
      const error = errorOf(body)
      statement.end({
        result: error === undefined ? resultOf(body) : '',
        rows: countOf(body),
        error: error && { code: String(Number(error['code'])), message: String(error['errmsg']) },
        isOpen: statement.staysOpen && error === undefined,
      })
    },
  }
}
