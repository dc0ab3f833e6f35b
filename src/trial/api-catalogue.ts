/**
 * Every API of Kafka and the servers that serve it here, as their routers list them. A test sends every API to a
 * running cluster, and compares the APIs that are served with this list.
 */
import { CONTROLLER_SERVED_APIS } from '../kafka/controller/controller-apis.ts'
import { SERVED_APIS } from '../kafka/broker/control-plane/kraft/kraft-apis.ts'
import { ALL_API_KEYS, apiName, apiVersions } from '../kafka/protocol/api-keys.ts'

export interface ApiEntry {
  readonly key: number
  readonly name: string
  readonly versions: string
  readonly servedBy: readonly ('broker' | 'controller')[]
}

export const API_CATALOGUE: readonly ApiEntry[] = ALL_API_KEYS.map(key => {
  const { min, max } = apiVersions(key)
  const servedBy: ('broker' | 'controller')[] = []
  if (SERVED_APIS.has(key)) servedBy.push('broker')
  if (CONTROLLER_SERVED_APIS.includes(key)) servedBy.push('controller')
  return { key, name: apiName(key), versions: `${min}-${max}`, servedBy }
})
