/**
 * Finds the fields of a workload's definition that nothing reads. Unlike in a service they are not all refused, because
 * released versions accepted them.
 */
import { closest } from '../../../src/base/text/closest.ts'
import type { WorkloadDefinition } from '../define-workload.ts'
import { hasGenerator } from '../operations/definition.ts'
import type { Refuse } from '../../../src/definition/refusal.ts'
import { generatorSchema, workloadSchema, workloadTopic } from '../../../src/definition/workload-schema.ts'

const TOPIC_FIELDS = Object.keys(workloadTopic.shape)

/** Rejects unknown fields that resemble an absent one. @returns a warning for each other unknown field */
export function checkUnknownFields(definition: WorkloadDefinition, refuse: Refuse): string[] {
  const topics = (['topics', 'writes'] as const).flatMap(field => {
    const list: unknown = definition[field]
    return Array.isArray(list) ? list.flatMap((one, at) => unknownIn(one, TOPIC_FIELDS, ` in ${field}[${at}]`)) : []
  })
  const fields = Object.keys({ ...workloadSchema.shape, ...(hasGenerator(definition) && generatorSchema.shape) })
  const unknown = [...unknownIn(definition, fields, ''), ...topics]
  const misspelled = unknown.filter(({ near }) => near !== undefined)
  if (misspelled.length > 0)
    refuse(
      `has ${misspelled.map(({ what }) => what).join(' and ')}`,
      `did you mean ${misspelled.map(({ near }) => `'${near}'`).join(' and ')}?`,
    )
  return unknown.map(({ what }) => `the definition has ${what}, which is ignored`)
}

function unknownIn(part: unknown, known: readonly string[], place: string) {
  if (typeof part !== 'object' || part === null) return []
  const given = Object.entries(part).flatMap(([field, value]) => (value === undefined ? [] : [field]))
  const absent = known.filter(field => !given.includes(field))
  return given
    .filter(field => !known.includes(field))
    .map(field => ({ what: `an unknown field '${field}'${place}`, near: closest(field, absent) }))
}
