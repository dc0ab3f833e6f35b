/** Reads the operations of a service's API from the history of a trial, where each is a `request` with a `call`. */
import type { Json, Operation } from '../../src/history/operation.ts'

/** The field `call` of a request in the history. */
export type RecordedCall = {
  /** Callers are numbered from 1. Each waits for one response before it sends its next request. */
  readonly caller: number
  readonly f: string
  readonly key: string
  readonly value: Json
  /** The instance that got the request. Null: no instance listened. */
  readonly host: string | null
  /** Only final reads have it. */
  readonly final?: FinalRound
  /** Only for the final read of an older item: the id of the write that has created it. */
  readonly item?: number
}

/** A round reads every key at every instance. */
export type FinalRound = {
  readonly round: number
  /** The time to converge is over. */
  readonly isOverdue: boolean
  /** The instances that should serve, but do not listen. Absent: none. */
  readonly absent?: readonly string[]
}

export interface ApiCall extends RecordedCall {
  /** The id of its request. */
  readonly id: number
  readonly invoked: Operation
  readonly completed: Operation
  /** Undefined unless the call has succeeded. */
  readonly result: Json | undefined
}

type RequestValue = readonly [route: string, id: number, status?: number, result?: Json]

/** In the order of their invocations. */
export function callsIn(history: Iterable<Operation>): readonly ApiCall[] {
  const calls = new Map<number, ApiCall>()
  for (const operation of history) {
    if (operation.f !== 'request' || operation['call'] === undefined) continue
    const [, id, , result] = operation.value as RequestValue
    const { invoked = operation } = calls.get(id) ?? {}
    calls.set(id, { ...(operation['call'] as RecordedCall), id, invoked, completed: operation, result })
  }
  return [...calls.values()]
}

export const isOk = ({ completed }: ApiCall): boolean => completed.type === 'ok'

/** Whether a call that has not succeeded got a response with one of these statuses. */
export const hasStatus = ({ completed }: ApiCall, ...statuses: readonly number[]): boolean =>
  statuses.some(status => completed.error === `status ${status}`)

/** A call with an unknown outcome may take effect at any later time, so it precedes no other. */
export const precedes = (first: ApiCall, second: ApiCall): boolean =>
  isOk(first) && first.completed.index < second.invoked.index

/** The history that a model understands. Its operations keep their index in the history of the trial. */
export const historyOf = (calls: readonly ApiCall[]): readonly Operation[] =>
  calls
    .flatMap(({ f, value, result = value, invoked, completed }) =>
      [...new Set([invoked, completed])].map(({ index, time, process, type, error }): Operation => {
        return { index, time, process, type, f, value: type === 'ok' ? result : value, ...(error && { error }) }
      }),
    )
    .sort((a, b) => a.index - b.index)
