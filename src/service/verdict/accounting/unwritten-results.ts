/** Finds a result that the definition lists and the service never writes. All runs lack it alike, so all would agree. */
import { coded, type UnknownVerdict } from '../../../../checkers/verdict.ts'
import { hostOf, sinkName } from '../../../base/names/sink-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { CheckedRun } from '../ids/id-findings.ts'

/** A topic that the service reads may be in `writes` only so that it exists, as a retry topic is. */
const listedSinks = ({ sinks, writes, redis }: ResolvedService, read: ReadonlySet<string>): readonly string[] => [
  ...Object.keys(sinks),
  ...writes.map(({ name }) => sinkName('topic', name)).filter(topic => !read.has(topic)),
  ...((typeof redis === 'object' && redis.results) || []).map(pattern => sinkName('key', pattern)),
]

export function whyResultIsUnwritten({ definition, run, baseline, sinks }: CheckedRun): UnknownVerdict | undefined {
  // A simulated service without the default check has no baseline, and that of an input variant may lack whole feeds.
  const hasBaseline = baseline.gotInput && (definition.defaultCheck || run.realTime !== undefined)
  if (!hasBaseline || run.steps.some(({ isVaried }) => isVaried)) return undefined
  // Generated input may reach a sink that the input of the baseline did not.
  const seen = new Set([...baseline.used, ...[...run.state, ...run.writes].map(({ sink }) => sink)])
  const written = new Set([...seen].flatMap(sink => [sink, sinks.of(sink).entry, hostOf(sink)]))
  // A run of real processes has so few records that it may lack those for a rare result.
  const isShort = run.realTime !== undefined
  const sink = listedSinks(definition, run.intermediate).find(listed => {
    const { role, optional, allowed } = sinks.of(listed)
    // The baseline has no generated operations, and operation-sinks.ts marks in this way the sinks that those write.
    const isOfOperations = definition.generator !== undefined && allowed.includes('wrong-state')
    return role === 'result' && !written.has(listed) && !isOfOperations && !(optional && isShort)
  })
  if (sink === undefined) return undefined
  const advice = definition.isWithoutConfig
    ? 'If it is no result, remove it from `--writes`'
    : (isShort ? `If only rare input does, add to \`sinks\`: ${sinks.line(sink, { optional: true })}. ` : '') +
      `If it is only for retries or alerts, add to \`sinks\`: ${sinks.line(sink, { role: 'bookkeeping' })}. ` +
      "Dead letters take the role 'dead-letter'"
  const error = baseline.lastError === undefined ? '' : `The last error was: ${baseline.lastError}. `
  const reason =
    `the definition lists ${sink} as a result, but nothing is written there, even without faults. ${error}` +
    `Check its name, or add input that reaches it. ${advice}. At the end, ${run.lastOutput}`
  return { ...coded('unwritten-result', reason), isHopeless: true }
}
