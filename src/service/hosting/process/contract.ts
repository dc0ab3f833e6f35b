/**
 * Declares the interfaces between the runtime for a service with a `command` and the session (one live run) that drives
 * it. The runtime has a deterministic half inside the simulation, and a real half that manages processes.
 *
 * The simulation leads: a real process runs as long as its simulated process does, and is paused with it. Whatever the
 * real process does enters the simulation as a recorded input, so a replay gives the same events without it.
 */
import type { UnknownReason } from '../../../../checkers/verdict.ts'
import type { RefusedConnection, RefusedUser } from '../../../plan/sweep/sweep.ts'
import type { Observer } from '../../../simulator/api/observation.ts'
import type { Json } from '../../../history/operation.ts'
import type { PortProtocol } from '../../definition/definition.ts'
import type { HttpRequest, ServiceRuntime } from '../runtime.ts'
import type { FileReading, FileStamps, LeftFiles } from './left-files.ts'
import type { ServiceState } from '../service-state.ts'

/** The deterministic half, which also runs in a replay. */
export interface CommandRuntime extends ServiceRuntime {
  /** Applies what `LiveSession#input` has recorded. It is called between two events of the simulation. */
  receive(runState: ServiceState, host: string, event: Json): void
}

/** A connection of a real process. */
export interface Wire {
  /** The simulated machine of the process. */
  readonly host: string
  readonly protocol: Exclude<PortProtocol, 'http'>
  /** The simulated machine at the other end, such as `broker-2` or `postgres`. */
  readonly peer: string
}

/**
 * A gate returns a promise to hold back a message, and all later messages in that direction, until it settles. The
 * message is dropped if its connection has ended by then. If the gate returns undefined, the message passes at once.
 */
export type Hold = Promise<void> | undefined

/** Sees the messages of one connection: whole Kafka frames with their length and without SASL, or database chunks. */
export interface WireGate {
  /** Called before the bytes enter the simulation. */
  request(bytes: Uint8Array): Hold
  /** Called before the bytes are written to the process. */
  response(bytes: Uint8Array): Hold
}

/** Sees one HTTP call to an external host or to another program. Requests to the schema registry have no gate. */
export interface CallGate {
  /** Called before the call enters the simulation. */
  request(): Hold
  /** Called when the call has had its effect, before the process gets the response. */
  response(): Hold
}

/** What the real half gets from the session. */
export interface LiveSession {
  /** Records the event and passes it to `CommandRuntime#receive`. Never call it from an event of the simulation. */
  input(host: string, event: Json): void
  /** Whether a connection to this port of a simulated machine would not be refused. */
  accepts(host: string, port: number): boolean
  /** This is polled before a process starts, until it returns true. */
  mayStart?(host: string): boolean
  /** Creates the gate for a new connection. `cut` resets the connection at both ends, and drops held messages. */
  gate(wire: Wire, cut: () => void): WireGate
  /** @param callee the program that gets the call, or undefined for an external host */
  callGate(host: string, call: HttpRequest, cut: () => void, callee?: string): CallGate
  /** Ends the session with this error, such as a TrialError for a program that does not exist. */
  fail(error: unknown): void
}

/** The real half: the processes of one session, with their ports. */
export interface RealProcesses {
  /** Gets the observations of the simulation, such as those of pauses and of processes that end. */
  readonly observer: Observer
  /**
   * Opens the ports, and leaves in `runState` what the runtime needs to start processes. Called before any starts.
   * @param signal ends the copying of the project, after which no process starts
   */
  open(runState: ServiceState, signal?: AbortSignal): Promise<void>
  /** Called when virtual time has advanced, so that processes and ports can follow the state of the simulation. */
  turned(): void
  /** The last lines that the processes of this machine have written. */
  output(host: string): readonly string[]
  /** Set if a process has told of a write that isolation has refused, which may be the cause of any finding. */
  refusedWrite(): UnknownReason | undefined
  /** Notes the state of the files that the processes have changed so far. */
  fileStamps(): FileStamps
  /** Reads the files that the processes have changed. They must have exited. */
  leftFiles(reading: FileReading): LeftFiles
  /** Kills what still runs, waits for its end, closes the ports and removes the folders. */
  close(): Promise<Connections>
}

/** What the processes of one session have connected to. */
export interface Connections {
  readonly used: ReadonlySet<Wire['protocol']>
  readonly refused: readonly RefusedConnection[]
  readonly refusedUsers: readonly RefusedUser[]
}
