/** What a message between a service and a broker, a database or a host does for the records of the input. */
import type { InjectionPoint } from '../../config/injection-point.ts'
import type { PortProtocol } from '../definition/definition.ts'

type OfPoint = 'kind' | 'acks' | 'timeoutMs' | 'scope' | 'endsTransaction' | 'inTransaction' | 'program' | 'isInternal'

export interface Step extends Pick<InjectionPoint, OfPoint> {
  /** Such as `Produce shipments` or `postgres INSERT bills`. */
  readonly name: string
  readonly protocol: PortProtocol
  readonly ids: readonly number[]
  /** What it writes, if that is one sink. */
  readonly sink?: string | undefined
  /** A statement without its values. It tells a periodic statement from others with the same name. */
  readonly shape?: string
  /** The tables that an SQL statement uses. */
  readonly tables?: readonly string[]
}

/** @returns the ids of the records that a message concerns. `own`: those that it has itself */
export type FollowIds = (text: string, own: readonly number[]) => readonly number[]

/** Reads the messages of one connection. */
export interface StepReader<Message = Uint8Array> {
  request(message: Message): readonly Step[]
  response(message: Message): readonly Step[]
}

/** One message may name a topic for each of its partitions. */
export function mergeSteps(steps: readonly Step[]): readonly Step[] {
  const byName = new Map<string, Step>()
  for (const step of steps)
    byName.set(step.name, { ...step, ids: [...new Set([...(byName.get(step.name)?.ids ?? []), ...step.ids])] })
  return [...byName.values()]
}
