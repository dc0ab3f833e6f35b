/** Lists what a run needs that the definition of its service does not state, as the lines that would state it. */
import { conditionEntries, type Conditions, onlyConditions, type ResolvedConditions } from '../../config/conditions.ts'
import { isCollisions, isUpdates, SEQUENCES, statedUpdatesLine } from '../../config/variants.ts'
import { conditionNamed } from './catalogue.ts'
import { writtenAmount } from './units.ts'
import type { ConditionsAndVariant } from './with-conditions.ts'

export function unstatedOf(stated: ResolvedConditions, { conditions = {}, variant }: ConditionsAndVariant) {
  const beyond = onlyConditions(conditions, (name, value) => value > (stated.bounds[name] ?? 0))
  return [...conditionLines(beyond), ...(variant === undefined ? [] : variantLines(stated, variant))]
}

export const givesOnlyRisks = (stated: ResolvedConditions, variant: string): boolean =>
  variantLines(stated, variant).length > 0

function variantLines({ statedUpdates = [], statedCollisions = [] }: ResolvedConditions, name: string) {
  // An invented sequence may be impossible in production, so no setting requires all of them.
  if (name === SEQUENCES) return ['an entry in `entities` with the steps of the replay']
  const isStated = [...statedUpdates, ...statedCollisions].includes(name)
  return (isUpdates(name) || isCollisions(name)) && !isStated ? [statedUpdatesLine(name)] : []
}

/** Returns the line of the definition that makes a risk a failure. */
export const requiredLine = ({
  require,
  conditions = {},
  variant = '',
}: ConditionsAndVariant & { readonly require?: string | undefined }): string =>
  require ?? conditionLines(conditions)[0] ?? statedUpdatesLine(variant)

/** Returns the one line that states these conditions, or no line if there are none. */
export function conditionLines(conditions: Conditions): readonly string[] {
  const fields = conditionEntries(conditions).map(([name, value]) => {
    const { kind, scale } = conditionNamed(name)
    if (kind !== 'bounded') return `${name}: true`
    return scale!.unit === 'records' ? `${name}: ${value}` : `${name}: '${writtenAmount(scale!.unit, value)}'`
  })
  return fields.length === 0 ? [] : [`conditions: { ${fields.join(', ')} }`]
}
