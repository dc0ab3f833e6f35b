/** What hosts the programs of a service. Definition and verdict do not depend on it. */
import type { Micros } from '../../base/time.ts'
import type { Env } from '../../sim-api/env.ts'
import type { HTTP_ERRORS } from '../../sim-api/injected-errors.ts'
import type { Connection, Frame } from '../../sim-api/network.ts'
import type { ConnectionTap } from '../../kafka/wire/tap/tap.ts'
import type { ConnectionObserver } from '../databases/sqlite/connection.ts'
import type { Storage } from '../databases/sqlite/storage.ts'
import type { RewriterOf } from '../probe.ts'
import type { StartOptions } from '../definition/programs.ts'
import type { UnsupportedVersion } from '../../kafka/wire/unsupported-version.ts'
import type { RunCoverage } from '../coverage/run-coverage.ts'

export interface ServiceRuntime {
  /** The process ends with that of `surroundings.env`, and reports its output and its connections there. */
  start(surroundings: Surroundings, options: StartOptions): ServiceProcess
  /**
   * The line of the user's code that led to what a traced process does now.
   * @param call where the line is only inferred, it must match this
   */
  currentLine(call?: RegExp): CodeLine | undefined
  /** The line of the user's code that has run last in a traced process, if that was at this very moment. */
  recentLine(): CodeLine | undefined
  /** Called after each trial. */
  ended(): void
}

export interface ServiceProcess {
  /** Sends the signal as an orchestrator does: an end that follows is in order. */
  stop(signal: string): void
  listensTo(signal: string): boolean
  /** Only of a traced process: for each timer that its user's code has set and that still runs, that line. */
  pendingTimers(): readonly CodeLine[]
  /** Runs code of the service, as a callback of its event loop. */
  enter(code: () => void): void
  /** The files of its machine. Creates the folder of the database `file`, as a volume would be there. */
  volume(project: string, file: string): Storage
}

export interface CodeLine {
  readonly path: string
  readonly line: number
}

interface OpenedDatabase {
  /** Undefined: it is in memory. */
  readonly path: string | undefined
  /** Of the machine. It can be read after the end of the process. */
  readonly storage: Storage
}

/** Where a connection leads: a host of the simulation and one of its ports. */
export interface Address {
  readonly host: string
  readonly port: number
}

export interface HttpRequest {
  /** Whole, with the host: `https://api.example.com/v1/charges?id=3`. */
  readonly url: string
  readonly method: string
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: string
  /** The body as it was sent. */
  readonly bytes?: Uint8Array
  /** Only if secrets are masked in this request: the request with them, which must reach no output. */
  readonly original?: HttpRequest
}

/** An HTTP request to a host for which no program of the trial stands. */
export interface OutsideCall extends HttpRequest {
  /** The status of its response, if a recording has it. */
  readonly status?: number | undefined
  /** When the request had arrived whole, on the monotonic clock of the calling machine. */
  readonly time: Micros
  /** The process that called: its host, and how often it had been started before. */
  readonly host: string
  readonly incarnation: number
}

/** What a fault does to a call. */
export interface CallFate {
  readonly error: keyof typeof HTTP_ERRORS
  /** Only for `late`. */
  readonly delayUs?: Micros
  /** The service has its late response, or has given up. */
  ended(): void
}

export interface OutsideAnswer {
  /** Default: 200. */
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  /** Default: `{}`. */
  readonly body?: string | Uint8Array
}

/** Sees the bytes of one connection of the service. */
export interface ByteTap {
  /** Called before the bytes are on their way; calls `send` to send them. */
  sends(bytes: Uint8Array, send: () => void): void
  received(bytes: Uint8Array): void
}

/** Sees each message of one connection before a fault can refuse, delay or drop it. */
export interface MessageGate {
  readonly request: (frame: Frame) => void
  readonly response: (frame: Frame) => void
}

/** The latency that a trial adds to the messages of one connection. */
export interface Delays {
  readonly requestUs: () => Micros
  readonly responseUs: () => Micros
  /** The service has closed the connection after it had waited so long for a delayed response. */
  gaveUp(waitedUs: Micros): void
}

/** What a service needs of its surroundings. */
export interface Surroundings {
  readonly env: Env
  /** The same object for all processes of a trial. A thread runs one trial after the other. */
  readonly trial: object
  /**
   * Code of the service has run: its promise jobs must run before virtual time goes on. Then it calls `drained`.
   */
  touched(drained: () => void): void
  /** Virtual time is paused until this work of Node is done. */
  hold<T>(work: Promise<T>): Promise<T>
  /** Where a connection to this host name (or IP address) leads; undefined: to the world outside, which speaks HTTP. */
  route(name: string, port: number): Address | undefined
  /** The service is about to complete a request to another machine. @returns undefined: no fault hits it */
  calls?(request: HttpRequest): CallFate | undefined
  /** The world outside got a call. Without a response it responds with status 200 and the body `{}`. */
  called?(call: OutsideCall): OutsideAnswer | undefined
  /** The brokers are in ZooKeeper mode, and serve versions that Kafka 4.0 removed. */
  readonly hasOldVersions?: boolean
  /** Follows a connection to a broker; undefined: another protocol is spoken there. */
  followBroker(host: string, port: number): ConnectionTap | undefined
  /** Undefined: no fault aims at single messages of a connection to this broker or database. */
  gate?(address: Address): MessageGate | undefined
  /** @param target what `route` has returned for this host name */
  delaysOf?(name: string, target: Address | undefined): Delays | undefined
  /** Follows the bytes of a connection to any other host of the simulation, for traces. */
  followBytes?(address: Address): ByteTap | undefined
  /** Follows the bytes of a connection that a server of the service has accepted. */
  followAccepted?(connection: Connection): ByteTap | undefined
  /** A server of the service listens for HTTP. @returns what is called when it is closed */
  listens?(port: number): () => void
  /** Follows a connection to SQLite. */
  followSqlite?(database: OpenedDatabase): ConnectionObserver | undefined
  /** The service opens a connection. @returns what takes the first bytes that it sends */
  connects?(name: string, port: number): (greeting: Uint8Array) => void
  /** The service asks for an environment variable. */
  readsVariable?(name: string, isSet: boolean): void
  /** Counts what the service's own code does. */
  readonly coverage?: RunCoverage | undefined
  /** Only with a probe. */
  readonly rewriterOf?: RewriterOf | undefined
  /** A line that the service has written. */
  wrote(line: string): void
  /** It reads the stack of an error that has passed through this line of the user's code. */
  threw?(error: string, line: CodeLine): void
  /** The service has called a native add-on, so it does not do what it really would. */
  refused?(sentence: string): void
  /** A broker has closed a connection because of the version of a request. */
  readonly sentUnsupported?: (request: UnsupportedVersion) => void
  /** The process has ended by itself, for this reason. */
  ended?(reason: string): void
  /** The process ends after `ServiceProcess#stop`. */
  stopped?(reason: string): void
}
