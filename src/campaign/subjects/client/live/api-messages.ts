/** Names the requests and responses of a library by their API, which makes them injection points. */
import { inProgram } from '../../../../config/injection-point.ts'
import type { Frame } from '../../../../simulator/api/network.ts'
import { ApiKey, apiName, type ResponseOf } from '../../../../kafka/protocol/api-keys.ts'
import { isRequest } from '../../../../kafka/protocol/frame-bytes.ts'
import type { ServiceMessage, ServiceMessageReader } from '../../../../service/hosting/injection/service-message.ts'

/** Reads one connection. */
export class ApiMessages implements ServiceMessageReader<Frame> {
  private readonly program: string
  /** By correlation id. */
  private readonly open = new Map<number, ServiceMessage>()

  constructor(program: string) {
    this.program = program
  }

  request(frame: Frame): readonly ServiceMessage[] {
    const step: ServiceMessage = { name: apiName(frame.apiKey), protocol: 'kafka', ids: [], ...this.fieldsOf(frame) }
    this.open.set(frame.correlationId, step)
    return [step]
  }

  /** A fetch counts only when it brings records. */
  response({ apiKey, correlationId, body }: Frame): readonly ServiceMessage[] {
    const step = this.open.get(correlationId)
    this.open.delete(correlationId)
    if (step === undefined || apiKey !== ApiKey.Fetch) return step === undefined ? [] : [step]
    const { responses } = body as ResponseOf<typeof ApiKey.Fetch>
    return responses.some(({ partitions }) => partitions.some(({ records }) => records?.length)) ? [step] : []
  }

  private fieldsOf(frame: Frame): Pick<ServiceMessage, 'kind'> & Partial<ServiceMessage> {
    const { program } = this
    if (isRequest(frame, ApiKey.Produce)) {
      const { acks, timeoutMs, topicData } = frame.body
      return { kind: 'write', acks, timeoutMs, scope: topicData[0]?.name || topicData[0]?.topicId }
    }
    if (frame.apiKey === ApiKey.Fetch) return { kind: 'fetch' }
    if (frame.apiKey === ApiKey.OffsetCommit) return { kind: 'commit' }
    // Producers and consumers both send it.
    return frame.apiKey === ApiKey.Metadata
      ? { kind: 'start', name: inProgram('Metadata', program) }
      : { kind: 'start' }
  }
}
