/**
 * Simulates all external hosts, which are those that no program of the trial serves. They speak only HTTP. Each request
 * is reported to the trial, which records it for the checkers and chooses the response.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { Duplex } from 'node:stream'
import type { Incarnation } from '../../incarnation.ts'
import type { Pipe, PipeEnd } from './pipe.ts'
import { OTHER_PROTOCOLS } from '../../../routes.ts'
import type { Address } from '../../../runtime.ts'
import { storeAt } from '../../../../definition/stores.ts'

/** The virtual time between the last byte of a request and the first byte of its response. */
const ANSWERS_AFTER_US = 5_000
const CONNECTS_AFTER_US = 1_000

/** The service's end of a pipe, with the socket that owns it. */
export type OwnedEnd = PipeEnd & { readonly owner?: object | undefined }

export function originOf({ host, port }: Address, { owner }: OwnedEnd): string {
  const isEncrypted = owner !== undefined && Reflect.get(owner, 'encrypted') === true
  const [scheme, usual] = isEncrypted ? ['https', 443] : ['http', 80]
  return `${scheme}://${host}${port === usual ? '' : `:${port}`}`
}

/** The external host's end of a connection. */
class OutsideEnd extends Duplex {
  readonly incarnation: Incarnation
  readonly address: Address
  private readonly client: OwnedEnd

  constructor(incarnation: Incarnation, address: Address, client: PipeEnd) {
    super({ highWaterMark: 2 ** 16 })
    this.incarnation = incarnation
    this.address = address
    this.client = client
  }

  get url(): string {
    return originOf(this.address, this.client)
  }

  override _read(): void {
    // Bytes are pushed when the service writes them.
  }

  override _write(chunk: Uint8Array, _encoding: string, done: () => void): void {
    const bytes = new Uint8Array(chunk)
    this.incarnation.env.timer(ANSWERS_AFTER_US, () => this.client.received(bytes))
    done()
  }

  override _final(done: () => void): void {
    this.incarnation.env.timer(ANSWERS_AFTER_US, () => this.client.finished())
    done()
  }
}

/** This HTTP server is created on the first external call. It never listens, but is handed its connections. */
let server: ReturnType<typeof createServer> | undefined

function outsideServer(): ReturnType<typeof createServer> {
  if (server !== undefined) return server
  server = createServer((request, response) => {
    const pieces: Buffer[] = []
    request.on('data', (piece: Buffer) => pieces.push(piece))
    request.on('end', () => answer(request, response, Buffer.concat(pieces)))
  })
  server.on('clientError', (_error, socket) => {
    if (socket instanceof OutsideEnd) note(socket.incarnation, `${socket.url} got something other than HTTP.`)
    socket.destroy()
  })
  return server
}

function answer(request: IncomingMessage, response: ServerResponse, bytes: Buffer): void {
  const { incarnation, url } = request.socket as unknown as OutsideEnd
  const { env, surroundings } = incarnation
  const given = surroundings.called?.({
    url: url + request.url!,
    method: request.method!,
    headers: request.headers,
    body: bytes.toString(),
    bytes,
    time: env.now(),
    nowMs: Math.floor(env.wallClock()),
    host: env.node,
    incarnation: env.incarnation,
  })
  response.sendDate = false
  const text = given?.body ?? '{}'
  response.writeHead(given?.status ?? 200, {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(text),
    ...given?.headers,
  })
  response.end(text)
}

export function connectOutside(incarnation: Incarnation, address: Address, client: PipeEnd): Pipe {
  const protocol = OTHER_PROTOCOLS.get(address.port)
  if (protocol !== undefined) {
    const store = storeAt(address.port)
    const hint = store === undefined ? '' : ` Add \`${store}: true\` to the definition.`
    note(incarnation, `No program of the trial speaks ${protocol} at ${address.host}:${address.port}.${hint}`)
    incarnation.env.timer(CONNECTS_AFTER_US, () => client.ended('refused'))
    return { isOpen: false, write() {}, finish() {}, close() {} }
  }
  const end = new OutsideEnd(incarnation, address, client)
  end.on('error', () => {})
  outsideServer().emit('connection', end)
  incarnation.env.timer(CONNECTS_AFTER_US, () => client.opened())
  return {
    get isOpen() {
      return !end.destroyed
    },
    // The bytes arrive at once, so the external host has them even if the process ends now.
    write: bytes => void end.push(Buffer.from(bytes)),
    finish: () => void end.push(null),
    close: () => void end.destroy(),
  }
}

const note = (incarnation: Incarnation, text: string): void =>
  incarnation.surroundings.wrote(`${text} Give a stub for the module that connects there.`)
