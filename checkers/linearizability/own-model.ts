/**
 * Tells what a user's model has inherited from a built-in one, as in `{ ...MODELS.register, init: 0 }`. The monitor and
 * the hints of a built-in model hold only for its own specification.
 */
import type { Model } from './model.ts'
import { MODELS } from './models.ts'
import type { ShippedModel } from './shipped-model.ts'

export type HintName = 'leaves' | 'element'

const SHIPPED: readonly ShippedModel[] = Object.values(MODELS)
const SPECIFICATION = ['init', 'step', 'branches', 'hash', 'equal', 'changes'] as const
const SHORTCUTS = ['monitor', 'stateAfter', 'neededWrites', 'leaves', 'element'] as const

const isInherited = (model: ShippedModel, name: (typeof SHORTCUTS)[number]): boolean =>
  model[name] !== undefined && SHIPPED.some(one => one[name] === model[name])

export const isShippedHint: (model: Model, name: HintName) => boolean = isInherited

/** The same model, without the shortcuts of a built-in model whose specification it has changed. */
export function withoutStaleShortcuts(model: Model): Model {
  if (SHIPPED.some(one => SPECIFICATION.every(name => one[name] === model[name]))) return model
  const stale = SHORTCUTS.filter(name => isInherited(model, name))
  if (stale.length === 0) return model
  return Object.create(model, Object.fromEntries(stale.map(name => [name, { value: undefined }]))) as Model
}
