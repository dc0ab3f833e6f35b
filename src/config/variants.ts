/** The names of a service's input variants. A name and the definition together decide the input. */
import { listed } from '../base/text/words.ts'

export const VARIANT_KINDS = [
  'distinct',
  'shared',
  'entities',
  'small-seeds',
  'large-amounts',
  'value',
  'updates',
  'sequences',
  'upserts',
  'collisions',
] as const

/** Only probes have this variant, which invents further steps for the entities that are made of samples. */
export const SEQUENCES = 'sequences'

type VariantKind = (typeof VARIANT_KINDS)[number]

/** Written as `KIND`, `shared:FIELD`, `updates:FIELD`, `value:FIELD=JSON`, `collisions:FIELDS` or `upserts:FIELDS@KINDS`. */
export interface InputVariant {
  readonly kind: VariantKind
  /** Such as `value.accountId`. Commas join the fields of a key that has several. */
  readonly field?: string
  readonly value?: string | number
  /** The kinds of record that upsert the row, by their positions from 1. */
  readonly upserting?: readonly number[]
}

export const variantName = ({ kind, field, value, upserting }: InputVariant): string =>
  `${kind}${field === undefined ? '' : `:${field}`}${value === undefined ? '' : `=${JSON.stringify(value)}`}` +
  (upserting === undefined ? '' : `@${upserting.join()}`)

export const isUpdates = (name: string): boolean => name.startsWith('updates:')

export const isCollisions = (name: string): boolean => name.startsWith('collisions:')

/** Whether the variant consists of pairs of records for one row. */
export const hasPairs = (name: string): boolean => isCollisions(name) || name.startsWith('upserts:')

/** A variant `updates` that may suit a service. Its baseline decides. */
export interface UpdatesCandidate {
  readonly name: string
  /** The variant in which records only share the same field. */
  readonly shared: string
  /** The key of the records follows the field, so Kafka keeps the updates in order. */
  readonly isKeyed: boolean
  /** In the baseline, the first write of a record to the row that the field selects is an upsert or an update. */
  readonly isUpsert: boolean
}

/** The reasons for which a variant does not apply to a field. The service has rejected nothing, so they get no note. */
export const NOT_APPLICABLE = {
  eventId: 'the field is the id of an event, by which the service recognizes duplicates',
  replaced: 'records with the same value in this field replace each other, which the variant `updates` tests',
  notUpdated: 'the service updates no row by this field',
}

export const isRejection = (reason: string): boolean => !Object.values(NOT_APPLICABLE).includes(reason)

/** @returns undefined for a text that is no such name */
export function parseVariant(name: string): InputVariant | undefined {
  if (name.startsWith('shared:')) return { kind: 'shared', field: name.slice('shared:'.length) }
  if (isUpdates(name)) return { kind: 'updates', field: name.slice('updates:'.length) }
  if (isCollisions(name)) return { kind: 'collisions', field: name.slice('collisions:'.length) }
  const [, key, kinds] = /^upserts:(.+)@(\d+(?:,\d+)*)$/.exec(name) ?? []
  if (key !== undefined) return { kind: 'upserts', field: key, upserting: kinds!.split(',').map(Number) }
  const [, field, json] = /^value:([^=]+)=(-?(?:0|[1-9]\d*)(?:\.\d+)?|"[^"\\\p{Cc}]*")$/u.exec(name) ?? []
  if (field !== undefined) return { kind: 'value', field, value: JSON.parse(json!) }
  const kind = VARIANT_KINDS.find(
    one => one === name && !['shared', 'value', 'updates', 'upserts', 'collisions'].includes(one),
  )
  return kind && { kind }
}

const MIXED = 'mixed:'
const AND = '+'

/** The mixed input is written as `mixed:PART+PART`, and each part is the name of a variant. */
export const mixedName = (parts: readonly string[]): string => MIXED + parts.join(AND)

export const isMixed = (name: string): boolean => name.startsWith(MIXED)

/** Any other variant is its own only part. */
export const partsOfVariant = (name: string): readonly string[] =>
  isMixed(name) ? name.slice(MIXED.length).split(AND) : [name]

/** Small seeds and `distinct` change every record, so they leave no room for other parts. */
export const canBeMixed = (name: string): boolean => !['small-seeds', 'distinct'].includes(name) && !name.includes(AND)

export const sharesEntities = (name: string): boolean =>
  ['shared', 'entities', 'small-seeds', 'updates'].includes(parseVariant(name)?.kind ?? '')

/** A clause that follows "when", such as `records share accountId`. */
export function describeVariant(name: string): string {
  if (isMixed(name)) return listed(partsOfVariant(name).map(describeVariant))
  const { kind, field = '', value } = parseVariant(name) ?? {}
  const shown = listed(field.split(',').map(one => one.replace(/^value\./, '')))
  switch (kind) {
    case 'distinct':
      return 'no two records are about the same thing'
    case 'shared':
      return `records share ${shown}`
    case 'updates':
      return `several records update one ${shown}`
    case 'upserts':
      return `a second record changes the row of one ${shown}`
    case 'collisions':
      return `any two kinds of record meet in the row of one ${shown}`
    case 'entities':
      return 'the samples are about the same thing'
    case 'sequences':
      return 'the samples about one thing follow in any order'
    case 'small-seeds':
      return 'seeded quantities are small'
    case 'large-amounts':
      return 'some amounts are large'
    case 'value':
      return `${shown} is ${typeof value === 'number' ? 'near ' : ''}${JSON.stringify(value)}`
    case undefined:
      return `the records are varied as ${name}`
  }
}

function variantLine(name: string, isOn: boolean): string {
  const entries = partsOfVariant(name).map(part => `'${part.replace(/['\\]/g, '\\$&')}': ${isOn}`)
  return `variants: { ${entries.join(', ')} }`
}

/** The line of a definition that switches the variant off, or each part of a mixed input. */
export const variantOffLine = (name: string): string => variantLine(name, false)

/** The line of a definition that states that production sends these updates or collisions. */
export const statedUpdatesLine = (name: string): string => variantLine(name, true)
