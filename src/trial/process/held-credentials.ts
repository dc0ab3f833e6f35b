/**
 * Tells a replay which credentials of its run the recording holds unmasked. A replay calls no response function, so it
 * could not know them. Those that the recording does not hold stay out of it.
 */
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { decodeRequest } from '../../kafka/protocol/frame-bytes.ts'
import type { ProduceRequest } from '../../kafka/protocol/generated/types.ts'
import { unlessMalformed } from '../../kafka/wire/tap/decode.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import type { RecordedEvent } from '../../service/hosting/process/events.ts'
import type { RunCredentials } from '../../service/hosting/secrets/run-credentials.ts'
import { dataIn } from '../../service/hosting/traffic/seen-records.ts'
import { READS_OLD_VERSIONS } from './traffic/kafka-frames.ts'

/** The first event of a process gets them all, because a process may print a credential before it presents it. */
export function noteHeldCredentials(
  inputs: SessionInput[],
  isProcess: (host: string) => boolean,
  ofRun: RunCredentials,
): void {
  const events = inputs.flatMap((input, at) =>
    input[1] === 'service' && isProcess(input[2]) ? { at, host: input[2], event: input[3] as RecordedEvent } : [],
  )
  const credentials = ofRun.heldBy(textsOf(events))
  if (credentials.length === 0) return
  const { at, host, event } = events[0]!
  inputs[at] = [inputs[at]![0], 'service', host, { ...event, credentials }]
}

function* textsOf(events: readonly { readonly host: string; readonly event: RecordedEvent }[]): Generator<Buffer> {
  /** What each connection to a database has sent. A statement may arrive in pieces, but a request to Kafka is whole. */
  const streams = new Map<string, Buffer[]>()
  for (const { host, event } of events) {
    const connection = `${host} ${event.incarnation} ${'id' in event && event.id}`
    if (event.kind === 'open' && event.protocol !== 'kafka') streams.set(connection, [])
    if (event.kind === 'line') yield Buffer.from(event.text)
    if (event.kind === 'call') yield Buffer.from(JSON.stringify([event.url, event.headers]))
    if (!('bytes' in event)) continue
    const bytes = Buffer.from(event.bytes, 'base64')
    if (streams.has(connection)) streams.get(connection)!.push(bytes)
    else yield* [bytes, ...(event.kind === 'data' && event.id > 0 ? producedBy(bytes) : [])]
  }
  for (const pieces of streams.values()) yield Buffer.concat(pieces)
}

/** Returns the parts of the records in a request, whose batches may be compressed. */
function producedBy(bytes: Uint8Array): readonly Buffer[] {
  const frame = unlessMalformed(() => decodeRequest(new Uint8Array(bytes), READS_OLD_VERSIONS))
  if (frame?.apiKey !== ApiKey.Produce) return []
  return (frame.body as ProduceRequest).topicData
    .flatMap(({ partitionData }) => partitionData.flatMap(({ records }) => (records === null ? [] : dataIn(records))))
    .flatMap(({ key, value, headers }) => [key, value, ...headers.map(header => header.value)])
    .flatMap(part => (part === null ? [] : [Buffer.from(part)]))
}
