/**
 * Validates the `api` field of a service definition before any trial runs. An API that cannot be called or checked is
 * refused with a message and a hint.
 */
import { dataTypeOf } from '../../../checkers/consistency/check-calls.ts'
import { WEAK_ANOMALIES } from '../../../checkers/consistency/weak-consistency.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import type { ShippedModel } from '../../../checkers/linearizability/shipped-model.ts'
import { isObject } from '../../../workloads/user/input/record-parts.ts'
import { isCount, type Refuse } from '../../../workloads/user/scripts/definition-problems.ts'
import { shownValue as shown } from '../../base/shown-value.ts'
import { isArbitrary } from '../../base/shrinkable.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { checkFields } from '../definition/unknown-fields.ts'
import { checkTarget } from '../requests/problems.ts'
import type { ApiDefinition } from './definition.ts'
import { apiOf, type ServiceApi } from './service-api.ts'
import { hasOnlyCalls } from '../definition/resolve-service.ts'

const LIMITS = { callers: 20, timeoutMs: 60_000, convergesWithinMs: 400_000 } as const
const FIELDS = [
  'model',
  'consistency',
  'operations',
  'keys',
  'sticky',
  'keepsItems',
  'service',
  'port',
  ...Object.keys(LIMITS),
]
const PROMISES = ['linearizable', ...Object.keys(WEAK_ANOMALIES)]

export function checkApi(definition: ServiceDefinition, refuse: Refuse): void {
  const { api } = definition
  if (api === undefined) return
  checkFields(api, FIELDS, ' in `api`', refuse)
  checkTarget(api, definition, ' in `api`', refuse)
  if (hasOnlyCalls(definition) && (definition.defaultCheck === true || definition.sinks !== undefined))
    refuse(
      'asks for the default check, but has only the calls of `api`, which that check does not follow',
      'add `feeds` or `requests`, or leave out `sinks` and `defaultCheck`',
    )
  const wrong = (field: keyof ApiDefinition, hint: string) => refuse(`has api.${field}: ${shown(api[field])}`, hint)
  const { consistency, keys = ['a'], sticky = false, operations } = api
  const model = typeof api.model === 'string' ? MODELS[api.model] : api.model
  if (!Array.isArray(model?.functions) || typeof model.step !== 'function' || !('init' in model))
    wrong('model', `one of ${Object.keys(MODELS).join(', ')}, or a Model with name, functions, init and step`)
  const promised = [consistency].flat()
  if (promised.length === 0 || !promised.every(one => PROMISES.includes(one)))
    wrong('consistency', `say what the API promises, one or a list of: ${PROMISES.join(', ')}`)
  if (
    !Array.isArray(keys) ||
    keys.length === 0 ||
    keys.some((key, at) => typeof key !== 'string' || keys.indexOf(key) < at)
  )
    wrong('keys', "a list of different texts, such as ['alice', 'bob']")
  if (typeof sticky !== 'boolean') wrong('sticky', 'true or false')
  if (typeof (api.keepsItems ?? true) !== 'boolean') wrong('keepsItems', 'true or false')
  for (const [field, most] of Object.entries(LIMITS) as [keyof typeof LIMITS, number][])
    if (!isCount(api[field] ?? 1, 1, most)) wrong(field, `a whole number from 1 to ${most}`)
  if (!isObject(operations) || Object.keys(operations).length === 0)
    wrong('operations', `give some of ${model!.functions.join(', ')}, as in { read: { request: ... } }`)
  checkFields(operations, model!.functions, ' in `api.operations`', refuse)
  for (const [f, operation] of Object.entries(operations)) {
    checkFields(
      operation,
      ['argument', 'request', 'result', 'outcome', 'service', 'port'],
      ` in the operation ${f}`,
      refuse,
    )
    checkTarget(operation, definition, ` in the operation ${f}`, refuse)
    const { argument = String, request, result = String, outcome = String } = operation
    const given = { argument: isArbitrary(argument) ? String : argument, request, result, outcome }
    for (const [name, one] of Object.entries(given))
      if (typeof one !== 'function')
        refuse(`has ${name}: ${shown(one)} in the operation ${f}`, 'give a function; `argument` may be an arbitrary')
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
