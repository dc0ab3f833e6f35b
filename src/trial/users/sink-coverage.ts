/** Adds up, and puts into words, which sinks and columns the state comparison has covered. */
import type { SinkCoverage, UncomparedReason } from '../../../checkers/sinks.ts'
import { groupBy } from '../../base/group-by.ts'
import { VALUE_EXEMPTIONS } from '../../../checkers/exemptions.ts'
import { shortList } from '../../base/text/short-list.ts'

export const COMPARISON_METHODS: Readonly<Record<NonNullable<SinkCoverage['method']>, string>> = {
  rows: 'compared',
  'rows-with-ids': 'compared only in rows with an id',
  items: 'compared only in the items of lists',
  latest: 'compared only in the latest record of each key',
  sums: 'compared only as sums',
}

/** What makes such values comparable. */
const REMEDIES: Readonly<Record<UncomparedReason, string>> = {
  varies: 'derive it from the input',
  ignored: 'remove it there',
  generated: 'derive it from the input',
  batched: 'write one result for each record',
  idle: 'add input that changes it',
  intermediate: 'test its writer alone',
  'per-instance': 'set `instances: 1`',
}

const labelOf = (reason: UncomparedReason): string => VALUE_EXEMPTIONS[reason].label
const becauseOf = (reason: UncomparedReason | undefined): string => (reason ? ` (${labelOf(reason)})` : '')

function whyUncompared({ method, reason }: Pick<SinkCoverage, 'method' | 'reason'>): string {
  const how = method && COMPARISON_METHODS[method]
  if (reason === undefined) return how ?? 'not compared'
  return `${how ?? labelOf(reason)}: ${REMEDIES[reason]}`
}

function sortedGroups<T>(items: readonly T[], keyOf: (item: T) => string): T[][] {
  const groups = groupBy(items, keyOf)
  return [...groups.keys()].sort().map(key => groups.get(key)!)
}

/**
 * A union, so the order of trials does not matter. A sink keeps one entry for each way in which trials treated it, and
 * a column that only some trials compared is in both lists.
 */
export function mergeCoverage(all: readonly SinkCoverage[]): SinkCoverage[] {
  return sortedGroups(all, ({ sink, role, method, reason }) => [sink, role, method, reason].join('\0')).map(same => ({
    ...(same.find(({ canHideLoss }) => canHideLoss) ?? same[0]!),
    compared: [...new Set(same.flatMap(({ compared }) => compared))].sort(),
    uncompared: sortedGroups(
      same.flatMap(({ uncompared }) => uncompared),
      ({ column, reason }) => `${column}\0${reason}`,
    ).map(([first]) => first!),
  }))
}

/** What was left out in all sinks together, with one text for each reason. */
export function uncomparedParts(state: readonly SinkCoverage[]): string[] {
  const results = state.filter(({ role }) => role === 'result')
  const hasSeveral = new Set(results.map(({ sink }) => sink)).size > 1
  const gaps = results.flatMap(coverage => {
    const { sink, method, uncompared } = coverage
    const same = results.filter(other => other.sink === sink)
    const sometimes = (isSo: boolean): string => (isSo ? ' in some trials' : '')
    const ofSink = {
      what: `${method === undefined ? '' : 'some '}values of ${sink}${sometimes(same.length > 1)}`,
      why: whyUncompared(coverage),
    }
    const columns = uncompared.map(one => ({
      what:
        (hasSeveral ? `${one.column} of ${sink}` : one.column) +
        sometimes(same.some(({ compared }) => compared.includes(one.column))),
      why: whyUncompared(one),
    }))
    return [...(method === 'rows' ? [] : [ofSink]), ...(method === undefined ? [] : columns)]
  })
  return [...groupBy(gaps, ({ why }) => why)].map(([why, same]) => {
    const names = same.map(({ what }) => what)
    return `${shortList(names, hasSeveral ? 2 : undefined)} (${why})`
  })
}

/** What was compared in one sink, and what was not. `entries` are all entries of that sink. */
export function coverageLines(entries: readonly SinkCoverage[]): string[] {
  const results = entries.filter(({ role }) => role === 'result')
  const ways = results.map(({ method, reason, compared }) => {
    const how = method === undefined ? 'values not compared' : COMPARISON_METHODS[method]
    const what = method === undefined ? '' : `: ${shortList(compared) || 'the number of rows'}`
    return `${entries.length > 1 ? 'in some trials, ' : ''}${how}${becauseOf(reason)}${what}`
  })
  const checked = results.filter(({ method }) => method !== undefined)
  const compared = new Set(checked.flatMap(entry => entry.compared))
  const columns = (heading: string, isSometimesCompared: boolean): string[] => {
    const omitted = checked
      .flatMap(({ uncompared }) => uncompared)
      .filter(({ column }) => compared.has(column) === isSometimesCompared)
    const parts = sortedGroups(omitted, ({ reason = '' }) => reason).map(
      same => `${shortList(same.map(({ column }) => column))}${becauseOf(same[0]!.reason)}`,
    )
    return parts.length === 0 ? [] : [`${heading}: ${parts.join('; ')}`]
  }
  return [...ways, ...columns('not compared', false), ...columns('in some trials, not compared', true)]
}
