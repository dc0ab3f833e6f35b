/**
 * Declares `Template`, a view of a feed or a kind of request whose data the input variants may change. It lists the
 * fields of each record in the same way whether the user gave samples or functions.
 */
import { evaluate } from '../../../../workloads/user/input/record-parts.ts'
import { parseExactly, writtenJsonOf } from '../../../base/files/exact-json.ts'
import type { ResolvedService } from '../resolved-service.ts'
import type { FedTopicDefinition, Seed } from '../feeds/definition.ts'
import type { Sample } from '../../../formats/samples/read-samples.ts'
import { fieldsOfSample, type FieldValue, type SampleParts } from '../feeds/samples/sample-fields.ts'
import { type LoadedSamples, loadedSamplesOf } from '../feeds/samples/sampled-input.ts'
import { mayVary } from '../feeds/variant-options.ts'
import type { RequestDefinition } from '../../hosting/requests/definition.ts'
import { routeNames } from '../../hosting/requests/http-messages.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { hasNumber, isPlain } from './field-values.ts'

export type Fields = ReadonlyMap<string, FieldValue>

/** The records with these ids show which kinds a feed's function makes, and which numbers differ within each kind. */
export const EXAMINED_IDS = Array.from({ length: 48 }, (_, n) => FIRST_ID + n)

/** Returns a sample's data with its numbers exactly as they were written. */
export function exactData(data: unknown): unknown {
  const json = writtenJsonOf(data)
  return json === undefined ? data : parseExactly(json, 'a sample')
}

export class Template {
  /** The topic or the route. */
  readonly name: string
  readonly given: FedTopicDefinition | RequestDefinition
  readonly loaded: LoadedSamples | undefined
  /** The id of one record of each kind. */
  readonly kinds: readonly number[]
  readonly amounts: readonly string[]
  /** `EXAMINED_IDS`, and their models for the samples that are steps of entities. */
  readonly examined: readonly number[]

  static allOf({ feeds, requests = [] }: ResolvedService): readonly Template[] {
    const names = [...feeds.map(({ name }) => name), ...routeNames(requests)]
    return [...feeds, ...requests].flatMap((given, at) => (mayVary(given) ? new Template(names[at]!, given) : []))
  }

  private constructor(name: string, given: FedTopicDefinition | RequestDefinition) {
    this.name = name
    this.given = given
    this.loaded = loadedSamplesOf(given)
    const models = this.loaded?.steps.flatMap(({ number }) => EXAMINED_IDS.map(id => this.loaded!.modelOf(number, id)))
    this.examined = [...EXAMINED_IDS, ...(models ?? [])]
    const firsts = new Map<unknown, number>()
    const amounts = new Set<string>()
    for (const id of this.examined) {
      const fields = [...this.fieldsOf(id)]
      const kind = this.sampleOf(id) ?? fields.join().replace(/\d+/g, '')
      if (!firsts.has(kind)) firsts.set(kind, id)
      const first = this.fieldsOf(firsts.get(kind)!)
      for (const [path, field] of fields)
        if (typeof field === 'number' && field < FIRST_ID && field !== first.get(path)) amounts.add(path)
    }
    this.kinds = [...firsts.values()]
    this.amounts = [...(this.loaded?.amounts ?? amounts)]
  }

  get isRequest(): boolean {
    return 'path' in this.given
  }

  sampleOf(id: number): Sample | undefined {
    return this.loaded?.sampleOf(id)
  }

  /**
   * Returns the fields of a record by path; a request's URL path counts as its `key`. There are none if a part is an
   * arbitrary or bytes, which could not follow a changed field.
   */
  fieldsOf(id: number): Fields {
    const { given } = this
    const key = evaluate('path' in given ? given.path : given.key, id, null)
    const [headers, value] = [given.headers, 'path' in given ? given.body : given.value].map(part =>
      evaluate(part, id, typeof key === 'string' ? key : null),
    )
    if (!isPlain([key, headers, value])) return new Map()
    return fieldsOfSample({ key: exactData(key), headers, value: exactData(value) } as SampleParts)
  }

  seedOf(id: number): Seed {
    return this.given.seed?.(id) ?? {}
  }

  amountsOf(id: number): readonly number[] {
    const fields = this.fieldsOf(id)
    return this.amounts.map(path => Number(fields.get(path))).filter(amount => amount > 0)
  }

  /** Returns the identifying fields, which are those that contain the id. */
  identitiesOf(id: number): Fields {
    return new Map([...this.fieldsOf(id)].filter(([, field]) => hasNumber(field, id)))
  }

  /**
   * Returns a field and its copies. A key that contains it is included, so that partitioning still prevents the same
   * races as in production.
   */
  copiesOf(path: string, id: number): Fields {
    const identities = this.identitiesOf(id)
    const sample = this.sampleOf(id)
    if (!identities.has(path)) return new Map()
    const original: Fields = sample === undefined ? new Map() : fieldsOfSample(sample)
    const isCopy = (other: string): boolean => {
      const fields = original.has(path) && original.has(other) ? original : identities
      const own = String(fields.get(path))
      const text = String(fields.get(other))
      if (isOfKey(other)) return text.includes(own)
      // All ids that are plain numbers are equal, so that proves nothing.
      return other === path || (text === own && own !== String(id))
    }
    return new Map([...identities].filter(([other]) => isCopy(other)))
  }

  /**
   * Whether records can share these fields and still be different events. A request's path names its route, so it
   * cannot be shared.
   * @param isSampled true if the user's samples share these fields too
   */
  canShare(fields: Fields, id: number, isSampled = false): boolean {
    if (fields.size === 0 || (this.isRequest && fields.has('key'))) return false
    return isSampled || [...this.identitiesOf(id).keys()].some(path => !fields.has(path))
  }
}

export const isOfKey = (path: string): boolean => path.split('.')[0] === 'key'
