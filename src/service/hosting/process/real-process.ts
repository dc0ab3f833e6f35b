/**
 * Runs the operating-system process behind one simulated process. It is killed, paused and resumed when the simulated
 * process is, and its connections, calls, output and exit enter the simulation as recorded events.
 */
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RunFiles } from '../../../backend/processes/files/run-files.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Json } from '../../../history/operation.ts'
import type { AddressOf } from '../../../kafka/wire/addresses.ts'
import type { OutsideAnswer } from '../runtime.ts'
import { Calls, type Hosts } from './calls.ts'
import type { ClassArchive } from './class-archive.ts'
import type { LiveSession, Wire } from './contract.ts'
import type { ProcessEvent, RealHalf, RecordedEvent } from './events.ts'
import type { InstanceNetwork } from './network/network.ts'
import type { CommandOptions, Processes, ProcessGroup } from '../../../backend/processes/process-group.ts'
import { type Caller, Relay, reset } from './relay.ts'
import type { ProjectSecrets } from '../secrets/project-secrets.ts'
import { ServedRequests } from './served-requests.ts'

/** Where a port leads: to a simulated broker or database, or to the external HTTP host `origin`. */
export type Destination = Omit<Wire, 'host'> | { readonly origin: string }

/** What the successive processes of one simulated machine share. */
export interface Machine extends Hosts {
  readonly session: LiveSession
  readonly secrets: ProjectSecrets
  readonly processes: Processes
  readonly addressOf: AddressOf
  readonly options: CommandOptions
  readonly archive: ClassArchive | undefined
  readonly files: RunFiles
  readonly network: InstanceNetwork
  /** The ports at which the machine's program takes the requests of the trial. */
  readonly servedPorts: readonly number[]
  wrote(line: string): void
  /** Whether a checker reads this line. Such a line is recorded even beyond the limit for output. */
  isChecked(line: string): boolean
  /** Returns extra arguments for the command of the next process only. */
  nextArguments(): readonly string[]
  /** Notes that a process has connected to Kafka or to a database. */
  used(protocol: Wire['protocol']): void
}

/** The JVM prints these lines because of the options that the harness sets, so they are dropped. */
export const NOISE = /^Picked up JAVA_TOOL_OPTIONS: |Option NeverActAsServerClassMachine was deprecated/
/** A service that logs in a loop must not fill the recording. */
const MAX_RECORDED_LINES = 20_000
/** The sockets of a process close with it, unless a daemon has inherited them. */
const MAX_CLOSE_WAIT_MS = 500
const ASK_EVERY_MS = 20

export class RealProcess implements RealHalf, Caller {
  readonly host: string
  readonly session: LiveSession
  readonly addressOf: AddressOf
  readonly secrets: ProjectSecrets
  /** Resolves when the process has ended and its exit is recorded. */
  readonly ended: Promise<void>
  private readonly env: Env
  private readonly machine: Machine
  private readonly calls: Calls
  private readonly served: ServedRequests
  private readonly relays = new Map<number, Relay>()
  private readonly sockets = new Set<Socket>()
  private readonly told = new Set<string>()
  private group: ProcessGroup | undefined = undefined
  /** The signal to stop, which may come before the process has started. */
  private stopSignal: string | undefined = undefined
  private isKilled = false
  private isPaused = false
  private ids = 0
  private lines = 0

  /** @param predecessor the machine's previous process, which must end first to free its port and its files */
  constructor(env: Env, machine: Machine, predecessor: RealProcess | undefined) {
    this.env = env
    this.host = env.node
    this.machine = machine
    this.session = machine.session
    this.addressOf = machine.addressOf
    this.secrets = machine.secrets
    this.calls = new Calls(this, () => ++this.ids, machine)
    this.served = new ServedRequests(this, machine.network)
    this.ended = this.run(predecessor).catch((error: unknown) => this.session.fail(error))
  }

  /** The operating system's process groups that belong to this process. */
  get groups(): ReadonlySet<number> {
    return this.group?.groups ?? new Set()
  }

  get isRunning(): boolean {
    return !this.isKilled && this.group !== undefined
  }

  /** Kills, pauses or resumes the process as the simulation has done. */
  follow(): void {
    const { isAlive, isPaused = false } = this.env
    if (!isAlive) return this.kill()
    if (this.group === undefined || isPaused === this.isPaused) return
    this.isPaused = isPaused
    this.group.signal(isPaused ? 'SIGSTOP' : 'SIGCONT')
  }

  kill(): void {
    if (this.isKilled) return
    this.isKilled = true
    this.group?.signal('SIGKILL')
    for (const relay of this.relays.values()) relay.cut()
    for (const socket of this.sockets) socket.destroy()
  }

  accept(socket: Socket, destination: Destination): void {
    if (!this.isRunning) return reset(socket.on('error', () => {}))
    this.sockets.add(socket.on('close', () => this.sockets.delete(socket)))
    if ('protocol' in destination) this.dials(destination.protocol)
    // MySQL's server speaks first, so there are no first bytes in which to look for TLS.
    if ('protocol' in destination && destination.protocol === 'mysql') this.serve(socket, destination)
    else this.machine.authority.unwrap(socket, 'localhost', plain => this.serve(plain, destination))
  }

  /** A connection counts even if the process sends nothing on it. */
  dials(protocol: Wire['protocol']): void {
    this.machine.used(protocol)
  }

  enter(event: ProcessEvent): void {
    const recorded: RecordedEvent = { ...event, incarnation: this.env.incarnation }
    if (!this.isKilled) this.session.input(this.host, recorded as Json)
  }

  tell(text: string): void {
    if (!this.told.has(text)) this.wrote(text)
    this.told.add(text)
  }

  signal(signal: string): void {
    this.stopSignal = signal
    this.group?.signal(signal as NodeJS.Signals)
  }

  write(id: number, bytes: Uint8Array): void {
    this.relays.get(id)?.write(bytes)
  }

  end(id: number): void {
    this.relays.get(id)?.end()
    this.calls.respond(id, undefined)
    this.served.end(id)
  }

  request(id: number, port: number, bytes: Uint8Array): void {
    this.served.send(id, port, bytes)
  }

  respond(id: number, response: OutsideAnswer): void {
    this.calls.respond(id, response)
  }

  private serve(socket: Socket, destination: Destination): void {
    if ('origin' in destination) return this.calls.accept(socket, destination.origin)
    const id = ++this.ids
    const relay = new Relay(this, id, socket, destination)
    this.relays.set(id, relay)
    void relay.closed.then(() => this.relays.delete(id))
  }

  private wrote(text: string): void {
    if (NOISE.test(text)) return
    this.machine.wrote(text)
    if (this.machine.isChecked(text) || ++this.lines <= MAX_RECORDED_LINES) this.enter({ kind: 'line', text })
  }

  private async run(predecessor: RealProcess | undefined): Promise<void> {
    const { files, network, options: common } = this.machine
    const options = { ...common, command: [...common.command, ...this.machine.nextArguments()] }
    await predecessor?.ended
    while (!this.isKilled && this.stopSignal === undefined && this.session.mayStart?.(this.host) === false)
      await sleep(ASK_EVERY_MS)
    const namespace = await network.enter()
    // Connections that the predecessor has left in the backlog of a port are refused first.
    await sleep(1)
    if (this.isKilled) return
    if (this.stopSignal !== undefined) return this.enter({ kind: 'exit', reason: this.stopSignal })
    if (files.note !== undefined) this.tell(`kafka-trial: ${files.note}`)
    const running = this.execute(options, namespace)
    for (const port of this.machine.servedPorts) void this.served.awaitListener(port, () => this.isKilled)
    const reason = await running
    const closed = Promise.all([...this.relays.values()].map(relay => relay.closed))
    await Promise.race([closed, sleep(MAX_CLOSE_WAIT_MS, undefined, { ref: false })])
    this.enter({ kind: 'exit', reason })
  }

  /** @returns why the process has ended */
  private async execute(options: CommandOptions, namespace: string | undefined): Promise<string> {
    const { archive, files, processes } = this.machine
    const archiving = archive?.use(options)
    const onLine = (line: string): void => this.wrote(line)
    this.group = processes.start(files.optionsFor({ ...(archiving?.options ?? options), onLine }, namespace))
    this.follow()
    const { reason, error } = await this.group.ended
    archiving?.ended(reason, this.stopSignal !== undefined)
    if (error !== undefined) throw error
    return reason
  }
}
