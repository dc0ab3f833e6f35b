/**
 * Ranks the points at which faults are injected into a Kafka Streams application. Testing one point may take a whole
 * commit interval, so the points that best test the processing guarantee come first: the commit and the output.
 */
import type { InjectionPoint } from '../../config/injection-point.ts'
import { isOwnTopic } from '../../service/definition/sinks.ts'

/** Whether the point with this name is a read or write of an internal topic, such as a repartition topic. */
export function isAtInternalTopic(name: string, groups: Iterable<string>): boolean {
  const [, api, topic = ''] = name.split(' ')
  return (api === 'Produce' || api === 'Fetch') && isOwnTopic(topic, groups)
}

/** Gives the first rank to the last commit and the last output, and the last rank to points at internal topics. */
export function withStreamsRanks(
  points: readonly InjectionPoint[],
  groups: readonly string[],
): readonly InjectionPoint[] {
  const requests = points.filter(({ name }) => name.startsWith('before') && !isAtInternalTopic(name, groups))
  // A second OffsetCommit is not chosen, as it may never come: a thread with both tasks commits them in one request.
  const commit = requests.findLast(({ kind, name }) => kind === 'commit' && !/^before OffsetCommit .*#/.test(name))
  const output = requests.findLast(({ kind, name }) => kind === 'write' && !name.includes(' #'))
  return points.map(point => {
    if (point === commit || point === output) return { ...point, rank: 'first' }
    return isAtInternalTopic(point.name, groups) ? { ...point, rank: 'late' } : point
  })
}
