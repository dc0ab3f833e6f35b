/**
 * Tells what a user's model has inherited from a built-in one, as in `{ ...MODELS.register, init: 0 }`. The monitor and
 * the hints of a built-in model hold only for its own specification.
 */
import type { Model } from './model.ts'
import { MODELS } from './models.ts'
import type { ShippedModel } from './shipped-model.ts'

type HintName = (typeof HINTS)[number]

const SHIPPED: readonly ShippedModel[] = Object.values(MODELS)
const SPECIFICATION = ['init', 'step', 'branches', 'hash', 'equal', 'changes'] as const
const HINTS = ['leaves', 'element'] as const
/** With these, the table leaves out what the original's `step` does not look at. Another `step` may need it. */
const DROPPING_VALUES = ['withoutArgument', 'results', 'encoding'] as const
/** Users cannot write these, so they are always inherited, if only from another copy of this package. */
const INTERNAL = ['monitor', 'stateAfter', 'neededWrites', 'runInPlace', ...DROPPING_VALUES] as const

export const isShippedHint = (model: Model, name: HintName): boolean =>
  model[name] !== undefined && SHIPPED.some(one => one[name] === model[name])

/** The same model, without the shortcuts of a built-in model whose specification it has changed. */
export function withoutStaleShortcuts(model: Model): Model {
  if (SHIPPED.some(one => SPECIFICATION.every(name => one[name] === model[name]))) return model
  const stale = [...INTERNAL.filter(name => name in model), ...HINTS.filter(name => isShippedHint(model, name))]
  if (stale.length === 0) return model
  return Object.create(model, Object.fromEntries(stale.map(name => [name, { value: undefined }]))) as Model
}
