/** Reads the timestamps that kcat, the console consumer and similar tools print beside records. */
import { PastedJson } from '../../formats/samples/pasted-json.ts'
import { sampleEnvelopeOf } from '../../formats/samples/read-samples.ts'
import type { SampleText } from '../../formats/samples/sample-text.ts'

/** @returns milliseconds by the position of the sample, up to the position `last` */
export function sampleTimes({ text, isCut }: SampleText, file: string, last: number): ReadonlyMap<number, number> {
  const pasted = new PastedJson(text, file, isCut)
  const times = new Map<number, number>()
  let number = 0
  for (const found of pasted.values()) {
    const item = pasted.parse(found)
    const { ts, timestamp } = (sampleEnvelopeOf(item) === undefined ? {} : item) as Readonly<Record<string, unknown>>
    const printed = String(/^\w+Time:(\d+)$/.exec(found.columns[0] ?? '')?.[1] ?? ts ?? timestamp)
    const time = /^-?\d+$/.test(printed) ? Number(printed) : Date.parse(printed)
    number++
    if (time > 0) times.set(number, time)
    if (number >= last) break
  }
  return times
}
