/**
 * Decodes the bytes between a service and its database into `ServiceMessage`s (see service-message.ts), from which
 * injection points are named. For each statement it finds the input records that it concerns. It also makes the
 * `ServiceMessage` of an HTTP call.
 */
import type { Env } from '../../../simulator/api/env.ts'
import type { Observation } from '../../../simulator/api/observation.ts'
import { ObservedStatements } from '../../databases/observed-statements.ts'
import { possibleIds } from '../../definition/feeds/encoded-ids.ts'
import type { ByteTap, HttpRequest } from '../runtime.ts'
import { idsIn, sideEffectOfCall } from '../../side-effects.ts'
import type { FollowIds, ServiceMessage, ServiceMessageReader } from './service-message.ts'
import { idsOrEntities } from './input-records.ts'
import { NO_LINE } from '../../../simulator/api/observations/service.ts'
import type { ServiceState } from '../service-state.ts'

/** The database at the other end of a connection. */
interface Wire {
  readonly protocol: ServiceMessage['protocol']
  readonly peer: string
  readonly follow?: FollowIds | undefined
  readonly isEntity?: (number: number) => boolean
}

type Statement = Extract<Observation, { readonly kind: 'service-queried' }>

/** The commands that commit a transaction in SQL, Redis and MongoDB. */
const COMMITS = new Set(['COMMIT', 'EXEC', 'COMMITTRANSACTION'])
const BOUNDARIES = new Set(['BEGIN', 'SET', 'SAVEPOINT', 'RELEASE', 'ROLLBACK'])
/** The result of PostgreSQL or MySQL for a write that has found no row. */
const NO_ROWS = /^(?:INSERT 0|UPDATE|DELETE|MERGE) 0\b|^0 rows changed$/
const READING_METHODS = /^(?:GET|HEAD|OPTIONS)$/

/** Drivers send ids as text or in binary. */
const idsAmong = (text: string, bytes: Uint8Array | undefined, isKnown: (id: number) => boolean): number[] => [
  ...new Set([...[...idsIn(text)].filter(isKnown), ...(bytes === undefined ? [] : possibleIds(bytes, isKnown))]),
]

export class StatementMessages implements ServiceMessageReader {
  private readonly wire: Wire
  private readonly isKnown: (id: number) => boolean
  private readonly onError: (text: string) => void
  private readonly tap: ByteTap | undefined
  private readonly running = new Map<number, { readonly name: string; readonly step: ServiceMessage | undefined }>()
  /** The writes of the open transaction. */
  private open: ServiceMessage[] = []
  private isInTransaction = false
  /** The ids in the bytes since the last statement, whose values may arrive in a separate chunk. */
  private ids: number[] = []
  private found: ServiceMessage[] = []

  constructor(wire: Wire, runState: ServiceState, isKnown: (id: number) => boolean, onError: (text: string) => void) {
    this.onError = onError
    this.wire = wire
    this.isKnown = isKnown
    // The observers that decode statements for a trace get a stub `Env`, so that they report to this reader instead.
    const env = { cause: 0, observe: (event: Observation) => this.take(event) } as unknown as Env
    let statements = 0
    const own = { env, line: () => NO_LINE, number: () => ++statements, onEnd: undefined }
    this.tap =
      wire.protocol === 'postgres'
        ? new ObservedStatements(env, own.line, own.number)
        : runState.stores.get(wire.peer)?.follow(own)
  }

  request(bytes: Uint8Array): readonly ServiceMessage[] {
    const { running } = this
    const before = running.size
    this.found = []
    const text = Buffer.from(bytes).toString('latin1')
    this.ids.push(...idsOrEntities(text, idsAmong(text, bytes, this.isKnown), this.wire.isEntity ?? (() => false)))
    this.tap?.sends(bytes, () => {})
    if (running.size > before) this.ids = []
    return this.found
  }

  response(bytes: Uint8Array): readonly ServiceMessage[] {
    this.found = []
    this.tap?.received(bytes)
    return this.found
  }

  private take(event: Observation): number {
    if (event.kind === 'service-queried') {
      const step = this.placed(this.stepOf(event))
      this.running.set(event.id, { name: nameOf(this.wire.protocol, event), step })
      if (step?.kind === 'write') this.open.push(step)
      if (step !== undefined) this.found.push(step)
    } else if (event.kind === 'service-query-ended') {
      const { name, step } = this.running.get(event.id) ?? {}
      this.running.delete(event.id)
      if (name !== undefined && event.error !== null) this.onError(`${name} failed: ${event.error}`)
      const isUnchanged = event.isUnchanged ?? (step?.sink !== undefined && NO_ROWS.test(event.result))
      if (step !== undefined && event.error === null) this.found.push(isUnchanged ? { ...step, isUnchanged } : step)
      // The result may contain a key that the database has generated, by which later messages refer to the record.
      if (step?.kind === 'write' && step.ids.length > 0) this.wire.follow?.(event.result, step.ids)
      this.isInTransaction = event.isOpen
      if (!event.isOpen && this.running.size === 0) this.open = []
    }
    return 0
  }

  /** Adds the place of a statement in the open transaction. */
  private placed(step: ServiceMessage | undefined): ServiceMessage | undefined {
    if (step === undefined || step.endsTransaction || !this.isInTransaction) return step
    return { ...step, inTransaction: step.kind === 'write' && this.open.length === 0 ? 'first-write' : 'other' }
  }

  /** @returns undefined for a statement that neither reads nor changes data */
  private stepOf(statement: Statement): ServiceMessage | undefined {
    const { sql, place, access } = statement
    const { protocol } = this.wire
    const name = nameOf(protocol, statement)
    if (COMMITS.has(access?.verb ?? firstWordOf(sql).toUpperCase())) {
      const [first] = this.open
      const ids = [...new Set(this.open.flatMap(step => step.ids))]
      return (
        first && {
          name,
          protocol,
          kind: 'write',
          ids,
          endsTransaction: true,
          shape: `${name} ${first.shape ?? first.name}`,
        }
      )
    }
    const own = idsAmong(sql, undefined, this.isKnown)
    const sent = own.length > 0 ? own : [...new Set(this.ids)]
    const ids = this.wire.follow?.(sql, sent) ?? sent
    if (access === undefined) return { name, protocol, kind: place ? 'write' : 'read', ids, sink: place ?? undefined }
    const { verb, writes, reads, locks } = access
    const tables = [...writes, ...reads]
    if (BOUNDARIES.has(verb) || (ids.length === 0 && tables.length === 0 && !locks)) return undefined
    const sink = writes.length === 1 ? `table ${writes[0]}` : undefined
    return { name, protocol, kind: writes.length > 0 ? 'write' : 'read', ids, sink, tables, shape: shapeOf(sql) }
  }
}

const firstWordOf = (text: string): string => /\w+/.exec(text)?.[0] ?? ''

/**
 * Returns the name for the injection point. Released tokens contain it, so it must not change when the SQL classifier
 * improves.
 */
function nameOf(protocol: string, { sql, place }: Statement): string {
  if (place !== undefined) return [protocol, firstWordOf(sql), place?.split(' ').at(-1) ?? []].flat().join(' ')
  const table = /\b(?:into|update|from)\s+(?:only\s+)?([\w."`]+)/i.exec(sql)?.[1]?.replace(/["`]/g, '')
  return [protocol, firstWordOf(sql).toUpperCase(), table ?? []].flat().join(' ')
}

/** Returns the distinct words outside string literals, so that neither values nor the length of a list matter. */
const shapeOf = (sql: string): string => [...new Set(sql.replace(/'[^']*'?/g, ' ').match(/\b[a-z_]\w*/gi))].join(' ')

/** Makes the step of an HTTP call. Its name leaves out the host, which may have another port in each run. */
export function messageOfCall(call: HttpRequest, isKnown: (id: number) => boolean, follow?: FollowIds): ServiceMessage {
  const { sink, text } = sideEffectOfCall(call)
  const own = idsAmong(text, call.bytes, isKnown)
  return {
    name: sink.replace(/ \w+:\/\/[^/]*\/?/, ' /'),
    kind: READING_METHODS.test(call.method) ? 'read' : 'write',
    ids: follow?.(text, own) ?? own,
    sink,
    protocol: 'http',
    scope: call.url.split('/', 3).join('/'),
  }
}
