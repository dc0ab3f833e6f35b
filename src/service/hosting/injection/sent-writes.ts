/**
 * Collects the kinds of write that a simulated run has sent, so that a trial can find the writes of its error paths.
 */
import type { CheckResult } from '../../../../checkers/contract.ts'
import { withHost } from '../../../../workloads/injection/point-survey.ts'
import { hostOf, sinkName } from '../../../base/names/sink-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { Sinks } from '../../definition/sinks.ts'
import type { ServiceMessage } from './service-message.ts'
import type { WritePoint } from '../../record/service-record.ts'

export function noteWrite(writes: Map<string, string>, point: string, message: Pick<ServiceMessage, 'sink' | 'scope'>) {
  const { sink, scope } = message
  if (sink !== undefined) writes.set(hostOf(sink) === sink ? point : withHost(point, scope!), sink)
}

export function sentWrites(
  definition: ResolvedService,
  points: readonly WritePoint[],
): Pick<CheckResult, 'sentWrites'> {
  const sinks = new Sinks(definition)
  const topics = [...definition.feeds, ...definition.writes].map(({ name }) => sinkName('topic', name))
  const all = points.map(({ shownPoint, sink }) => ({
    point: shownPoint,
    ...(sinks.of(sink).entry === undefined && !topics.includes(sink) && { unnamedSink: hostOf(sink) }),
  }))
  return all.length === 0 ? {} : { sentWrites: all }
}
