/**
 * Makes HTTP requests from the OpenAPI or Swagger file that the user gives to `trial init`. A request's body comes from
 * the operation's example, or else from its schema.
 */
import { checkLimit, withinDepth } from '../../base/files/input-limits.ts'
import { withPlainLines } from '../../formats/read-text.ts'
import { dataOfNode, parseYamlNodes } from '../../formats/yaml-nodes.ts'
import { fieldsOfSample } from '../../service/definition/feeds/samples/sample-fields.ts'
import { FIRST_ID } from '../../service/side-effects.ts'
import type { Foreign } from '../records/complaints.ts'
import { isIdentity, meeting } from '../records/demands.ts'
import { NO_HINTS } from '../records/hints.ts'
import {
  type Change,
  changed,
  constant,
  ID,
  isLeaf,
  leafValue,
  OBJECT,
  type Path,
  pathOf,
  type Shape,
  text,
} from '../records/shape.ts'
import type { GivenRoute } from './given-input.ts'
import { idFields, shapeOfSample } from './sample-plans.ts'

const METHODS = ['post', 'put', 'patch']
const MAX_DEPTH = 12

interface DescribedRoute extends GivenRoute {
  /** The path as the file has it, with `{id}` for each parameter. */
  readonly template: string
}

/**
 * Routes without path parameters come first, since they need no existing database rows.
 * @returns undefined if the file is not an OpenAPI or Swagger file
 * @throws TrialError('input')
 */
export function openApiRoutes(source: string, name: string): readonly DescribedRoute[] | undefined {
  const document = mayBeOpenApi(source) ? documentIn(withPlainLines(source), name) : undefined
  if ((document?.openapi ?? document?.swagger) === undefined) return undefined
  const api = new OpenApi(document, name)
  return api.routes().toSorted((a, b) => Number(a.path.includes(ID)) - Number(b.path.includes(ID)))
}

/** This quick test keeps a file of samples away from the YAML parser and its limits. */
export const mayBeOpenApi = (source: string): boolean => /\b(?:openapi|swagger)["']?\s*:\s*["']?\d/.test(source)

function documentIn(source: string, name: string): Foreign {
  try {
    return withinDepth(JSON.parse(source), name)
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return parseYamlNodes(name, source).map(dataOfNode)[0]
  }
}

class OpenApi {
  /** Counts the visited schemas against a limit, because references may repeat a schema any number of times. */
  private expanded = 0
  private readonly document: Foreign
  private readonly name: string

  constructor(document: Foreign, name: string) {
    this.document = document
    this.name = name
  }

  routes(): readonly DescribedRoute[] {
    const { paths, servers, basePath } = this.document
    const base = String(basePath ?? servers?.[0]?.url ?? '').replace(/^[^/]*\/\/[^/]*|\/$/g, '')
    return Object.entries<Foreign>(paths ?? {}).flatMap(([path, given]) => {
      const item = this.resolved(given)
      return METHODS.flatMap(method => {
        if (!item[method]) return []
        const parameters = [item.parameters, item[method].parameters].flatMap(all => all ?? []).map(this.resolved)
        const shapes = this.bodiesOf(item[method], parameters)
        const headers = parameters.filter(one => one.in === 'header' && one.required === true)
        const changes = headers.flatMap(one => this.fieldsOf(one.schema ?? one, pathOf('headers', one.name), 0))
        const plans = shapes.map(shape => ({ from: this.name, kinds: [{ shape: changed(shape, changes), rows: [] }] }))
        const template = path.replace(/\{[^}]*\}/g, ID)
        const target = this.target(path, parameters)
        const prefix = base.startsWith('/') && !base.includes('{') ? base : ''
        return plans.length === 0 ? [] : { method: method.toUpperCase(), path: prefix + target, template, plans }
      })
    })
  }

  /** Fills in the path parameters, and appends the required query parameters. */
  private target(path: string, parameters: readonly Foreign[]): string {
    const valueOf = (name: string): string => {
      const one = parameters.find(parameter => parameter.name === name) ?? {}
      const [, field = text(ID)] = this.fieldsOf(one.schema ?? one, pathOf('value', name), 0)[0] ?? []
      return field.is === 'text' ? field.template : field.is === 'id' ? ID : String(leafValue(field, FIRST_ID))
    }
    const query = parameters.filter(one => one.in === 'query' && one.required === true)
    const pairs = query.map(({ name }) => `${name}=${valueOf(name)}`).join('&')
    return path.replace(/\{([^}]*)\}/g, (_, name: string) => valueOf(name)) + (pairs && `?${pairs}`)
  }

  /** Returns the possible bodies of an operation: first from its example, then from its schema. */
  private bodiesOf(operation: Foreign, parameters: readonly Foreign[]): readonly Shape[] {
    const content = Object.entries<Foreign>(this.resolved(operation.requestBody).content ?? {})
    const media = content.find(([type]) => /json|\*\/\*/.test(type))?.[1] ?? parameters.find(one => one.in === 'body')
    if (!media) return []
    const schema = this.resolved(media.schema)
    const value = media.example ?? this.resolved(Object.values(media.examples ?? {})[0]).value ?? schema.example
    const sample = { headers: {}, value }
    checkLimit('sample-fields', fieldsOfSample(sample).size, this.name)
    const ofExample = value === undefined ? [] : [shapeOfSample(sample, idFields([sample]))]
    const ofSchema = media.schema === undefined ? [] : [changed(new Map(), this.fieldsOf(schema, 'value', 0))]
    return [...ofExample, ...ofSchema]
  }

  private fieldsOf(given: Foreign, path: Path, depth: number): readonly Change[] {
    checkLimit('expansion', ++this.expanded, this.name)
    if (depth > MAX_DEPTH) return []
    const schema = this.resolved(given)
    const inner = (one: Foreign, at = path): readonly Change[] => this.fieldsOf(one, at, depth + 1)
    const choice = (schema.oneOf ?? schema.anyOf)?.find((one: Foreign) => one?.type !== 'null')
    const parts = [...(schema.allOf ?? []), ...(choice ? [choice] : [])].flatMap(one => inner(one))
    const type = [schema.type].flat().find(one => one !== 'null')
    if (type === 'object' || schema.properties !== undefined) {
      // Deeply nested objects get only their required fields, so that a recursive type comes to an end.
      const isSent = (name: string, one: Foreign): boolean =>
        this.resolved(one).readOnly !== true && (depth < MAX_DEPTH / 4 || schema.required?.includes(name) === true)
      const own = Object.entries<Foreign>(schema.properties ?? {}).filter(([name, one]) => isSent(name, one))
      return [[path, OBJECT], ...parts, ...own.flatMap(([name, one]) => inner(one, pathOf(path, name)))]
    }
    if (parts.length > 0) return parts
    if (type === 'array') return [[path, { is: 'list' }], ...inner(schema.items, pathOf(path, 0))]
    const example = schema.example ?? schema.examples?.[0] ?? schema.default
    if (/string|number|boolean/.test(typeof example) && !isIdentity(path)) return [[path, constant(example)]]
    const demand = {
      path,
      options: schema.enum ?? (schema.const === undefined ? undefined : [schema.const]),
      min: schema.minimum ?? schema.minLength,
      max: schema.maximum ?? schema.maxLength,
      pattern: patternOf(schema.pattern),
    }
    const format = schema.format === 'date' ? 'day' : schema.format
    const [field] = meeting({ ...demand, type: type === 'string' ? (format ?? type) : type }, undefined, NO_HINTS)
    return field !== undefined && isLeaf(field) ? [[path, field]] : []
  }

  /** Follows `$ref`. A reference to another file, or a broken reference, gives an empty schema. */
  private readonly resolved = (given: Foreign): Foreign => {
    let found = given
    for (let steps = 0; typeof found?.$ref === 'string' && steps < MAX_DEPTH; steps++) {
      const [file, ...names] = (found.$ref as string).split('/')
      const keys = names.map(name => name.replaceAll('~1', '/').replaceAll('~0', '~'))
      found = file === '#' ? keys.reduce((part, key) => part?.[key], this.document) : undefined
    }
    return found ?? {}
  }
}

function patternOf(source: string | undefined): RegExp | undefined {
  try {
    return source === undefined ? undefined : new RegExp(source)
  } catch {
    // The pattern uses the regular expression syntax of another language.
    return undefined
  }
}
