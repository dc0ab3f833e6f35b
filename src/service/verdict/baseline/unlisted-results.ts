/**
 * Finds a sink that counts as a result only by default, where the run shows that input could have gone elsewhere. A
 * rejected record has the id of its input, as a result does, so only the definition can tell the two apart.
 *
 * For example, charges reach `table ledger` and refunds reach `table bad_input`. Or all records reach `table bad_input`,
 * and the `INSERT INTO ledger` in the code never runs.
 */
import { hostOf, isSameSink, parseSink, sinkName } from '../../../base/names/sink-name.ts'
import { shortList } from '../../../base/text/short-list.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { LocatedStep } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { UnreachedWrite } from '../observation/unreached-writes.ts'
import type { BaselineProblem } from './broken-service.ts'
import { resultsOf } from './refused-input.ts'

/** A key or a file is a result only if the definition says so. */
const NAMED_ANYWAY = ['key', 'file']

/** @param located the steps of a run without faults */
export function unlistedResult(
  definition: ResolvedService,
  run: RunObservation,
  located: readonly LocatedStep[],
  sinks: Sinks,
): BaselineProblem | undefined {
  const { writes, defaultCheck, isWithoutConfig, isDraft } = definition
  // The trial has made up the input of a variant, which may well take another path.
  if (!defaultCheck || isWithoutConfig || isDraft || located.some(({ isVaried }) => isVaried)) return undefined
  const isListed = (sink: string): boolean =>
    sinks.of(sink).entry !== undefined ||
    NAMED_ANYWAY.includes(parseSink(sink).kind) ||
    writes.some(({ name }) => sink === sinkName('topic', name))
  const reached = located.filter(({ checks }) => checks === 'all').map(resultsOf)
  const results = [...new Set(reached.flat())]
  // The paths of one host may differ from call to call, as the names of uploaded files do.
  const takesPlaceOf = (sink: string, other: string): boolean =>
    hostOf(sink) !== hostOf(other) && !reached.some(own => own.includes(sink) && own.includes(other))
  const unlisted = results.filter(sink => !isListed(sink))
  const exclusive = unlisted.filter(sink => results.some(other => takesPlaceOf(sink, other)))
  if (exclusive.length > 0) {
    const other = results.find(one => takesPlaceOf(exclusive[0]!, one))!
    return problemOf(exclusive, sinks, `Input that reaches ${exclusive[0]!} misses ${other}`)
  }
  // Input that reaches no listed result may have missed a write of any kind, such as a call.
  const onlyResults = reached.filter(own => !own.some(isListed)).flat()
  for (const { kind, text } of unusedWrites(run, sinks)) {
    const instead = unlisted.filter(sink => onlyResults.includes(sink) || parseSink(sink).kind === kind)
    if (instead.length > 0) return problemOf(instead, sinks, `No input reaches ${text}`)
  }
  return undefined
}

/** Returns the writes in the code, and the tables, that a run has not used and that have no role. */
export function unusedWrites({ unreachedWrites = [], tables = [], writes }: RunObservation, sinks: Sinks) {
  const isExplained = (table: string): boolean =>
    sinks.of(table).role !== 'result' || writes.some(({ sink }) => isSameSink(sink, table))
  const ofTables = tables.map((table): UnreachedWrite => ({ text: table, kind: 'table', table }))
  return [...unreachedWrites, ...ofTables].filter(({ table }) => table === undefined || !isExplained(table))
}

function problemOf(unlisted: readonly string[], sinks: Sinks, seen: string): BaselineProblem {
  const lines = [...new Set(unlisted.map(sink => sinks.line(sink, {})))].join(', ')
  const text =
    `input reaches ${shortList(unlisted)}, which the definition does not list. ${seen}, so ` +
    `the service may have rejected it. For results, add to \`sinks\`: ${lines}. Rejections take the role 'dead-letter'`
  return { code: 'sink-role-needed', sink: unlisted[0]!, text }
}
