/** Makes one request of librdkafka's admin API, and waits for its result. */
import { call, SCRATCH_BYTES, type Work } from '../machine/threads.ts'
import type { CFunction } from '../module/functions.ts'
import type { Outcome } from './connection.ts'
import { ERR, errorOf, type KafkaError, takeError, withoutFlags } from './errors.ts'
import type { Library } from './library.ts'

/** Sets an option in a `rd_kafka_AdminOptions_t`. */
export type Option = (options: number) => KafkaError | undefined

export interface AdminRequest {
  readonly timeoutMs: number
  readonly options?: readonly Option[]
  send(handle: number, options: number, queue: number): Work<unknown>
  read(result: number): Outcome
}

const ANY_OPERATION = 0

export function* request(library: Library, handle: number, given: AdminRequest): Work<Outcome> {
  const { rd } = library
  const options = rd.AdminOptions_new(handle, ANY_OPERATION)
  const refusal = given.options?.map(set => set(options)).find(error => error !== undefined)
  const outcome = refusal === undefined ? yield* exchange(library, handle, options, given) : [withoutFlags(refusal)]
  rd.AdminOptions_destroy(options)
  return outcome
}

function* exchange(library: Library, handle: number, options: number, given: AdminRequest): Work<Outcome> {
  const { rd } = library
  const queue = yield* call(rd.queue_new, handle)
  yield* given.send(handle, options, queue)
  const event = yield* call(rd.queue_poll, queue, given.timeoutMs)
  yield* call(rd.queue_destroy, queue)
  if (event === 0) return [errorOf(library, ERR.TIMED_OUT)]
  const code = rd.event_error(event)
  // The result of a request is its event.
  const outcome = code === 0 ? given.read(event) : [errorOf(library, code)]
  yield* call(rd.event_destroy, event)
  return outcome
}

export const timeoutOption =
  (library: Library, set: CFunction, ms: number): Option =>
  options => {
    const { scratch } = library.threads
    const code = set(options, ms, scratch, SCRATCH_BYTES)
    return code === 0 ? undefined : errorOf(library, code, library.memory.text(scratch))
  }

export const valueOption =
  (library: Library, set: CFunction, value: number | boolean): Option =>
  options =>
    takeError(library, set(options, Number(value)))

export const listOption =
  (library: Library, set: CFunction, values: readonly number[]): Option =>
  options => {
    const at = library.memory.putInts(values)
    const error = takeError(library, set(options, at, values.length))
    library.memory.free(at)
    return error
  }

/** Returns the `send` of a function that takes an array. librdkafka copies the elements, so `destroy` frees them. */
export function sendingArray({ memory }: Library, send: CFunction, elements: readonly number[], destroy?: CFunction) {
  return function* (handle: number, options: number, queue: number): Work {
    const array = memory.putInts(elements)
    yield* call(send, handle, array, elements.length, options, queue)
    memory.free(array)
    if (destroy !== undefined) for (const element of elements) yield* call(destroy, element)
  }
}
