/**
 * Converts between the bytes of real servers and the frames of the simulated network. A message between servers is
 * passed on as raw bytes unless it re-encodes identically, because a user's build of Kafka may have versions and fields
 * that 4.3.1 lacks.
 */
import { CHUNK, type Chunk, chunkFrame, type Frame } from '../../simulator/api/network.ts'
import { decodeRequest, decodeResponse, encodeFrame } from '../../kafka/protocol/frame-bytes.ts'

/** A request begins with its length, API key, API version, correlation id and client id. */
const CORRELATION_AT = 8
const CLIENT_ID_AT = 12

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer => Buffer.from(buffer, byteOffset, length)

export const bytesOf = (frame: Frame): Uint8Array =>
  frame.apiKey === CHUNK ? (frame.body as Chunk).bytes : encodeFrame(frame)

export const correlationOfRequest = (bytes: Uint8Array): number => viewOf(bytes).readInt32BE(CORRELATION_AT)
export const correlationOfResponse = (bytes: Uint8Array): number => viewOf(bytes).readInt32BE(4)

export function clientIdOf(request: Uint8Array): string {
  const view = viewOf(request)
  return view.toString('utf8', CLIENT_ID_AT + 2, CLIENT_ID_AT + 2 + Math.max(0, view.readInt16BE(CLIENT_ID_AT)))
}

function exactly(bytes: Uint8Array, decode: () => Frame): Frame {
  try {
    const frame = decode()
    return viewOf(encodeFrame(frame)).equals(bytes) ? frame : chunkFrame(bytes)
  } catch {
    return chunkFrame(bytes)
  }
}

export const requestOf = (bytes: Uint8Array): Frame => exactly(bytes, () => decodeRequest(bytes))

export function responseOf(bytes: Uint8Array, { apiKey, apiVersion }: Frame, isForServer: boolean): Frame {
  const decode = (): Frame => decodeResponse(bytes, apiKey, apiVersion)
  return apiKey === CHUNK ? chunkFrame(bytes) : isForServer ? exactly(bytes, decode) : decode()
}

/** Rewrites broker ports in a response to the simulated ones, the only ports on which services can reach Kafka. */
export function replacePorts(message: object, ports: ReadonlyMap<number, number>): void {
  for (const [name, value] of Object.entries(message)) {
    if (name === 'port') Reflect.set(message, name, ports.get(value) ?? value)
    else if (typeof value === 'object' && value !== null && !ArrayBuffer.isView(value)) replacePorts(value, ports)
  }
}
