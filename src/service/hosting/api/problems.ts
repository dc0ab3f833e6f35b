/**
 * Validates the `api` field of a service definition before any trial runs. An API that cannot be called or checked is
 * refused with a message and a hint.
 */
import { dataTypeOf } from '../../../../checkers/consistency/check-calls.ts'
import { MODELS } from '../../../../checkers/linearizability/models.ts'
import type { ShippedModel } from '../../../../checkers/linearizability/shipped-model.ts'
import { shownValue as shown } from '../../../base/text/shown-value.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import { checkTarget } from '../requests/problems.ts'
import { apiOf, type ServiceApi } from './service-api.ts'
import { hasOnlyCalls } from '../../definition/resolve-service.ts'
import type { Refuse } from '../../../definition/refusal.ts'
import { nearestName } from '../../../base/schema.ts'

export function checkApi(definition: ServiceDefinition, refuse: Refuse): void {
  const { api } = definition
  if (api === undefined) return
  checkTarget(api, definition, ' in `api`', refuse)
  if (hasOnlyCalls(definition) && (definition.defaultCheck === true || definition.sinks !== undefined))
    refuse(
      'asks for the default check, but has only the calls of `api`, which that check does not follow',
      'add `feeds` or `requests`, or leave out `sinks` and `defaultCheck`',
    )
  const { functions } = typeof api.model === 'string' ? MODELS[api.model]! : api.model
  if (Object.keys(api.operations).length === 0)
    refuse('has no operations in `api`', `give some of ${functions.join(', ')}, as in { read: { request: ... } }`)
  for (const [f, operation] of Object.entries(api.operations)) {
    if (!functions.includes(f)) refuse(`has an unknown field '${f}' in \`api.operations\``, nearestName(f, functions))
    checkTarget(operation, definition, ` in the operation ${f}`, refuse)
  }
  checkOperations(apiOf(definition)!, refuse)
}

function checkOperations(api: ServiceApi, refuse: Refuse): void {
  const { functions, model, definition } = api
  const type = dataTypeOf(api)
  if (api.needsUniqueValues && type === undefined)
    refuse(
      `promises ${api.consistency.join(' and ')} for the model ${model.name} with ${functions.join(', ')}`,
      "that needs a 'register' with write and read, or a 'set' with add and read; others can only be linearizable",
    )
  if (definition.keepsItems === true && !api.readsItems)
    refuse(
      'has `keepsItems: true` in an `api` whose items cannot be checked',
      'that needs a register that is linearizable or convergent',
    )
  if (functions.every(f => api.isRead(f))) refuse('has an `api` that only reads', 'add an operation that writes')
  if (
    model.functions.includes('read') &&
    model !== MODELS['multi-register'] &&
    !functions.some(f => api.isRead(f) || f === 'read')
  )
    refuse('has an `api` that only writes', 'add the operation read')
  for (const f of functions) {
    const value = api.sampleValue(f)
    const lacksPair = model === MODELS['cas-register'] && f === 'cas' && (value as unknown[] | null)?.length !== 2
    const lacksValue = type !== undefined && f !== 'read' && definition.operations[f]!.argument === undefined
    const problem = lacksPair ? 'needs a pair [old, new]' : (model as ShippedModel).refuses?.({ f, value })
    if (problem !== undefined || lacksValue)
      refuse(
        `has the operation ${f} with the argument ${shown(value)}, but it ${problem ?? 'needs values to write'}`,
        'give `argument` an arbitrary of fast-check, such as fc.uuid() for values or fc.nat(4) for numbers',
      )
  }
}
