/** Which checks a definition asks for. */
import type { ServiceDefinition } from './definition.ts'

export const usesDefaultCheck = ({
  check,
  defaultCheck,
  sinks,
}: Pick<ServiceDefinition, 'check' | 'defaultCheck' | 'sinks'>): boolean =>
  defaultCheck ?? (check === undefined || sinks !== undefined)

/** The faults of a real process are aimed by the ids of records, whatever the check is. */
export const followsIds = (definition: ServiceDefinition): boolean =>
  usesDefaultCheck(definition) || definition.command !== undefined
