/** Names the parts of a campaign that a user's `check` or an arbitrary switches off, so that a pass can list them. */
import type { ServiceFacts } from '../../config/conditions.ts'
import { hasOnlyCalls } from '../definition/resolve-service.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { evaluate } from '../../../workloads/user/input/record-parts.ts'
import { hasDates, hasOldDates } from '../feeds/old-dates.ts'
import { hasVariants } from '../feeds/variant-options.ts'
import { FIRST_ID } from '../side-effects.ts'
import { Template } from './template.ts'

export function switchedOff(
  definition: ResolvedService,
  skipsRisks: boolean,
): ReturnType<NonNullable<ServiceFacts['switchedOff']>> {
  const { check, defaultCheck, feeds, variants, resolvedConditions } = definition
  const isReplaced = check !== undefined && !defaultCheck && !hasOnlyCalls(definition)
  const templates = hasVariants(definition) && variants !== false ? Template.allOf(definition) : []
  const fixed = templates.filter(template => template.kinds.some(id => template.fieldsOf(id).size === 0))
  const keepsDates = !hasOldDates(definition) && !resolvedConditions.off.includes('recordAge')
  const dated = keepsDates ? feeds.filter(feed => hasDates(evaluate(feed.value, FIRST_ID, 'k0'))) : []
  const lines = resolvedConditions.unstatedForVariants.join(', ')
  const isSkipped = skipsRisks && check !== undefined && templates.length > 0 && lines !== ''
  const whySkipped = `beside a \`check\` they give only risks. Leave out --no-risks, or add \`${lines}\``
  return [
    ...(isSkipped ? [{ name: 'input variants', reason: whySkipped }] : []),
    ...(isReplaced ? [REPLACED] : []),
    ...fixed.map(({ name }) => ({
      name: `input variants of ${name}`,
      reason: 'they cannot change what has an arbitrary or bytes. Generate such input yourself, and set `vary: false`',
    })),
    ...dated.map(({ name }) => ({
      name: `old dates within the records of ${name}`,
      reason: '`check` may expect the given dates. Define the service a second time without it',
    })),
  ]
}

const REPLACED = {
  name: 'the default check and its input variants',
  reason: '`check` replaces them. To run both, set `strict: true` and leave `defaultCheck` out',
}
