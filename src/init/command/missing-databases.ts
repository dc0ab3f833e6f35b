/** Finds the databases to which real processes have connected, although their draft lacks them. */
import { isStoreName } from '../../service/definition/stores.ts'
import type { Draft, Observed } from '../draft.ts'
import type { Database } from './setting-values.ts'

export function missingDatabases(
  { postgres, stores }: Pick<Draft, 'postgres' | 'stores'>,
  { process, connections }: Observed,
): readonly Database[] {
  // A connection to a placeholder such as `{postgres}` is not refused. It has the database as its host.
  const refused = (process?.refused ?? []).map(({ protocol = '' }) => protocol)
  const protocols = new Set([...refused, ...connections.map(({ host }) => host)])
  return [...protocols].flatMap((name): Database | [] => {
    if (name === 'postgres') return postgres === undefined ? name : []
    return isStoreName(name) && stores?.[name] === undefined ? name : []
  })
}
