/** Reads the bytes between a real process and its database, and finds the records that each statement concerns. */
import type { Outside } from '../../../workloads/outside.ts'
import type { Env } from '../../env/env.ts'
import type { Observation } from '../../env/observation.ts'
import type { Wire } from '../runtime/process/contract.ts'
import { ObservedStatements } from '../databases/observed-statements.ts'
import { STORE_TRIALS } from '../databases/store-host.ts'
import { possibleIds } from '../feeds/encoded-ids.ts'
import type { ByteTap, HttpRequest } from '../runtime/runtime.ts'
import { idsIn, traceOfCall } from '../traces.ts'
import type { StepReader } from './kafka-steps.ts'
import type { Step } from './ways.ts'

const ENDS = /^(?:commit|end|exec|commitTransaction)$/i
const WRITES = /\b(?:insert|(?<!for )update|merge|delete|replace|call|copy)\b/i
const TABLE = /\b(?:into|update|from)\s+(?:only\s+)?([\w."`]+)/i
const READING_METHODS = /^(?:GET|HEAD|OPTIONS)$/

/** Drivers send ids as text or in binary. */
const idsAmong = (text: string, bytes: Uint8Array | undefined, isKnown: (id: number) => boolean): number[] => [
  ...new Set([...[...idsIn(text)].filter(isKnown), ...(bytes === undefined ? [] : possibleIds(bytes, isKnown))]),
]

export class StatementSteps implements StepReader {
  private readonly wire: Wire
  private readonly isKnown: (id: number) => boolean
  private readonly onError: (text: string) => void
  private readonly tap: ByteTap | undefined
  private readonly running = new Map<number, Step>()
  /** The records in the open transaction. */
  private readonly open = new Set<number>()
  /** Of the bytes since the last statement: its values may come in a chunk of their own. */
  private ids: number[] = []
  private found: Step[] = []

  constructor(wire: Wire, outside: Outside, isKnown: (id: number) => boolean, onError: (text: string) => void) {
    this.onError = onError
    this.wire = wire
    this.isKnown = isKnown
    // The transcripts that tell a trace of each statement tell this reader instead.
    const env = { cause: 0, observe: (event: Observation) => this.take(event) } as unknown as Env
    let statements = 0
    const own = { env, line: () => null, number: () => ++statements, onEnd: undefined }
    this.tap =
      wire.protocol === 'postgres'
        ? new ObservedStatements(env, own.line, own.number)
        : STORE_TRIALS.in(outside).get(wire.peer)?.follow(own)
  }

  request(bytes: Uint8Array): readonly Step[] {
    const { running } = this
    const before = running.size
    this.found = []
    this.ids.push(...idsAmong(Buffer.from(bytes).toString('latin1'), bytes, this.isKnown))
    this.tap?.sends(bytes, () => {})
    if (running.size > before) this.ids = []
    return this.found
  }

  response(bytes: Uint8Array): readonly Step[] {
    this.found = []
    this.tap?.received(bytes)
    return this.found
  }

  private take(event: Observation): number {
    if (event.kind === 'service-queried') {
      const step = this.stepOf(event.sql, event.place)
      this.running.set(event.id, step)
      if (step.kind === 'write') for (const id of step.ids) this.open.add(id)
      if (step.ids.length > 0) this.found.push(step)
    } else if (event.kind === 'service-query-ended') {
      const step = this.running.get(event.id)
      this.running.delete(event.id)
      if (step !== undefined && event.error !== null) this.onError(`${step.name} failed: ${event.error}`)
      if (step !== undefined && step.ids.length > 0 && event.error === null) this.found.push(step)
      if (!event.isOpen && this.running.size === 0) this.open.clear()
    }
    return 0
  }

  /** @param place only if it is no SQL: what it writes */
  private stepOf(text: string, place: string | null | undefined): Step {
    const verb = /\w+/.exec(text)?.[0] ?? ''
    const table = place === undefined ? TABLE.exec(text)?.[1]?.replace(/["`]/g, '') : place?.split(' ').at(-1)
    const name = [this.wire.protocol, place === undefined ? verb.toUpperCase() : verb, table ?? []].flat().join(' ')
    if (ENDS.test(verb)) return { name, kind: 'write', ids: [...this.open] }
    const own = idsAmong(text, undefined, this.isKnown)
    const isWrite = place === undefined ? WRITES.test(text) : place !== null
    const isBoundary = /^(?:begin|start|set|savepoint|release|rollback|multi)$/i.test(verb) && place === undefined
    return { name, kind: isWrite ? 'write' : 'read', ids: isBoundary ? [] : own.length > 0 ? own : [...this.ids] }
  }
}

/** Named without its host, which may have another port in each session. */
export function stepOfCall(call: HttpRequest, isKnown: (id: number) => boolean): Step {
  const { place, text } = traceOfCall(call)
  return {
    name: place.replace(/ \w+:\/\/[^/]*\/?/, ' /'),
    kind: READING_METHODS.test(call.method) ? 'read' : 'write',
    ids: idsAmong(text, call.bytes, isKnown),
  }
}
