/**
 * Reads and validates `vary` and `variants` in a service's definition. They decide which input variants are tried: the
 * user's input with one change, such as records that share a key.
 */
import { isObject } from '../../../../workloads/user/input/record-parts.ts'
import { shownValue } from '../../../base/text/shown-value.ts'
import { isCollisions, isUpdates, parseVariant, VARIANT_KINDS } from '../../../config/variants.ts'
import type { ServiceDefinition } from '../definition.ts'
import { loadedSamplesOf } from './samples/sampled-input.ts'
import type { ResolvedService } from '../resolved-service.ts'
import type { Refuse } from '../../../definition/refusal.ts'

export const mayVary = (input: { readonly vary?: boolean }): boolean =>
  input.vary ?? loadedSamplesOf(input) !== undefined

/** Variants need the state comparison of the default check, for records that share rows. */
export const hasVariants = ({ defaultCheck, feeds, requests = [] }: ResolvedService): boolean =>
  defaultCheck && [...feeds, ...requests].some(mayVary)

export const isSwitchedOff = ({ variants = {} }: ServiceDefinition, name: string): boolean =>
  typeof variants === 'boolean' ? !variants : variants[name] === false || variants[name.split(':')[0]!] === false

/** A field needs its full path: failures say "records share sku", but `shared:sku` would switch nothing off. */
function isVariantName(name: string): boolean {
  const variant = parseVariant(name)
  return variant !== undefined && /^(?:value|key|headers)(?:\.|$)/.test(variant.field ?? 'value')
}

export function checkVariantOptions({ variants = false }: ServiceDefinition, refuse: Refuse): void {
  const isEntry = ([name, value]: readonly [string, unknown]): boolean =>
    (value === false || (value === true && (isUpdates(name) || isCollisions(name)))) &&
    (isVariantName(name) || VARIANT_KINDS.some(kind => kind === name))
  if (typeof variants !== 'boolean' && !(isObject(variants) && Object.entries(variants).every(isEntry)))
    refuse(
      `has variants: ${shownValue(variants)}`,
      `true, false, or names as in { 'shared:value.sku': false, 'updates:value.userId': true }; ` +
        `the kinds are ${VARIANT_KINDS.join(', ')}`,
    )
}
