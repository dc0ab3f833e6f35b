/**
 * Ranks the injection points of a Kafka Streams application. An experiment may wait for a whole commit interval, so the
 * sweep begins where the processing guarantee shows: at the commit and at the output.
 */
import type { InjectionPoint } from '../../config/injection-point.ts'
import { isOwnTopic } from '../../service/definition/sinks.ts'

/** Whether the point with this name is a read or write of an internal topic, such as a repartition topic. */
export function isAtInternalTopic(name: string): boolean {
  const [, api, topic = ''] = name.split(' ')
  return (api === 'Produce' || api === 'Fetch') && isOwnTopic(topic)
}

export function withStreamsRanks(points: readonly InjectionPoint[]): readonly InjectionPoint[] {
  const requests = points.filter(({ name }) => name.startsWith('before') && !isAtInternalTopic(name))
  // A second OffsetCommit may never come, since one request commits both topics if one thread has both tasks.
  const commit = requests.findLast(({ kind, name }) => kind === 'commit' && !/^before OffsetCommit .*#/.test(name))
  const output = requests.findLast(({ kind, name }) => kind === 'write' && !name.includes(' #'))
  return points.map(point => {
    if (point === commit || point === output) return { ...point, rank: 'first' }
    return isAtInternalTopic(point.name) ? { ...point, rank: 'late' } : point
  })
}
