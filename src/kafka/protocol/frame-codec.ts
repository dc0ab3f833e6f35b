/**
 * Transfers frames over the simulated network: projects the body to the negotiated version, computes the size on the
 * wire (including length prefix and header), and hashes the frame for the event digest. `bytesFrameCodec` also encodes
 * the whole frame and decodes it as the receiver would; the result must be the same. The sender's body is a draft: a
 * message in which absent fields take their defaults.
 */
import { invariant } from '../../base/assert.ts'
import { mix, mixBytes, mixString } from '../../base/random.ts'
import { CHUNK, type Chunk, type Frame } from '../../simulator/api/network.ts'
import { decodeRequest, decodeResponse, encodeFrame, frameShape } from './frame-bytes.ts'
import type { CompiledMessage } from './compile-message.ts'
import { utf8Length } from './wire.ts'
import { decodeValue, encodeValue, hashValue, measured } from './zookeeper/json-value.ts'
import { isZkKey } from './zookeeper/keys.ts'

interface TransferredFrame {
  readonly body: object
  /** Bytes on the wire, including the four bytes of length and the header. */
  readonly size: number
  readonly hash: number
}

export interface FrameCodec {
  /** The result object is reused by the next call. */
  transfer(frame: Frame): TransferredFrame
}

const result = { body: {} as object, size: 0, hash: 0 }

/** For each shared draft its results, by compiled message, that is by message and version. */
const shared = new WeakMap<object, Map<CompiledMessage, TransferredFrame>>()

/**
 * Marks a draft that never changes again, nor anything in it. With `objectFrameCodec`, all receivers get the same
 * object, which is projected, measured and hashed only once per version. Use it for large responses to many clients.
 */
export function shareDraft<T extends object>(draft: T): T {
  shared.set(draft, new Map())
  return draft
}

/** Sets size and hash in the tally as `transfer` does. */
function projectShared(
  message: CompiledMessage,
  draft: object,
  versions: Map<CompiledMessage, TransferredFrame>,
): object {
  let known = versions.get(message)
  if (known === undefined)
    versions.set(
      message,
      (known = { body: message.transfer(draft), size: message.tally.size, hash: message.tally.hash }),
    )
  message.tally.size = known.size
  message.tally.hash = known.hash
  return known.body
}

/** The receiver gets a copy, because the sender may use its buffer again. `slice` of a `Buffer` makes none. */
function copyChunk({ body }: Frame): TransferredFrame {
  const { bytes } = body as Chunk
  result.body = { ...body, bytes: new Uint8Array(bytes) }
  result.size = bytes.length
  result.hash = mixBytes(0, bytes)
  return result
}

/** Length, xid and type of a frame of ZooKeeper. */
const ZK_OVERHEAD = 12

/** Nobody changes the body of a frame of ZooKeeper, so the receiver needs no copy. */
function shareValue(body: object): TransferredFrame {
  result.body = body
  result.hash = hashValue(body)
  result.size = ZK_OVERHEAD + measured.size
  return result
}

function project(frame: Frame): TransferredFrame {
  if (frame.apiKey === CHUNK) return copyChunk(frame)
  if (isZkKey(frame.apiKey)) return shareValue(frame.body)
  const { message, overhead } = frameShape(frame.isResponse, frame.apiKey, frame.apiVersion)
  const clientId = frame.isResponse ? null : frame.clientId
  const versions = shared.get(frame.body)
  result.body = versions === undefined ? message.transfer(frame.body) : projectShared(message, frame.body, versions)
  result.size = overhead + (clientId === null ? 0 : utf8Length(clientId)) + message.tally.size
  const hash = mix(mix(message.tally.hash, frame.correlationId), frame.isResponse ? 1 : 0)
  result.hash = clientId === null ? hash : mixString(hash, clientId)
  return result
}

/** Size of a frame on the wire, including the four bytes of length. Quotas count this size. */
export function frameSize(frame: Omit<Frame, 'correlationId'>): number {
  return project({ ...frame, correlationId: 0 }).size
}

/** The receiver gets the projected object. Nothing is encoded, which is faster. */
export const objectFrameCodec: FrameCodec = { transfer: project }

/** The receiver gets what it would decode from the encoded bytes. */
export const bytesFrameCodec: FrameCodec = {
  transfer(frame) {
    if (frame.apiKey === CHUNK) return copyChunk(frame)
    if (isZkKey(frame.apiKey)) return shareValue(decodeValue(encodeValue(frame.body)))
    const bytes = encodeFrame(frame)
    const read = frame.isResponse ? decodeResponse(bytes, frame.apiKey, frame.apiVersion) : decodeRequest(bytes, true)
    invariant(
      read.apiKey === frame.apiKey &&
        read.apiVersion === frame.apiVersion &&
        read.correlationId === frame.correlationId &&
        (frame.isResponse || read.clientId === frame.clientId),
      'a header was read as another',
    )
    const transferred = project(read)
    invariant(transferred.size === bytes.length, `measured ${transferred.size} bytes, encoded ${bytes.length}`)
    return transferred
  },
}
