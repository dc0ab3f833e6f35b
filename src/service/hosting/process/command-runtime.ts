/**
 * Implements the deterministic half of the runtime for a service with a `command`. A simulated process applies the
 * recorded events of a real process (connections, bytes, calls, output) to the simulation. It only writes to the real
 * process and never reads from it, so a replay without that process gives the same events.
 */
import { followClientIds } from '../../../backend/served/early-timeouts.ts'
import { RunCredentials } from '../secrets/run-credentials.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { BROKER_PORT } from '../../../config/cluster.ts'
import { type Chunk, chunkFrame } from '../../../simulator/api/network.ts'
import { GatewayConnection } from '../../../kafka/wire/gateway-connection.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import { noteGiven } from '../env-files.ts'
import type { ServiceProcess, Surroundings } from '../runtime.ts'
import type { CommandRuntime } from './contract.ts'
import { DATABASES, type DatabaseName } from '../../../config/databases.ts'
import type { ProcessEvent, RealHalf, RecordedEvent } from './events.ts'
import { isFromStoredRecording, originalCall } from './secrets/masked-call.ts'
import type { Masks } from '../secrets/masks.ts'
import { projectSecrets } from '../secrets/project-secrets.ts'
import { MAX_FETCH_WAIT_MS } from './server-settings.ts'
import { refusalResponse } from '../dependencies/refusal-response.ts'
import type { ServiceState } from '../service-state.ts'

type EventOf<Kind> = Extract<ProcessEvent, { readonly kind: Kind }>

interface Pipe {
  push(bytes: Uint8Array): void
  close(): void
}

const SHORT_FETCHES: Subscriber = {
  fetch({ request, amendRequest }) {
    if (request.maxWaitMs > MAX_FETCH_WAIT_MS) amendRequest({ ...request, maxWaitMs: MAX_FETCH_WAIT_MS })
  },
}

/** @param home the folder of the file with the definition */
export function commandRuntime(definition: ServiceDefinition, home: string): CommandRuntime {
  return {
    start(surroundings, { folder, environment }) {
      const { masks } = projectSecrets(definition, home)
      noteGiven(Object.values(environment), folder)
      const process = new CommandProcess(surroundings, definition, masks)
      const { commandProcesses } = surroundings.trial as ServiceState
      commandProcesses.set(surroundings.env.node, process)
      return process
    },
    receive: (runState, host, event) => runState.commandProcesses.get(host)?.receive(event as RecordedEvent),
    currentLine: () => undefined,
    recentLine: () => undefined,
    ended() {},
  }
}

export class CommandProcess implements ServiceProcess {
  private readonly surroundings: Surroundings
  private readonly runState: ServiceState
  private readonly definition: ServiceDefinition
  private readonly masks: Masks
  private readonly real: RealHalf | undefined
  private readonly clientIds: Subscriber
  private readonly pipes = new Map<number, Pipe>()
  private isStopping = false
  private requests = 0

  constructor(surroundings: Surroundings, definition: ServiceDefinition, masks: Masks) {
    const runState = (this.runState = surroundings.trial as ServiceState)
    this.surroundings = surroundings
    this.definition = definition
    this.masks = masks
    this.clientIds = followClientIds(runState.clientIds, surroundings.env)
    this.real = runState.startReal?.(surroundings.env)
  }

  stop(signal: string): void {
    this.isStopping = true
    this.real?.signal(signal)
  }

  /** The signal handlers of a real process are not visible, so one is assumed: a report must not blame its absence. */
  listensTo(signal: string): boolean {
    return signal !== 'SIGKILL'
  }

  readonly pendingTimers = (): [] => []
  readonly enter = (code: () => void): void => code()

  volume(): never {
    throw new TrialError('config', 'a service with `command` cannot have `sqlite`', 'keep its file in {disk}')
  }

  receive(event: RecordedEvent): void {
    const { surroundings, pipes } = this
    const { env } = surroundings
    if (event.credentials !== undefined) new RunCredentials().add(event.credentials)
    if (!env.isAlive || event.incarnation !== env.incarnation) return
    switch (event.kind) {
      case 'open': {
        const { id, protocol, peer } = event
        const pipe = protocol === 'kafka' ? this.toBroker(id, peer) : this.toDatabase(id, protocol)
        return void (pipe && pipes.set(id, pipe))
      }
      case 'data':
        return pipes.get(event.id)?.push(Buffer.from(event.bytes, 'base64'))
      case 'close':
        pipes.get(event.id)?.close()
        return void pipes.delete(event.id)
      case 'call':
        return this.call(event)
      case 'listens':
        return this.listen(event.port)
      case 'line':
        return surroundings.wrote(event.text)
      case 'exit':
        if (this.isStopping) surroundings.stopped?.(event.reason)
        else surroundings.ended?.(event.reason)
        return env.halt(this.isStopping ? 'shutdown' : event.reason)
    }
  }

  private listen(port: number): void {
    const { surroundings, real } = this
    surroundings.listens?.(port)
    surroundings.env.network.listen(port, connection => {
      const id = -++this.requests
      const tap = surroundings.followAccepted?.(connection)
      const push = (bytes: Uint8Array): void => {
        const send = (): void => connection.send(chunkFrame(bytes))
        if (tap === undefined) send()
        else tap.sends(bytes, send)
      }
      // An empty chunk ends the stream after the response. Closing the connection could overtake the response.
      this.pipes.set(id, { push, close: () => connection.send(chunkFrame(new Uint8Array())) })
      connection.onClose = () => real?.end(id)
      connection.onFrame = ({ body }) => {
        const { bytes } = body as Chunk
        tap?.received(bytes)
        real?.request(id, port, bytes)
      }
    })
  }

  private toBroker(id: number, broker: string): Pipe {
    const { surroundings, real } = this
    surroundings.connects?.(broker, BROKER_PORT)
    const gateway = new GatewayConnection({
      connect: () => ({
        tap: surroundings.followBroker(broker, BROKER_PORT)!.subscribe(undefined, this.clientIds, SHORT_FETCHES),
        connection: surroundings.env.network.connect(broker, BROKER_PORT),
      }),
      addressOf: nodeId => real?.addressOf(nodeId),
      readsOldVersions: surroundings.hasOldVersions === true,
      onUnsupported: surroundings.sentUnsupported,
      socket: real && { write: bytes => real.write(id, bytes), end: () => real.end(id) },
    })
    gateway.open(null)
    return gateway
  }

  private toDatabase(id: number, host: DatabaseName): Pipe | undefined {
    const { surroundings, real } = this
    const { title, port } = DATABASES[host]
    surroundings.connects?.(host, port)
    if (this.definition[host] === undefined) {
      surroundings.wrote(`No program of the trial speaks ${title}. Add \`${host}: true\` to the definition.`)
      return void real?.end(id)
    }
    const connection = surroundings.env.network.connect(host, port)
    const tap = surroundings.followBytes?.({ host, port }, connection.id)
    const early: Uint8Array[] = []
    const push = (bytes: Uint8Array): void => {
      const send = (): void => connection.send(chunkFrame(bytes))
      if (!connection.isOpen) early.push(bytes)
      else if (tap === undefined) send()
      else tap.sends(bytes, send)
    }
    connection.onOpen = () => early.splice(0).forEach(push)
    connection.onClose = () => real?.end(id)
    connection.onFrame = ({ body }) => {
      const { bytes } = body as Chunk
      if (bytes.length === 0) return real?.end(id)
      tap?.received(bytes)
      real?.write(id, bytes)
    }
    return { push, close: () => connection.close() }
  }

  private call({ id, method, url, headers, bytes: encoded, status, hasListedTokens }: EventOf<'call'>): void {
    const { surroundings, real } = this
    const { env } = surroundings
    const bytes = Buffer.from(encoded, 'base64')
    const recorded = { method, url, headers, bytes, body: bytes.toString() }
    const request = status === undefined ? recorded : { ...recorded, original: originalCall(recorded, this.masks) }
    if (status !== undefined && isFromStoredRecording(recorded)) this.runState.hasStoredCalls = true
    const fate = surroundings.calls?.({ ...request, ...(hasListedTokens && { hasListedTokens }) })
    const error = fate?.error
    if (fate?.response !== undefined) return real?.respond(id, { ...refusalResponse(fate.response), isRefused: true })
    if (error === 'reset-before') return real?.end(id)
    if (error === 'no-response') return void this.pipes.set(id, { push() {}, close: fate!.ended })
    const response = surroundings.called?.({
      ...request,
      status,
      time: env.now(),
      host: env.node,
      incarnation: env.incarnation,
    })
    env.timer(fate?.delayUs ?? 0, () => {
      fate?.ended()
      if (error === 'reset-after') real?.end(id)
      else real?.respond(id, response ?? {})
    })
  }
}
