/**
 * Decodes the raw bytes between a real process and a broker into Kafka requests and responses, and passes them to a
 * reader that finds the injection points in them.
 */
import type { Frame } from '../../../simulator/api/network.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { decodeRequest, decodeResponse } from '../../../kafka/protocol/frame-bytes.ts'
import { unlessMalformed } from '../../../kafka/wire/tap/decode.ts'
import type { ServiceMessage, ServiceMessageReader } from '../../../service/hosting/injection/service-message.ts'

/** In a response, the correlation id follows the four bytes of the length. */
const CORRELATION_ID_OFFSET = 4
/** A broker in ZooKeeper mode also serves versions that Kafka 4 has removed. */
export const READS_OLD_VERSIONS = true

export class KafkaFrames implements ServiceMessageReader {
  private readonly reader: ServiceMessageReader<Frame>
  /** The requests that await a response, by their correlation id. */
  private readonly pendingRequests = new Map<number, Frame>()

  constructor(reader: ServiceMessageReader<Frame>) {
    this.reader = reader
  }

  request(bytes: Uint8Array): readonly ServiceMessage[] {
    const frame = unlessMalformed(() => decodeRequest(bytes.slice(), READS_OLD_VERSIONS))
    // ApiVersions is skipped, because its response may have another version than its request.
    if (frame === undefined || frame.apiKey === ApiKey.ApiVersions) return []
    this.pendingRequests.set(frame.correlationId, frame)
    return this.reader.request(frame)
  }

  response(bytes: Uint8Array): readonly ServiceMessage[] {
    const correlationId = new DataView(bytes.buffer, bytes.byteOffset).getInt32(CORRELATION_ID_OFFSET)
    const request = this.pendingRequests.get(correlationId)
    this.pendingRequests.delete(correlationId)
    const frame = request && unlessMalformed(() => decodeResponse(bytes.slice(), request.apiKey, request.apiVersion))
    return frame === undefined ? [] : this.reader.response(frame)
  }
}
