/**
 * Collects the kinds of write that a simulated run has sent, so that a trial can find the writes of its error paths.
 */
import type { CheckResult } from '../../../../checkers/contract.ts'
import { type HideSecrets, withHost, withoutSecrets } from '../../../../workloads/injection/point-survey.ts'
import { OutsideKey, type ReadonlyOutside } from '../../../../workloads/outside.ts'
import { hostOf, sinkName } from '../../../base/names/sink-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { Sinks } from '../../definition/sinks.ts'
import { withoutObtained } from '../secrets/run-credentials.ts'
import type { ServiceMessage } from './service-message.ts'

/** By the name of the injection point before the write. The name of an HTTP call has its host. */
export const SENT_WRITES = new OutsideKey('service-sent-writes', () => new Map<string, string>())

export function noteWrite(writes: Map<string, string>, point: string, message: Pick<ServiceMessage, 'sink' | 'scope'>) {
  const { sink, scope } = message
  if (sink !== undefined) writes.set(hostOf(sink) === sink ? point : withHost(point, scope!), sink)
}

export function sentWrites(
  definition: ResolvedService,
  outside: ReadonlyOutside,
  hide: HideSecrets,
): Pick<CheckResult, 'sentWrites'> {
  const sinks = new Sinks(definition)
  const topics = [...definition.feeds, ...definition.writes].map(({ name }) => sinkName('topic', name))
  const all = [...SENT_WRITES.in(outside)].map(([point, sink]) => ({
    point: withoutSecrets(point, text => withoutObtained(hide(text), outside)),
    ...(sinks.of(sink).entry === undefined && !topics.includes(sink) && { unnamedSink: hostOf(sink) }),
  }))
  return all.length === 0 ? {} : { sentWrites: all }
}
