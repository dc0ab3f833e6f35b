/**
 * A simulated process that acts as the proxy of a real server until its JVM exits. Every frame to and from the JVM
 * crosses the simulated network, including those between servers, so network faults work as in any other trial.
 */
import { connect, type Socket } from 'node:net'
import type { Env } from '../../simulator/api/env.ts'
import { CHUNK, type Connection, type Frame } from '../../simulator/api/network.ts'
import { FrameSplitter } from '../../kafka/wire/frame-splitter.ts'
import { LOOPBACK } from './jvm/jvm-group.ts'
import type { ServerObserver } from './observe/server-observer.ts'
import type { RealClock } from './real-clock.ts'
import {
  bytesOf,
  correlationOfRequest,
  correlationOfResponse,
  replacePorts,
  requestOf,
  responseOf,
} from './relayed-frames.ts'
import type { Listener } from './server-settings.ts'

/** The log files are also polled, because a server that sends nothing may still append or truncate. */
const SCAN_EVERY_MS = 50

export interface RelayOptions {
  readonly clock: RealClock
  readonly observer: ServerObserver
  readonly listeners: readonly Listener[]
  /** Maps the advertised port of each real server to the port that a simulated server would use. */
  readonly usualPorts: ReadonlyMap<number, number>
  readonly isServer: (host: string) => boolean
  /** Sees each request before the JVM does, and may replace it. */
  readonly onRequest: (request: Frame) => Frame
  readonly onResponse: (response: Frame) => void
}

/** Calls `onFrame` for each frame from a socket. Invalid framing closes the connection, as it does in Kafka. */
export function readFrames(socket: Socket, onFrame: (bytes: Uint8Array) => void): void {
  const splitter = new FrameSplitter()
  socket.on('error', () => {})
  socket.on('data', chunk => {
    try {
      splitter.push(chunk).forEach(onFrame)
    } catch {
      socket.destroy()
    }
  })
}

export class Relay {
  private readonly env: Env
  private readonly options: RelayOptions
  private readonly sockets = new Set<Socket>()
  private scanTimer: NodeJS.Timeout | undefined = undefined

  constructor(env: Env, options: RelayOptions) {
    this.env = env
    this.options = options
    for (const { usualPort, boundPort } of options.listeners)
      env.network.listen(usualPort, connection => this.accept(connection, boundPort))
    this.scanLater()
  }

  /** Relays a connection from this JVM to another server. @returns a function that forwards one request */
  connect(socket: Socket, host: string, port: number): (bytes: Uint8Array) => void {
    const { observer } = this.options
    let connection: Connection
    let unsent: Frame[] | undefined = []
    this.enter(() => {
      connection = this.env.network.connect(host, port)
      connection.onOpen = () => {
        for (const request of unsent ?? []) connection.send(request)
        unsent = undefined
      }
      connection.onFrame = response =>
        this.guard(() => {
          observer.received(response)
          socket.write(bytesOf(response))
        })
      this.join(socket, connection)
    })
    return bytes =>
      this.enter(() => {
        const request = requestOf(bytes)
        observer.requested(request)
        if (unsent === undefined) connection.send(request)
        else unsent.push(request)
      })
  }

  close(): void {
    clearTimeout(this.scanTimer)
    for (const socket of this.sockets) socket.destroy()
  }

  /** Uses a real timer, so that scans do not pile up while virtual time is catching up. */
  private scanLater(): void {
    this.scanTimer = setTimeout(() => this.enter(() => this.scanLater()), SCAN_EVERY_MS)
  }

  private accept(connection: Connection, port: number): void {
    const { observer, isServer, usualPorts, onRequest, onResponse } = this.options
    const socket = connect({ host: LOOPBACK, port, noDelay: true })
    const requests = new Map<number, Frame>()
    this.join(socket, connection)
    connection.onFrame = request =>
      this.guard(() => {
        // Undecodable bytes from a client are the end of its stream, or belong to another protocol.
        if (request.apiKey === CHUNK && !isServer(connection.peer)) return void socket.end(bytesOf(request))
        const bytes = bytesOf(onRequest(request))
        requests.set(correlationOfRequest(bytes), request)
        socket.write(bytes)
      })
    readFrames(socket, bytes =>
      this.enter(() => {
        const id = correlationOfResponse(bytes)
        const request = requests.get(id)
        if (request === undefined) return void socket.destroy()
        requests.delete(id)
        const response = responseOf(bytes, request, isServer(connection.peer))
        observer.responded(request, response)
        onResponse(response)
        if (!isServer(connection.peer)) replacePorts(response.body, usualPorts)
        connection.send(response)
      }),
    )
  }

  /** Closes the real socket when the simulated connection closes, and vice versa. */
  private join(socket: Socket, connection: Connection): void {
    const closed = (): void => {
      this.sockets.delete(socket)
      this.enter(() => connection.close())
    }
    this.sockets.add(socket)
    connection.onClose = () => socket.end()
    if (socket.destroyed) closed()
    else socket.on('close', closed)
  }

  private enter(action: () => void): void {
    const { clock, observer } = this.options
    clock.enter(this.env, () =>
      this.guard(() => {
        observer.scan()
        action()
      }),
    )
  }

  /** An error here is one of the harness, and must not pass for a crash of the server. */
  private guard(action: () => void): void {
    try {
      action()
    } catch (error) {
      this.options.clock.fail(error)
    }
  }
}
