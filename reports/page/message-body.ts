/** Formats the body of a message for the HTML report, with the records of a Kafka message as text. */
import { batchSizeOf, crcOf, isWholeBatchAt } from '../../src/kafka/protocol/records/record-batch.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { RecordContents } from '../trace/timeline/record-contents.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { bodyText } from '../trace/trace-lines.ts'
import type { BodyOf } from './pack-page.ts'

/** The body of a step's message is shortened only if it is longer than this. */
const LONGEST_OF_STEP = 1_200

export function messageBodies({ partitions }: Timeline, trace: ColumnarTrace): BodyOf {
  const batches = new Map(Object.values(partitions).flatMap(({ contents }) => Object.entries(contents)))
  // No log has a batch that a broker has rejected, stamped or compressed anew.
  const sent = new RecordContents()
  const recordsIn = (bytes: Uint8Array): string[] => {
    const texts: string[] = []
    for (let at = 0; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
      const crc = crcOf(bytes, at)
      const records = batches.get(String(crc)) ?? sent.ofBatch(crc) ?? [`a batch of ${batchSizeOf(bytes, at)} bytes`]
      texts.push(...records.filter(text => text !== null))
    }
    return texts
  }
  return (row, isOfStep) => {
    const event = trace.at(row)
    if (event.type !== 'frame') return ''
    const { body } = event.frame
    if (body instanceof Uint8Array) return `${body.length} bytes of another protocol than Kafka's`
    if (isOfStep) sent.frame(event.frame)
    const bytesAs = (bytes: Uint8Array, field: string) =>
      field === 'records' ? recordsIn(bytes) : `${bytes.length} bytes`
    return bodyText(body, { bytesAs, ...(isOfStep && { longest: LONGEST_OF_STEP }) })
  }
}
