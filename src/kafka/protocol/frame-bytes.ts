/**
 * Frames as bytes: four bytes of length, header, message (RequestHeader, ResponseHeader, ByteBufferSend).
 *
 * Flexible versions use request header v2 and response header v1, which have tagged fields. A response to ApiVersions
 * always has header v0, because the client may not know the broker's versions yet
 * (ApiMessageType#responseHeaderVersion).
 */
import type { Frame } from '../../simulator/api/network.ts'
import { apiDescription, ApiKey, isApiKey, type RequestOf } from './api-keys.ts'
import { compiledMessage, messageTable } from './codec.ts'
import type { CompiledMessage } from './compile-message.ts'
import type { RequestHeader, ResponseHeader } from './generated/types.ts'
import { within } from './schema.ts'
import { DecodeError, Reader, Writer } from './wire.ts'
import { LOWEST_OLD_VERSIONS, oldMessageName } from './zookeeper/old-versions.ts'

const LENGTH_SIZE = 4

export interface FrameShape {
  readonly header: CompiledMessage
  readonly message: CompiledMessage
  /** Size of length and header in a frame without client id. */
  readonly overhead: number
}

const requests: (FrameShape | undefined)[][] = []
const responses: (FrameShape | undefined)[][] = []

/** @throws RangeError for an API or version that does not exist */
export function frameShape(isResponse: boolean, apiKey: number, apiVersion: number): FrameShape {
  const table = isResponse ? responses : requests
  const versions = (table[apiKey] ??= [])
  const known = versions[apiVersion]
  if (known !== undefined) return known
  const api = apiDescription(apiKey)
  const name = isResponse ? api.response : api.request
  const isFlexible = within(messageTable(name).flexible, apiVersion) && !(isResponse && apiKey === ApiKey.ApiVersions)
  const header = isResponse
    ? compiledMessage('ResponseHeader', isFlexible ? 1 : 0)
    : compiledMessage('RequestHeader', isFlexible ? 2 : 1)
  // Measures the header: `transfer` sets `tally.size`.
  header.transfer({ clientId: null })
  return (versions[apiVersion] = {
    header,
    message: compiledMessage(apiVersion < api.min ? oldMessageName(name) : name, apiVersion),
    overhead: LENGTH_SIZE + header.tally.size,
  })
}

function headerOf(frame: Frame): RequestHeader | ResponseHeader {
  if (frame.isResponse) return { correlationId: frame.correlationId }
  return {
    requestApiKey: frame.apiKey,
    requestApiVersion: frame.apiVersion,
    correlationId: frame.correlationId,
    clientId: frame.clientId,
  }
}

/** Makes the readers and writers of a connection that treats some values differently. */
export interface Primitives {
  reader(bytes: Uint8Array): Reader
  writer(size: number): Writer
}

/** The frame as on the wire, beginning with its length. */
export function encodeFrame(frame: Frame, primitives?: Primitives): Uint8Array {
  const { header, message } = frameShape(frame.isResponse, frame.apiKey, frame.apiVersion)
  const head = header.transfer(headerOf(frame))
  const body = message.transfer(frame.body)
  const size = header.tally.size + message.tally.size
  const writer = primitives?.writer(LENGTH_SIZE + size) ?? new Writer(LENGTH_SIZE + size)
  writer.int32(size)
  header.encode(writer, head)
  message.encode(writer, body)
  if (writer.position !== writer.bytes.length)
    throw new DecodeError(`measured ${writer.bytes.length} bytes, wrote ${writer.position}`)
  return writer.bytes
}

export type RequestFrame<Key extends ApiKey> = Frame & { readonly body: RequestOf<Key> }

export const isRequest = <Key extends ApiKey>(frame: Frame, apiKey: Key): frame is RequestFrame<Key> =>
  frame.apiKey === apiKey && !frame.isResponse

/** Returns a reader for the payload of a frame, after checking its length. */
function payloadOf(bytes: Uint8Array, primitives?: Primitives): Reader {
  const reader = primitives?.reader(bytes) ?? new Reader(bytes)
  const length = reader.int32()
  if (length !== reader.left) throw new DecodeError(`a frame of ${length} bytes in ${reader.left}`)
  return reader
}

/** The versions of a request that `decodeRequest` reads. */
export function readableVersions(apiKey: number, readsOldVersions: boolean): { min: number; max: number } {
  const { name, request, min } = apiDescription(apiKey)
  return { min: readsOldVersions ? (LOWEST_OLD_VERSIONS[name] ?? min) : min, max: messageTable(request).versions[1]! }
}

/**
 * Ignores bytes after the last field, as Kafka does (AbstractRequest#parseRequest): librdkafka sends some in Metadata.
 * `readsOldVersions`: also those that only brokers in ZooKeeper mode serve.
 * @throws DecodeError unless the bytes are one request of an API and version that Kafka 4.3.1 knows
 */
export function decodeRequest(bytes: Uint8Array, readsOldVersions = false): Frame {
  const reader = payloadOf(bytes)
  const start = reader.position
  const apiKey = reader.int16()
  const apiVersion = reader.int16()
  reader.position = start
  if (!isApiKey(apiKey)) throw new DecodeError(`no API with key ${apiKey}`)
  const { min, max } = readableVersions(apiKey, readsOldVersions)
  if (apiVersion < min || apiVersion > max) throw new DecodeError(`no version ${apiVersion} of API ${apiKey}`)
  const { header, message } = frameShape(false, apiKey, apiVersion)
  const { correlationId, clientId } = header.decode(reader) as RequestHeader
  return { apiKey, apiVersion, isResponse: false, correlationId, clientId, body: message.decode(reader) }
}

/**
 * Decodes the response to a request of this API and version.
 * @throws DecodeError
 */
export function decodeResponse(bytes: Uint8Array, apiKey: number, apiVersion: number, primitives?: Primitives): Frame {
  const reader = payloadOf(bytes, primitives)
  const { header, message } = frameShape(true, apiKey, apiVersion)
  const { correlationId } = header.decode(reader) as ResponseHeader
  const body = message.decode(reader)
  if (reader.left !== 0) throw new DecodeError(`${reader.left} bytes left over`)
  return { apiKey, apiVersion, isResponse: true, correlationId, clientId: null, body }
}
