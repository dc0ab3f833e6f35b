/** Compares what a user's check has read with the sinks of writes. */
import { isSameSink, parseSink } from '../../src/base/names/sink-name.ts'

/** A star stands for any name, both in what a check has read and in the sink of many keys. */
export function covers(consulted: string, sink: string): boolean {
  if (consulted.endsWith(' *')) return sink.startsWith(consulted.slice(0, -1))
  if (parseSink(sink).kind !== 'key') return isSameSink(consulted, sink)
  const [one, other] = [consulted, sink].map(key => key.split('*')[0]!)
  return one === other || (sink.includes('*') && one!.startsWith(other!))
}
