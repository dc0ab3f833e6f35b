/**
 * Builds the input variant `sequences`. After its recorded steps, an entity goes on with its samples in any order, as a
 * product does that is deleted and created again. Each step also gets other free texts, so that the final state shows
 * which step has written a row.
 */
import { inTurns } from '../../../base/in-turns.ts'
import { below, draw32 } from '../../../base/random.ts'
import { isEntityStep } from '../../../config/input.ts'
import { SEQUENCES } from '../../../config/variants.ts'
import { fieldsOfSample } from '../feeds/samples/sample-fields.ts'
import { sampleStepsOf } from '../feeds/samples/sampled-input.ts'
import { isSwitchedOff } from '../feeds/variant-options.ts'
import type { SampleStep } from '../input/definition.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { growingFields } from './sampled-entities.ts'
import { rowsOf } from './seed-rows.ts'
import type { Template } from './template.ts'
import type { VariableInput, Variation } from './variation.ts'

/** Each plan has every sequence at least once, so their number decides the cost of a run. */
const MAX_SEQUENCES = 8
const CHANGED_LETTERS = /[a-z]{2}$/
const LETTERS = 'abcdefghijklmnopqrstuvwxyz'

type Steps = readonly SampleStep[]

export function inventedSequences({ definition, templates }: VariableInput): Variation | undefined {
  const byEntity = (definition.entities ?? []).map(entity => {
    const steps = sampleStepsOf(entity)
    const template = templates.find(({ name }) => steps.length > 0 && steps.every(({ topic }) => topic === name))
    const sequences = template === undefined || hasVersions(template, steps) ? [] : sequencesOf(steps)
    return sequences.map((own, at) => ({ ...entity, name: `${entity.name}-sequence-${at + 1}`, steps: own }))
  })
  const entities = inTurns(byEntity).slice(0, MAX_SEQUENCES)
  if (entities.length === 0 || isSwitchedOff(definition, SEQUENCES)) return undefined
  const topics = new Set(entities.map(({ steps }) => steps[0]!.topic))
  const texts = new Map(templates.map(template => [template.name, freeTexts(template, definition)]))
  return {
    changeOf: () => undefined,
    // A backlog consists of single records if there are any, and these sequences matter most within one batch.
    arrange: operations => operations.filter(one => one.f !== 'send' || isEntityStep(one) || !topics.has(one.topic)),
    invented: {
      entities,
      inventedValue(topic, path, field, id) {
        if (typeof field !== 'string' || !texts.get(topic)?.includes(path)) return field
        // The text keeps its length, so that it still fits its column.
        const letter = (at: number): string => LETTERS[below(draw32(id, path, at), LETTERS.length)]!
        return field.replace(CHANGED_LETTERS, letter(0) + letter(1))
      },
    },
  }
}

/** A version or a time that grows with the steps shows that production never sends an earlier sample again. */
const hasVersions = (template: Template, steps: Steps): boolean =>
  growingFields(
    template,
    steps.map(({ sample }) => template.loaded!.modelOf(sample, FIRST_ID)),
  ).size > 0

/**
 * Each sample follows the recorded steps once as the last step, and once before further random steps. No sample follows
 * itself: a second delete changes nothing, and a step without a side effect would get the whole variant dropped.
 */
function sequencesOf(steps: Steps): readonly Steps[] {
  const continuations = (earlier: Steps): readonly Steps[] =>
    steps.filter(({ sample }) => sample !== earlier.at(-1)!.sample).map(next => [...earlier, next])
  const withRandomStep = (earlier: Steps, nth: number): Steps => {
    const all = continuations(earlier)
    return all[below(draw32(nth, 'sequence', earlier.length), all.length)]!
  }
  const short = continuations(steps)
  return [...short, ...short.map(withRandomStep).map(withRandomStep)]
}

/** A field is a free text if it differs in all samples, has several words in one of them, and selects no seeded row. */
function freeTexts(template: Template, { seed }: VariableInput['definition']): readonly string[] {
  const samples = template.loaded?.samples.map(sample => fieldsOfSample(sample)) ?? []
  const seeded = rowsOf(seed).flatMap(({ row }) => Object.values(row))
  return [...new Set(samples.flatMap(fields => [...fields.keys()]))].filter(path => {
    const values = samples.flatMap(fields => fields.get(path) ?? [])
    const isFree = new Set(values).size === values.length && !seeded.some(cell => values.some(one => one === cell))
    return path.startsWith('value.') && values.length > 1 && isFree && values.some(one => /\S \S/.test(String(one)))
  })
}
