/**
 * Validates the steps (records and requests) of the user's `entities`. An arbitrary may generate any step, so each one
 * is checked when it is generated.
 */
import { declaredCredentialsIn } from '../../../base/secrets/credentials.ts'
import { isArbitrary } from '../../../base/shrinkable.ts'
import { shownValue as shown } from '../../../base/text/shown-value.ts'
import { feedIndexOf, type InputOperation } from '../../../config/input.ts'
import { storedParts } from '../../../../workloads/user/input/store-input.ts'
import type { ServiceDefinition } from '../definition.ts'
import { encodePart } from '../feeds/fed-records.ts'
import { lateTopicsOf } from '../feeds/options.ts'
import { checkHeaders, checkTarget } from '../../hosting/requests/problems.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { IDEMPOTENCY_HEADER } from '../../../base/names/idempotency-header.ts'
import type { EntityStep, StoredStep } from './definition.ts'
import type { InputDefinition } from './generate-entity.ts'
import { referencesIn, STEP_NAME } from './response-references.ts'
import { recordOfStep, requestOfStep } from './step-messages.ts'
import { checkIds } from './value-rules.ts'
import { type Refuse, checkShape } from '../../../definition/refusal.ts'
import { recordStep, requestStep } from '../../../definition/input-schemas.ts'

const refuse: Refuse = (what, hint) => {
  throw new Error(`a step ${what}; ${hint}`)
}

export function checkStep(given: unknown, definition: ServiceDefinition): EntityStep {
  if (isArbitrary(given)) refuse('is an arbitrary', 'make the whole list one: fc.tuple(open, pay)')
  if (typeof given !== 'object' || given === null || !('topic' in given || 'path' in given))
    refuse('is neither a record nor a request', 'give it a `topic` or a `path`')
  const step = given as EntityStep
  checkShape('topic' in step ? recordStep : requestStep, step, refuse)
  if ('topic' in step) {
    if (!definition.feeds.some(({ name }) => name === step.topic))
      refuse(`has the unknown topic ${shown(step.topic)}`, 'list the topic in `feeds`')
    if (lateTopicsOf(definition).includes(step.topic))
      refuse(`has the late topic '${step.topic}'`, 'the topics of steps must exist from the start')
    if (step.value === undefined) refuse('has no `value`', 'a tombstone has `value: null`')
  } else {
    checkTarget(step, definition, '', refuse)
    if (step.name !== undefined && !STEP_NAME.test(step.name))
      refuse(`has the name ${shown(step.name)}`, 'use letters, digits and dashes')
  }
  return step
}

/** @param madeUp texts that only the trial knows, so a value that contains one is no secret of the user */
const isCredential = (name: string, value: string, madeUp: readonly string[]): boolean =>
  declaredCredentialsIn(name, value).length > 0 &&
  !IDEMPOTENCY_HEADER.test(name.toLowerCase()) &&
  referencesIn(value).length === 0 &&
  !madeUp.some(text => value.includes(text))

export function checkStepData({ definition, schemas }: InputDefinition, operation: InputOperation, step: StoredStep) {
  const id = FIRST_ID + operation.id
  for (const [name, value] of Object.entries(step.headers ?? {}))
    if (typeof value === 'string' && isCredential(name, value, [String(id), operation.input!.entity!.key]))
      refuse(
        `has a credential in the header '${name}', which every token would contain`,
        `move it to \`headers\` of the ${operation.f === 'send' ? 'feed' : 'entity'}`,
      )
  if (operation.f === 'request') {
    if (typeof step.path !== 'string' || !(step.path.startsWith('/') || referencesIn(step.path).length > 0))
      refuse(`has the path ${shown(step.path)}`, 'a path begins with a slash')
    const request = requestOfStep(definition, operation, step)
    checkHeaders(request.headers, '', refuse)
    // The key or a response can identify the results of a request, but the faults of real processes aim at ids.
    const needsId = step.checked !== false && definition.command !== undefined
    return checkIds(definition, id, step, needsId ? request : undefined)
  }
  const record = recordOfStep(definition, operation, step)
  encodePart(schemas, operation.topic, 'key', record.key)
  // A placeholder is a text, whatever type the schema has for its field.
  if (referencesIn(operation.input!.data).length === 0) encodePart(schemas, operation.topic, 'value', record.value)
  const isChecked = step.checked !== false && definition.feeds[feedIndexOf(operation)]!.checked !== false
  checkIds(definition, id, { ...step, key: record.key }, isChecked ? record : undefined)
}

export function checkReferences(steps: readonly InputOperation[]): readonly InputOperation[] {
  const names = new Set<string | undefined>()
  for (const step of steps) {
    const unknown = referencesIn(step.input!.data).find(name => !names.has(name))
    if (unknown !== undefined) refuse(`uses the response of '${unknown}'`, 'no earlier request has that `name`')
    if (step.f === 'request') names.add(storedParts<StoredStep>(step).name)
  }
  return steps
}
