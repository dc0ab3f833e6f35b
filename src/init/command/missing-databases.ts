/** Finds the databases that real processes tried to reach in a run of `trial init`, but that the draft config lacks. */
import { isStoreName } from '../../service/definition/stores.ts'
import type { Draft, Observed } from '../draft.ts'
import type { Database } from './setting-values.ts'

export function missingDatabases(
  { postgres, stores }: Pick<Draft, 'postgres' | 'stores'>,
  { process, connections }: Observed,
): readonly Database[] {
  // A connection to a placeholder such as `{postgres}` is not refused. Its host is the name of the database.
  const refused = (process?.refused ?? []).map(({ protocol = '' }) => protocol)
  const protocols = new Set([...refused, ...connections.map(({ host }) => host)])
  return [...protocols].flatMap((name): Database | [] => {
    if (name === 'postgres') return postgres === undefined ? name : []
    return isStoreName(name) && stores?.[name] === undefined ? name : []
  })
}
