/** Decodes the statements and results of a service's MySQL connection into text for the report of a failure. */
import type { BeginStatement, Transcript } from '../stores/engine.ts'
import { asksForTls, COMMAND, payloadOf, Reader, sizeOf } from './packets.ts'
import { IN_TRANSACTION, Response } from './response.ts'
import { codeOf, isAboutUsers, withValues } from './sql.ts'
import { Prepared } from './values.ts'

const DEADLOCK = 1213
const WITHOUT_RESPONSE: ReadonlySet<number> = new Set([COMMAND.quit, COMMAND.longData, COMMAND.closeStatement])

export function followMysql(begin: BeginStatement): Transcript {
  const prepared = new Map<number, Prepared>()
  const awaited: { readonly response: Response; readonly end: ((response: Response) => void) | undefined }[] = []
  let isGreeted = false
  let hasLoggedIn = false
  let isOpen = false
  const statement = (text: string) => {
    // Statements about users are left out, because they may hold a password.
    const end = isAboutUsers(codeOf(text)) ? undefined : begin(text)
    return (response: Response): void => {
      const { error, status, count } = response
      isOpen = status === undefined ? isOpen && error?.code !== DEADLOCK : (status & IN_TRANSACTION) > 0
      const shown = error && { code: String(error.code), message: error.message }
      end?.({ result: error === undefined ? response.describe(text) : '', rows: count, error: shown, isOpen })
    }
  }
  const endOf = (payload: Buffer): ((response: Response) => void) | undefined => {
    const text = payload.toString('utf8', 1)
    if (payload[0] === COMMAND.query) return statement(text)
    if (payload[0] === COMMAND.prepare)
      return response => {
        const first = response.payloads[0]!
        if (response.error !== undefined) statement(text)(response)
        else prepared.set(first.readUInt32LE(1), new Prepared(text, first.readUInt16LE(7)))
      }
    const own = payload[0] === COMMAND.execute ? prepared.get(new Reader(payload, 1).integer(4)) : undefined
    return own && statement(withValues(own.sql, own.valuesOf(payload)))
  }
  return {
    sizeOfRequest: sizeOf,
    sizeOfResponse: sizeOf,
    request(packet) {
      const payload = payloadOf(packet)
      if (hasLoggedIn && !WITHOUT_RESPONSE.has(payload[0]!))
        awaited.push({ response: new Response(payload[0]!), end: endOf(payload) })
      if (hasLoggedIn || asksForTls(payload)) return
      hasLoggedIn = true
      awaited.push({ response: new Response(COMMAND.ping), end: undefined })
    },
    response(packet) {
      const first = isGreeted ? awaited[0] : undefined
      isGreeted = true
      first?.response.take(payloadOf(packet))
      if (first?.response.isWhole === true) awaited.shift()!.end?.(first.response)
    },
  }
}
