/** Finds a result that the definition lists and the service never writes. All runs lack it alike, so all would agree. */
import { coded, type UnknownVerdict } from '../../../../checkers/verdict.ts'
import { hostOf, parseSink, sinkName } from '../../../base/names/sink-name.ts'
import { shortList } from '../../../base/text/short-list.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { CheckedRun } from '../ids/id-findings.ts'

/** A topic that the service reads may be in `writes` only so that it exists, as a retry topic is. */
const listedSinks = ({ sinks, writes, redis }: ResolvedService, read: ReadonlySet<string>): readonly string[] => [
  ...Object.keys(sinks),
  ...writes.map(({ name }) => sinkName('topic', name)).filter(topic => !read.has(topic)),
  ...((typeof redis === 'object' && redis.results) || []).map(pattern => sinkName('key', pattern)),
]

export function whyResultIsUnwritten(checkedRun: CheckedRun): UnknownVerdict | undefined {
  const { definition, run, baseline, sinks, isFaultFree } = checkedRun
  // A simulated service without the default check has no baseline, and that of an input variant may lack whole feeds.
  const hasBaseline = baseline.gotInput && (definition.defaultCheck || run.realTime !== undefined)
  if (!hasBaseline || run.steps.some(({ isVaried }) => isVaried)) return undefined
  // Generated input may reach a sink that the input of the baseline did not.
  const seen = new Set([...baseline.used, ...[...run.state, ...run.writes].map(({ sink }) => sink)])
  const namesOf = (sink: string) => [sink, sinks.of(sink).entry, hostOf(sink)]
  const written = new Set([...seen].flatMap(namesOf))
  // A run of real processes has so few records that it may lack those for a rare result.
  const isShort = run.realTime !== undefined
  const allListed = listedSinks(definition, run.intermediate)
  const sink = allListed.find(listed => {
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
  // A misspelled name shows as another sink of the same kind.
  const unlisted = baseline.used
    .filter(one => parseSink(one).kind === parseSink(sink).kind && !run.intermediate.has(one))
    .filter(one => !allListed.some(listed => namesOf(one).includes(listed)))
  const instead =
    unlisted.length === 0 ? '' : `The service writes to ${shortList(unlisted)}, which the definition does not list. `
  // What a fault or a condition has made the service log does not explain a run without them.
  const output = isFaultFree ? `. At the end, ${run.lastOutput}` : ''
  const reason =
    `the definition lists ${sink} as a result, but nothing is written there, even without faults. ${instead}${error}` +
    `Check its name, or add input that reaches it. ${advice}${output}`
  // A role would only hide a misspelled name, writes that fail, or a refused connection.
  const mayBeMeant = instead + error === '' && run.refusedAddresses === undefined
  const declaration = mayBeMeant && { accept: sinks.line(sink, { role: 'bookkeeping' }) }
  return { ...coded('unwritten-result', reason), isHopeless: true, ...(declaration && { declaration }) }
}
