/** Values that a config provider supplies when the process starts (KIP-297), and that no file therefore shows. */
import type { FoundParts } from './found.ts'
import type { PlacedValue } from '../places.ts'

/** `${file:/path:key}` or `${env:NAME}`, but not a shell's `${NAME:-default}`. */
export const isReference = (value: PlacedValue): boolean => /\$\{[\w.-]+:(?![-?+])[^}]*\}/.test(value.text())

/** If so, it records the doubt. */
export function isProvided(name: string, value: PlacedValue, found: FoundParts): boolean {
  if (!isReference(value)) return false
  found.doubt('provided-value', `A config provider supplies ${name}. Give its value with --set ${name}=VALUE.`)
  return true
}
