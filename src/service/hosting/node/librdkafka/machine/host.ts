/** States what librdkafka gets from the process around it. It has no other clock, randomness or network. */
import type { Socket } from 'node:net'
import type { Micros, Millis } from '../../../../../base/time.ts'
import type { FetchControl, ClientOffsetStore } from '../../../../../simulator/api/observations/service.ts'
import type { ClientTracer } from '../../../runtime.ts'

/** Is told what a client does that the wire does not show. */
interface ClientObserver {
  createsConsumer(groupId: string): void
  commits(groupId: string): void
  controlsFetch(control: FetchControl): void
}

interface Tracer extends Pick<ClientTracer, 'retriesSend' | 'queues' | 'commitsStored'> {
  createsClient(): void
  stores(store: ClientOffsetStore): void
}

export interface Host {
  readonly observer?: ClientObserver
  /** Only a run with a trace has one. */
  readonly tracer?: Tracer | undefined
  /** The size of libuv's thread pool. */
  readonly poolSize: number
  now(): Micros
  wallClock(): Millis
  /** Returns 32 random bits. */
  draw(): number
  /** Runs code in an event of its own. The timer does not keep the process alive. */
  timer(delay: Micros, code: () => void): { cancel(): void }
  /** Keeps the process alive until the result is called. */
  hold(): () => void
  /** Returns a function that runs code in the current asynchronous context. */
  context(): Context
  connect(host: string, port: number): Socket
  /** Writes to the standard error of the process. */
  write(text: string): void
  /** Throws for a call that cannot work here, and makes the trial unknown. */
  refuse(what: string, instead: string): never
  /** Ends the process because the C code cannot go on, and makes the trial unknown. */
  abort(reason: string): never
}

export type Context = (code: () => void) => void

/** The way out of whatever the module cannot do. */
export const AS_COMMAND = 'run the service as a `command`'
