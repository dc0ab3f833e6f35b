/** Which checks a definition asks for. */
import type { ServiceDefinition } from './definition.ts'

export const usesDefaultCheck = ({ check, defaultCheck }: Pick<ServiceDefinition, 'check' | 'defaultCheck'>): boolean =>
  defaultCheck ?? check === undefined

/** The faults of a real process are aimed by the ids of records, whatever the check is. */
export const followsIds = (definition: ServiceDefinition): boolean =>
  usesDefaultCheck(definition) || definition.command !== undefined
