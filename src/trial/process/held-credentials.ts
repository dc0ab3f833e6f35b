/**
 * Tells a replay which credentials of its run the recording holds unmasked. A replay calls no response function, so it
 * could not know them. Those that the recording does not hold stay out of it. It also notes which of them
 * `storedInputs` can mask.
 */
import { isInNamedSink } from '../../base/secrets/secrets.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { decodeRequest } from '../../kafka/protocol/frame-bytes.ts'
import type { ProduceRequest } from '../../kafka/protocol/generated/types.ts'
import { unlessMalformed } from '../../kafka/wire/tap/decode.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import type { RecordedEvent } from '../../service/hosting/process/events.ts'
import type { RunCredentials } from '../../service/hosting/secrets/run-credentials.ts'
import { dataIn } from '../../service/hosting/traffic/seen-records.ts'
import { RUNNER_HOST } from '../../service/hosting/workload/experiment-state.ts'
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
  if (events.length === 0) return
  const heldBy = (...sources: Iterable<Buffer>[]): ReadonlySet<string> =>
    new Set(sources.flatMap(texts => ofRun.heldBy(texts).map(([, value]) => value)))
  const inData = heldBy(dataOf(events), resultsIn(inputs, isProcess))
  const inTexts = heldBy(textsOf(events))
  const credentials = ofRun.all.filter(([, value]) => inData.has(value) || inTexts.has(value))
  // An entry of the definition must still name its sink in a replay.
  const urlTokens = [...inTexts].filter(one => ofRun.isGuessed(one) && !inData.has(one) && !isInNamedSink(one))
  const { at, host, event } = events[0]!
  inputs[at] = [
    inputs[at]![0],
    'service',
    host,
    { ...event, ...(credentials.length > 0 && { credentials }), urlTokens },
  ]
}

type Events = readonly { readonly host: string; readonly event: RecordedEvent }[]

/** The texts that a stored recording can mask. */
function* textsOf(events: Events): Generator<Buffer> {
  for (const { event } of events) {
    if (event.kind === 'line') yield Buffer.from(event.text)
    if (event.kind === 'call') yield Buffer.from(JSON.stringify([event.url, event.headers]))
  }
}

/** What a real database has returned, and the files with results. */
function* resultsIn(inputs: readonly SessionInput[], isProcess: (host: string) => boolean): Generator<Buffer> {
  for (const input of inputs) {
    if (input[1] !== 'service' || isProcess(input[2])) continue
    const data = input[2] === RUNNER_HOST ? Reflect.get(input[3] as object, 'files') : input[3]
    if (data !== undefined) yield Buffer.from(JSON.stringify(data))
  }
}

/** The records, statements and bodies that the processes have sent, and the subjects of their schemas. */
function* dataOf(events: Events): Generator<Buffer> {
  /** What each connection to a database has sent. A statement may arrive in pieces, but a request to Kafka is whole. */
  const streams = new Map<string, Buffer[]>()
  for (const { host, event } of events) {
    const connection = `${host} ${event.incarnation} ${'id' in event && event.id}`
    if (event.kind === 'open' && event.protocol !== 'kafka') streams.set(connection, [])
    if (event.kind === 'call' && event.status === undefined) yield Buffer.from(event.url)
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
