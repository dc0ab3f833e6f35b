/** Finds in the baseline the rows in which two records can collide, and names the input variants that send them. */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import { variantName } from '../../../config/variants.ts'
import { isSwitchedOff } from '../feeds/variant-options.ts'
import type { ObservedStep, RunObservation } from '../../verdict/observation/observation.ts'
import { stepWrites } from '../../verdict/observation/step-writes.ts'
import { idsIn, isStored, type SideEffect } from '../../side-effects.ts'
import { kindOf, kindsOfRow } from './collisions.ts'
import { rowsOf, selectorOf } from './seed-rows.ts'
import type { Template } from './template.ts'
import type { VariableInput } from './variation.ts'
import type { SinkWrite } from '../../record/writes.ts'

/** Each key costs up to two variants, and each variant a baseline, a trial and its reference run. */
const MAX_KEYS = 2

interface KeyedRow {
  /** The fields of the record that hold the key of the row. */
  readonly fields: readonly string[]
  /** The kind of the record, if it has created the row by a write that could also have replaced it. */
  readonly upsert?: { readonly template: Template; readonly kind: string } | undefined
}

/** @param baseline the run without faults of the unchanged input */
export function chooseCollisions(input: VariableInput, baseline: RunObservation): readonly string[] {
  const { definition, templates } = input
  const found = templates.flatMap(template => (template.isRequest ? [] : keyedRows(template, baseline)))
  const hasUpsert = (rows: readonly KeyedRow[]): number => Number(rows.some(({ upsert }) => upsert !== undefined))
  const names = [...groupBy(found, ({ fields }) => fields.join())]
    .sort(([, a], [, b]) => hasUpsert(b) - hasUpsert(a))
    // A definition that switches these off says that no two records have the same value in the field.
    .filter(([field]) =>
      [`collisions:${field}`, ...field.split(',').flatMap(one => [`shared:${one}`, `updates:${one}`])].every(
        name => !isSwitchedOff(definition, name),
      ),
    )
    .slice(0, MAX_KEYS)
    .flatMap(([field, rows]) => {
      const kinds = kindsOfRow(input, field.split(','))
      const upserting = kinds.flatMap(({ template, models: [model] }, at) =>
        rows.some(({ upsert }) => upsert?.template === template && upsert.kind === kindOf(template, model!))
          ? at + 1
          : [],
      )
      return [
        ...(upserting.length > 0 ? [variantName({ kind: 'upserts', field, upserting })] : []),
        ...(kinds.length > Math.min(1, upserting.length) ? [variantName({ kind: 'collisions', field })] : []),
      ]
    })
  return names.filter(name => !isSwitchedOff(definition, name))
}

/** Where records only insert, a second record for a row is a duplicate, which the condition `repeatedEvents` sends. */
function keyedRows(template: Template, baseline: RunObservation): readonly KeyedRow[] {
  const { of: writesOf } = stepWrites(baseline, baseline.writes)
  const steps = baseline.steps.filter(({ source }) => source === template.name)
  // The relay of an outbox updates its rows too, but only after the record has inserted them.
  const firstWrite = (step: ObservedStep, { sink }: SideEffect): SinkWrite | undefined =>
    writesOf(step).find(write => isSameSink(write.sink, sink))
  const singles = steps.filter(({ kind }) => kind === undefined).slice(0, 4 * template.kinds.length)
  return singles.flatMap(step =>
    baseline.state.flatMap(row => {
      if (!isStored(row.sink) || !idsIn(row.text).has(step.id)) return []
      const fields = keyFields(template, step.id, row)
      if (fields.length === 0 || !steps.some(one => firstWrite(one, row)?.overwrites === true)) return []
      const isSeeded = rowsOf(template.seedOf(step.id)).some(({ row: cells }) =>
        Object.values(cells).some(cell =>
          fields.some(field => `${template.fieldsOf(step.id).get(field)}` === `${cell}`),
        ),
      )
      const isUpsert = firstWrite(step, row)?.overwrites === true && !isSeeded
      return { fields, upsert: isUpsert ? { template, kind: kindOf(template, step.id) } : undefined }
    }),
  )
}

/** Returns the record's fields that are in the key of this row. A row with a generated key is found by another column. */
function keyFields(template: Template, id: number, { sink, key = [], row, fields }: SideEffect): readonly string[] {
  const cells = row ?? { key: fields?.['key'] }
  const selector = (some: typeof cells) => selectorOf(template, id, { table: sink, row: some }) ?? []
  const parts = key.flatMap(column => `${cells[column]}`.split(':').map(part => ({ [column]: part })))
  const found = parts.flatMap(selector)
  // Copies of a field select the same row.
  const firsts = (found.length > 0 ? found : [selector(cells)].flat()).map(
    one => [...template.copiesOf(one, id)][0]![0],
  )
  return [...new Set(firsts)].sort()
}
