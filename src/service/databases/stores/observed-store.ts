/**
 * Records the statements and results of a service's connection to MongoDB, MySQL or Redis as events, for the report of
 * a failure.
 */
import { accessOf } from '../../../base/sql/classify.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { EndedStatement } from '../../hosting/probe.ts'
import type { ByteTap } from '../../hosting/runtime.ts'
import type { BeginStatement, Transcript } from './engine.ts'
import { Framer } from './framer.ts'
import { shortened } from '../../../base/text/shortened.ts'
import { type OfLine, uncutField } from '../../../simulator/api/observations/service.ts'

const MAX_TEXT = 400

export interface StatementObserver {
  readonly env: Env
  /** Returns the source line of the service that is running now. */
  line(): OfLine
  /** Returns a new id for a statement or connection of the process. */
  number(): number
  /** The id of the network connection. */
  readonly link?: number
  readonly onEnd: ((statement: EndedStatement) => void) | undefined
}

/** `guarded` catches errors of the decoder, so that they never reach the service. */
export function observeStore(
  follow: (begin: BeginStatement) => Transcript,
  { env, line, number, onEnd, link }: StatementObserver,
  guarded: (work: () => void) => void,
): ByteTap {
  const own = number()
  const transcript = follow((text, place, isClaim = false, connection = own) => {
    const id = number()
    const at = line()
    const sql = shortened(text.replace(/\s+/g, ' ').trim(), MAX_TEXT)
    const placed = place === undefined ? {} : { place }
    // MySQL is the only store with SQL.
    const classified = place === undefined ? { access: accessOf(text, 'mysql') } : placed
    const uncut = uncutField(text, MAX_TEXT)
    env.cause = env.observe({
      kind: 'service-queried',
      id,
      connection,
      ...(link !== undefined && { link }),
      sql,
      ...at,
      ...classified,
      ...uncut,
    })
    return ({ result, rows, error, isOpen = false, isUnchanged = false }) => {
      const fields = error && new Map(Object.entries({ C: error.code, M: error.message }))
      onEnd?.({ sql: text, rows, error: fields, ...placed, isClaim })
      const shown = error === undefined ? null : shortened(`${error.code} ${error.message}`.trim(), MAX_TEXT)
      env.observe({
        kind: 'service-query-ended',
        id,
        result: shortened(result, MAX_TEXT),
        ...uncutField(result, MAX_TEXT),
        error: shown,
        isOpen,
        ...at,
        ...(isUnchanged && { isUnchanged }),
      })
    }
  })
  const requests = new Framer(bytes => transcript.sizeOfRequest(bytes))
  const responses = new Framer(bytes => transcript.sizeOfResponse(bytes))
  const read = (framer: Framer, bytes: Uint8Array, take: (message: Buffer) => void): void =>
    guarded(() => {
      framer.push(bytes)
      for (let message; (message = framer.next()) !== undefined;) take(message)
    })
  return {
    sends(bytes, send) {
      const { cause } = env
      read(requests, bytes, message => transcript.request(message))
      send()
      env.cause = cause
    },
    received: bytes => read(responses, bytes, message => transcript.response(message)),
  }
}
