/**
 * Compares the headers of calls that say where a call belongs, such as an account or a tenant. Without faults, such a
 * header has a few values, and each record gives it the same one in every run. That rules out constants such as a count
 * of retries, and unique values such as trace ids and signatures.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSecretName } from '../../../base/secrets/env-file.ts'
import type { RowsPair } from '../baseline/sink-model.ts'
import { isWithin } from '../../definition/sinks.ts'
import type { StateRow } from '../observation/rows.ts'
import { describesMessage } from '../../hosting/shown-headers.ts'
import type { RowDifference } from './row-differences.ts'

type Rows = readonly StateRow[]

const headerOf = ({ source }: StateRow, name: string): string => String(source.headers?.[name] ?? '')

/** Pairs the calls that are the only ones with their ids in both runs. */
function pairedCalls(pair: RowsPair): (readonly [StateRow, StateRow])[] {
  const [first, second] = pair.map(rows => groupBy(rows, ({ ids }) => ids.join()))
  return [...first!].flatMap(([ids, own]) => {
    const others = second!.get(ids) ?? []
    return ids !== '' && own.length === 1 && others.length === 1 ? [[own[0]!, others[0]!] as const] : []
  })
}

/** @param faultFree the calls of the baseline, and pairs of runs without faults that got the same input */
export function headerDifferences(
  rows: RowsPair,
  faultFree: { readonly baseline: Rows; readonly pairs: readonly RowsPair[] },
  ignore: readonly string[],
): readonly RowDifference[] {
  const { baseline, pairs } = faultFree
  const differingIn = (pair: RowsPair, name: string) =>
    pairedCalls(pair).filter(([a, b]) => headerOf(a, name) !== headerOf(b, name))
  const names = [...new Set(baseline.flatMap(({ source }) => Object.keys(source.headers ?? {})))].filter(name => {
    if (describesMessage(name) || name === 'authorization' || name === 'cookie' || isSecretName(name)) return false
    const { size } = new Set(baseline.map(row => headerOf(row, name)))
    const isIgnored = ignore.some(column => isWithin(`headers.${name}`, column))
    return size > 1 && size <= baseline.length / 2 && !isIgnored && pairs.every(pair => !differingIn(pair, name)[0])
  })
  return names.flatMap(name => {
    // Any header may hold a credential, so a report names a record that has the value.
    const withHeader = (row: StateRow): StateRow => {
      const example = rows[0].find(one => one.ids.length > 0 && headerOf(one, name) === headerOf(row, name))
      const shown = example === undefined ? 'another value' : `as for ${example.ids[0]}`
      return { ...row, cells: new Map([[`headers.${name}`, shown]]) }
    }
    return differingIn(rows, name).map(([a, b]): RowDifference => {
      const expected = withHeader(a)
      return { kind: 'changed', expected, actual: withHeader(b), equalRows: [expected], key: [] }
    })
  })
}
