/** Rejects a part of a definition that is no object, or has a field that is misspelled. */
import { closest } from '../../base/closest.ts'
import { shownValue as shown } from '../../base/shown-value.ts'
import type { Refuse } from '../../../workloads/user/scripts/definition-problems.ts'

export function checkFields(value: unknown, known: readonly string[], place: string, refuse: Refuse): void {
  if (typeof value !== 'object' || value === null) return refuse(`has ${shown(value)}${place}`, 'it must be an object')
  const unknown = Object.keys(value).find(field => !known.includes(field))
  if (unknown === undefined) return
  const near = closest(unknown, known)
  refuse(
    `has an unknown field '${unknown}'${place}`,
    near === undefined ? `known are ${known.join(', ')}` : `did you mean '${near}'?`,
  )
}
