/** Which checks a definition asks for. */
import type { ServiceDefinition } from './definition.ts'

type Checks = Pick<ServiceDefinition, 'check' | 'defaultCheck' | 'sinks' | 'api' | 'requests' | 'entities'> &
  Partial<Pick<ServiceDefinition, 'feeds'>>

/** The calls of an API need no side effect, so the default check needs other input. */
export const hasOnlyCalls = ({ api, feeds = [], requests = [], entities = [] }: Checks): boolean =>
  api !== undefined && entities.length === 0 && [...feeds, ...requests].every(({ checked }) => checked === false)

export const usesDefaultCheck = (definition: Checks): boolean =>
  !hasOnlyCalls(definition) &&
  (definition.defaultCheck ?? (definition.check === undefined || definition.sinks !== undefined))

/** The faults of a real process are aimed by the ids of records, whatever the check is. */
export const followsIds = (definition: ServiceDefinition): boolean =>
  usesDefaultCheck(definition) || definition.command !== undefined
