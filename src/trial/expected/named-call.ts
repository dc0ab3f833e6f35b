/** Names the call, statement or send that a cause blames, without its line and its data. */
import type { CauseCode } from '../../../checkers/catalogue/mistakes.ts'
import type { FoundCause } from '../../../reports/causes/detector.ts'
import { valuesIn } from '../../../reports/chain/values.ts'
import { attemptLog, type ServiceAttempt } from '../../../reports/story/service/attempt-log.ts'
import { sinksReadBy, verbOf } from '../../../reports/story/service/service-queries.ts'
import { fitsPoint } from '../../config/injection-point.ts'
import type { SeenRun } from '../explain/explain-finding.ts'
import { stableName } from './stable-names.ts'

/**
 * These causes tell of a request that has failed. The proof of another, such as `commit-before-work`, has one only after
 * some faults, and the mistake does not lie there.
 */
const OF_FAILED_REQUEST: ReadonlySet<CauseCode> = new Set([
  'swallowed-error',
  'commit-past-work',
  'response-before-write',
  'retried-write',
])

export function callOf({ cause, proof, trails }: FoundCause, run: SeenRun): string | undefined {
  // The cause of a suite has the sink of its write as evidence.
  if (trails !== undefined || !OF_FAILED_REQUEST.has(cause.code)) return undefined
  const failed = attemptLog(run).attempts.find(one => one.isInterrupted && proof.includes(one.index))
  return failed && stableName(nameOf(failed, run))
}

function nameOf({ kind, sink, isWrite, query }: ServiceAttempt, run: SeenRun): string {
  if (query !== undefined) return [verbOf(query.data), ...(isWrite ? [sink] : sinksReadBy(query.data))].join(' ')
  return kind === 'call' ? withoutData(sink, run) : sink
}

/** A shrunk run has too few calls to show which segments of a path vary, so its input tells which are data. */
function withoutData(call: string, { inputs = [], history }: SeenRun): string {
  const invoked = history.flatMap(({ type, value }) => (type === 'invoke' ? JSON.stringify(value) : []))
  const values = valuesIn([...inputs.map(({ text }) => text), ...invoked].join('\n'))
  const isData = (segment: string): boolean => /[\d%{]/.test(segment) || values.has(segment)
  return call.replace(/(?<=[^/]\/)[^/]+/g, segment => (isData(segment) ? '*' : segment))
}

/** The verdict and `callOf` may take different segments of one path for data. */
export const isSameEndpoint = (sink: string, call: string): boolean => fitsPoint(sink, call) || fitsPoint(call, sink)
