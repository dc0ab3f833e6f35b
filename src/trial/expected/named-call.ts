/** Names the call, statement or send that a cause blames, without its line and its data. */
import type { CauseCode } from '../../../checkers/catalogue/mistakes.ts'
import type { DetectorContext, FoundCause } from '../../../reports/causes/detector.ts'
import { valuesIn } from '../../../reports/chain/values.ts'
import { attemptLog } from '../../../reports/story/service/attempt-log.ts'
import { sinksReadBy, verbOf } from '../../../reports/story/service/service-queries.ts'
import { fitsPoint } from '../../config/injection-point.ts'
import type { SeenRun } from '../explain/explain-finding.ts'
import { stableName } from './stable-names.ts'

type TextOf = DetectorContext['textOf']

/**
 * These causes tell of a request that has failed. The proof of another, such as `commit-before-work`, has one only
 * after some faults, and the mistake does not lie there.
 */
const OF_FAILED_REQUEST: ReadonlySet<CauseCode> = new Set([
  'swallowed-error',
  'commit-past-work',
  'response-before-write',
  'retried-write',
])

export function callOf({ cause, proof, trails }: FoundCause, run: SeenRun, textOf: TextOf): string | undefined {
  // The cause of a suite has the sink of its write as evidence.
  if (trails !== undefined || !OF_FAILED_REQUEST.has(cause.code)) return undefined
  const failed = attemptLog(run).attempts.find(one => one.isInterrupted && proof.includes(one.index))
  if (failed === undefined) return undefined
  const { kind, sink, isWrite, query, event } = failed
  if (query !== undefined)
    return stableName([verbOf(query.data), ...(isWrite ? [sink] : sinksReadBy(query.data))].join(' '))
  if (kind !== 'call') return stableName(sink)
  const invoked = run.history.flatMap(({ type, value }) => (type === 'invoke' ? JSON.stringify(value) : []))
  const input = [...(run.inputs ?? []).map(({ text }) => text), ...invoked]
  const code = [event.source ?? [], event.callers ?? []].flat().map(line => textOf(line.replace(/:\d+$/, '')) ?? '')
  return stableName(withoutData(sink, input.join('\n'), code.join('\n')))
}

/**
 * A shrunk run has too few calls to show which segments of a path vary. So a segment is data if it has a digit or is a
 * value of the input, unless the files that make the call spell it out, as in `/v1/orders/${id}/refund`.
 */
export function withoutData(call: string, input: string, code: string): string {
  const values = valuesIn(input)
  const literals = new Set(code.match(/(?<=\/)[a-z][\w.-]*/gi))
  const isData = (segment: string): boolean => !literals.has(segment) && (/[\d%{]/.test(segment) || values.has(segment))
  return call.replace(/(?<=[^/]\/)[^/]+/g, segment => (isData(segment) ? '*' : segment))
}

/** The verdict and `callOf` may take different segments of one path for data. */
export const isSameEndpoint = (sink: string, call: string): boolean => fitsPoint(sink, call) || fitsPoint(call, sink)
