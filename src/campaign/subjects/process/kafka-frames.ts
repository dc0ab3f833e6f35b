/**
 * Decodes the raw bytes between a real process and a broker into Kafka requests and responses, and passes them to a
 * reader that finds the injection points in them.
 */
import type { Frame } from '../../../simulator/api/network.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { decodeRequest, decodeResponse } from '../../../kafka/protocol/frame-bytes.ts'
import { unlessMalformed } from '../../../kafka/wire/tap/decode.ts'
import type { ServiceMessage, ServiceMessageReader } from '../../../service/injection/service-message.ts'

const CORRELATION_ID_AT = 4

export class KafkaFrames implements ServiceMessageReader {
  private readonly steps: ServiceMessageReader<Frame>
  private readonly asked = new Map<number, Frame>()

  constructor(steps: ServiceMessageReader<Frame>) {
    this.steps = steps
  }

  request(bytes: Uint8Array): readonly ServiceMessage[] {
    const frame = unlessMalformed(() => decodeRequest(bytes.slice(), true))
    // ApiVersions is skipped, because its response may have another version than its request.
    if (frame === undefined || frame.apiKey === ApiKey.ApiVersions) return []
    this.asked.set(frame.correlationId, frame)
    return this.steps.request(frame)
  }

  response(bytes: Uint8Array): readonly ServiceMessage[] {
    const correlationId = new DataView(bytes.buffer, bytes.byteOffset).getInt32(CORRELATION_ID_AT)
    const request = this.asked.get(correlationId)
    this.asked.delete(correlationId)
    const frame = request && unlessMalformed(() => decodeResponse(bytes.slice(), request.apiKey, request.apiVersion))
    return frame === undefined ? [] : this.steps.response(frame)
  }
}
