/** Gives a plan its conditions and its input variant. */
import { conditionEntries } from '../../config/conditions.ts'
import type { Plan } from '../plan.ts'

export interface ConditionsAndVariant {
  readonly conditions?: Plan['conditions'] | undefined
  readonly variant?: string | undefined
}

/** Replaces both fields. Empty fields are omitted, so that a plan without them equals one of an earlier release. */
export function withConditions<T extends ConditionsAndVariant>(
  { conditions: _, variant: __, ...others }: T,
  { conditions, variant }: ConditionsAndVariant,
): T {
  return {
    ...others,
    ...(conditionEntries(conditions).length > 0 && { conditions }),
    ...(variant !== undefined && { variant }),
  } as T
}
