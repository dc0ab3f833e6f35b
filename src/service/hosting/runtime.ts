/**
 * Defines the interface between a trial and the runtime that runs the service under test inside the simulation. The
 * runtime implements `ServiceRuntime`, and the trial gives each process its `Surroundings`.
 */
import type { FileAccess } from '../../simulator/api/observations/service.ts'
import type { MessageGate } from '../../../workloads/injection/failing-connection.ts'
import type { Micros } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { HTTP_ERRORS } from '../../simulator/api/injected-errors.ts'
import type { Connection } from '../../simulator/api/network.ts'
import type { ConnectionTap } from '../../kafka/wire/tap/tap.ts'
import type { ConnectionObserver } from '../databases/sqlite/connection.ts'
import type { Storage } from '../databases/sqlite/storage.ts'
import type { RewriterOf } from './probe.ts'
import type { StartOptions } from '../definition/programs.ts'
import type { UnsupportedVersion } from '../../kafka/wire/unsupported-version.ts'
import type { RunCoverage } from './coverage/run-coverage.ts'
import type { InjectedResponse } from '../../base/failure-response.ts'
import type { DeliveryFailure, FetchControl, ClientOffsetStore } from '../../simulator/api/observations/service.ts'
import type { ConsumerCall } from '../record/account.ts'
import type { CrashCause } from '../../../workloads/user/operations/note-crash.ts'

export interface ServiceRuntime {
  /** Starts a process that lives no longer than `surroundings.env`, and reports its output and connections. */
  start(surroundings: Surroundings, options: StartOptions): ServiceProcess
  /**
   * Returns the line of the user's code that caused the current operation. Only traced runs know it.
   * @param call a pattern that the source must match if the line is inferred rather than found on the stack
   */
  currentLine(call?: RegExp): CodeLine | undefined
  /** Returns the line of the user's code that ran last in a traced run, if it ran at the current instant. */
  recentLine(): CodeLine | undefined
  /** Cleans up after a trial. */
  ended(): void
}

export interface ServiceProcess {
  /** Sends the signal as an orchestrator would, so the exit that follows counts as a shutdown, not a crash. */
  stop(signal: string): void
  listensTo(signal: string): boolean
  /** Returns the line of the user's code that set each pending timer. Only traced runs record these lines. */
  pendingTimers(): readonly CodeLine[]
  /** Runs code of the service, as a callback of its event loop. */
  enter(code: () => void): void
  /** Replaces the paths that only the process sees, in a text that it wrote. */
  readonly withHostPaths?: (text: string) => string
  /**
   * Returns the files of the process's machine, after creating the folder of `file` like a mounted volume.
   * @param folder the folder on the host against which this storage resolves names
   */
  volume(folder: string, file: string): Storage
}

/** The entry of a process, for a trial that calls its default export. */
export interface LoadedEntry {
  readonly defaultExport: unknown
  /** Runs code as a callback of the process, unless the process has ended or has been asked to stop. */
  readonly resume: (code: () => void) => void
}

export interface CodeLine {
  readonly path: string
  readonly line: number
  /** The lines of the user's code that called this one, the nearest first. */
  readonly callers?: readonly CodeLine[]
}

/** A timer that the user's code has set, by itself or through a library. */
export interface ProgramTimer {
  readonly line: CodeLine
  /** The line with its callers. */
  readonly site: string
  readonly delayUs: Micros
  /** Returns another value each time that the timer starts, and undefined while it is not pending. */
  readonly turn: () => unknown
}

interface OpenedDatabase {
  /** The path is undefined for an in-memory database. */
  readonly path: string | undefined
  /** The files of the machine stay readable after the process has ended. */
  readonly storage: Storage
  /** Returns the host's path for a file of the project. */
  readonly onHost: (path: string) => string | undefined
}

/** An address names a simulated host and one of its ports. */
export interface Address {
  readonly host: string
  readonly port: number
}

export interface HttpRequest {
  /** The URL is absolute, such as `https://api.example.com/v1/charges?id=3`. */
  readonly url: string
  readonly method: string
  /** Header names are in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: string
  /** The body as it was sent. */
  readonly bytes?: Uint8Array
  /** If secrets are masked in this request, this is the unmasked request. It must reach no output. */
  readonly original?: HttpRequest
  /** It is from a recording that lists the tokens in its URLs, so the other generated parts are ids. */
  readonly hasListedTokens?: true
}

/** An HTTP request to an external host, which is a host that no program of the trial serves. */
export interface OutsideCall extends HttpRequest {
  /** The status of the response, if it was recorded. */
  readonly status?: number | undefined
  /** The time at which the last byte of the request arrived, on the monotonic clock of the calling machine. */
  readonly time: Micros
  /** The wall clock of a simulated caller, which the functions in `responses` then read. */
  readonly nowMs?: number
  /** `host` and `incarnation` identify the calling process: its machine, and the number of earlier starts. */
  readonly host: string
  readonly incarnation: number
}

/** Describes how an injected fault makes an HTTP call fail. */
export interface CallFate {
  readonly error: keyof typeof HTTP_ERRORS
  /** What the service gets, if the error is a response. */
  readonly response?: InjectedResponse
  /** The delay of the response, if the error is `late`. */
  readonly delayUs?: Micros
  /** Is called when the service has received the late response, or has closed the connection. */
  ended(): void
}

export interface OutsideAnswer {
  /** A fault has refused the call, so it has had no effect. */
  readonly isRefused?: true
  /** Default: 200. */
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  /** Default: `{}`. */
  readonly body?: string | Uint8Array
}

/** Sees the bytes of one connection of the service. */
export interface ByteTap {
  /** Is called before the bytes leave the service. The tap must call `send` to pass them on. */
  sends(bytes: Uint8Array, send: () => void): void
  received(bytes: Uint8Array): void
}

/** The latency that a trial adds to the messages of one connection. */
export interface Delays {
  readonly requestUs: () => Micros
  readonly responseUs: () => Micros
  /** Is called when the service closes the connection after waiting `waitedUs` for a delayed response. */
  gaveUp(waitedUs: Micros): void
}

export interface QueuedRecord {
  readonly topic: string
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array }[]
}

/** Is told what librdkafka does that neither the wire nor a checker sees. Only a trace needs that. */
export interface ClientTracer {
  usesApi(name: string, version: string): void
  retriesSend(): void
  /** Returns the function to call if the delivery fails. */
  queues(record: QueuedRecord): (failure: DeliveryFailure) => void
  stores(store: ClientOffsetStore, line: CodeLine | undefined): void
  commitsStored(groupId: string): void
}

/** The trial gives each process these hooks, through which it reaches the simulation and reports what it does. */
export interface Surroundings {
  readonly env: Env
  /** Identifies the trial, because a thread runs many in turn. All processes of a trial get the same object. */
  readonly trial: object
  /**
   * Reports that code of the service has run, so its promise jobs must run before virtual time advances. The simulator
   * calls `drained` when they have run.
   */
  touched(drained: () => void): void
  /** Pauses virtual time until Node has finished real asynchronous work, such as compiling WebAssembly. */
  hold<T>(work: Promise<T>): Promise<T>
  /** Returns the simulated address for a host name or IP address, or undefined for an external HTTP host. */
  route(name: string, port: number): Address | undefined
  /** Is called when the service pauses, resumes or moves a consumer, if the runtime can see that. */
  controlsFetch?(control: FetchControl): void
  readonly clientTracer?: ClientTracer
  /** Is called when the service disconnects a consumer, if the runtime can see that. */
  disconnects?(groupId: string): void
  /** Is called with the line that creates a consumer, subscribes it or commits, if the runtime can see that. */
  callsConsumer?(call: ConsumerCall, name: string, line: CodeLine | undefined): void
  /** Is called when the service generates a UUID, if the runtime can see that. */
  generatedUuid?(uuid: string): void
  /** Is called when the service creates an HTTP request. `path` includes the query. */
  beginsCall?(method: string, path: string): void
  /** Is called just before an HTTP request to another machine is complete. Returns the fault to inject, if any. */
  calls?(request: HttpRequest): CallFate | undefined
  /** Is called when an external host receives a request. The default response has status 200 and the body `{}`. */
  called?(call: OutsideCall): OutsideAnswer | undefined
  /** The brokers are in ZooKeeper mode, and serve versions that Kafka 4.0 removed. */
  readonly hasOldVersions?: boolean
  /** Returns an observer for a connection to a broker, or undefined if the address is not a broker's. */
  followBroker(host: string, port: number): ConnectionTap | undefined
  /** Returns a gate if a fault targets single messages on connections to this broker or database. */
  gate?(address: Address): MessageGate | undefined
  /** Returns the latency to add to a connection. `target` is the result of `route` for the host name. */
  delaysOf?(name: string, target: Address | undefined): Delays | undefined
  /** Follows the bytes of a connection to any other host of the simulation, for traces. `link` is its id. */
  followBytes?(address: Address, link: number): ByteTap | undefined
  /** Follows the bytes of a connection that a server of the service has accepted. */
  followAccepted?(connection: Connection): ByteTap | undefined
  /** Is called when the service starts an HTTP server. Returns a function to call when the server closes. */
  listens?(port: number): () => void
  /** Follows a connection to SQLite. */
  followSqlite?(database: OpenedDatabase): ConnectionObserver | undefined
  /** Is called when the service opens a connection. Returns a function that receives the first bytes sent. */
  connects?(name: string, port: number): (greeting: Uint8Array) => void
  /** Is called when a connection that the service has opened is accepted or refused. */
  connected?(name: string, port: number, isRefused: boolean): void
  /** Is called when a server of any protocol begins to listen. */
  binds?(port: number): void
  /** Is called when the service reads an environment variable. */
  readsVariable?(name: string, isSet: boolean): void
  /** Collects the code coverage of the user's code. */
  readonly coverage?: RunCoverage | undefined
  /** Rewrites the source of modules as they load. Only `trial init` sets it, to learn the shape of records. */
  readonly rewriterOf?: RewriterOf | undefined
  /**
   * Is called when the entry has been evaluated. A process with this hook waits for calls, as a server does, so it does
   * not exit by itself until it is asked to stop. A rejection is an uncaught error of the process.
   */
  readonly loaded?: ((entry: LoadedEntry) => Promise<void>) | undefined
  /** Receives each line of the service's output. */
  wrote(line: string): void
  /** Is called when the service reads the stack of an error that has passed through this line of the user's code. */
  threw?(error: string, line: CodeLine, caughtBy?: string): void
  /** Is called when the service changes a file, or reads one that it has written. */
  usedFile?(use: FileAccess, path: string, detail: Uint8Array | string): void
  /** Is called when a file gets these bytes. `onHost` is the host's path for a file of the project. */
  readonly wroteFile?: (path: string, onHost: string | undefined, bytes: Uint8Array) => void
  readonly setsTimer?: ((timer: ProgramTimer) => void) | undefined
  /** Is called when a call to a native add-on is refused, after which the service differs from production. */
  refused?(sentence: string): void
  /** Is called when a broker closes a connection because it does not support the version of a request. */
  readonly sentUnsupported?: (request: UnsupportedVersion) => void
  /** Is called when the process ends without having been asked to stop. */
  ended?(reason: string): void
  /** Is called just before `ended`, on the stack that ends the process. */
  crashed?(cause: CrashCause, isCleanExit: boolean): void
  /** Is called when the process ends after `ServiceProcess#stop`. */
  stopped?(reason: string): void
}
