/**
 * Translates validation errors (Zod, Joi, Yup, Ajv, class-validator) and JSON Schemas into demands: constraints on the
 * fields of a record. `trial init` uses them to correct a test record that the service has rejected.
 */
import { type Demand, isKnownType } from './demands.ts'
import { type Path, pathOf } from './shape.ts'

/** An object of a third-party library. It is untyped because its structure differs between versions. */
// oxlint-disable-next-line no-explicit-any
export type Foreign = any

const MAX_DEPTH = 8

const below = (base: Path, names: readonly PropertyKey[] = []): Path =>
  pathOf(base, ...names.map(name => (/^\d+$/.test(String(name)) ? '0' : name)))

const numberOf = (limit: unknown): number | undefined =>
  typeof limit === 'number' || typeof limit === 'bigint' ? Number(limit) : undefined

/** @param report an error, the result of a validation, or a validator that keeps its errors */
export function complaintsIn(report: Foreign, base: Path): readonly Demand[] {
  if (typeof report !== 'function' && (typeof report !== 'object' || report === null)) return []
  const list: unknown =
    report.issues ?? report.details ?? (report.inner?.length > 0 ? report.inner : report.errors) ?? report
  if (report.name === 'ValidationError' && 'params' in report && report.inner?.length === 0)
    return yupDemands(report, base)
  if (!Array.isArray(list)) return report.error === report ? [] : complaintsIn(report.error ?? report.cause, base)
  return list.flatMap((one: Foreign) => {
    if (typeof one !== 'object' || one === null) return []
    if ('keyword' in one) return ajvDemands(one, base)
    if (Array.isArray(one.path)) return 'code' in one ? zodDemands(one, base) : joiDemands(one, base)
    return 'params' in one ? yupDemands(one, base) : []
  })
}

function zodDemands(issue: Foreign, base: Path): readonly Demand[] {
  const path = below(base, issue.path)
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key: string) => ({ path: pathOf(path, key), isForbidden: true }))
  // For the branches of a union, Zod 3 gives whole paths, and Zod 4 gives paths relative to the union.
  const branches: (readonly Demand[])[] =
    issue.unionErrors?.map((error: Foreign) => complaintsIn(error, base)) ??
    issue.errors?.map((issues: Foreign) => complaintsIn(issues, path)) ??
    []
  const distance = (demands: readonly Demand[]): number =>
    demands.length + 100 * demands.filter(({ options }) => options?.length === 1).length
  if (branches.length > 0) return branches.toSorted((a, b) => distance(a) - distance(b))[0]!
  const {
    validation,
    expected,
    format = validation,
    prefix = typeof validation === 'object' ? validation.startsWith : undefined,
  } = issue
  const listed = typeof expected === 'string' ? [...expected.matchAll(/'([^']*)'/g)].map(([, word]) => word) : []
  const source = prefix === undefined ? /^\/(.*)\/\w*$/.exec(issue.pattern)?.[1] : `^${prefix}`
  const type = [format === 'date' ? 'day' : format, expected].find(one => typeof one === 'string' && isKnownType(one))
  return [
    {
      path,
      type,
      options: issue.options ?? issue.values ?? (issue.code === 'invalid_literal' ? [expected] : listed),
      min: numberOf(issue.minimum),
      max: numberOf(issue.maximum),
      pattern: source === undefined || type !== undefined ? undefined : new RegExp(source),
    },
  ]
}

function joiDemands({ path, type = '', context = {} }: Foreign, base: Path): readonly Demand[] {
  const [kind, rule = ''] = String(type).split('.')
  const limit = numberOf(context.limit)
  return [
    {
      path: below(base, rule === 'missing' ? [...path, context.peers[0]] : path),
      type: [rule, rule === 'base' || kind === 'date' ? kind! : ''].find(isKnownType),
      options: context.valids,
      min: /min|greater|length/.test(rule) ? limit : undefined,
      max: /max|less|length/.test(rule) ? limit : undefined,
      pattern: context.regex,
      isForbidden: rule === 'unknown',
    },
  ]
}

function yupDemands({ path = '', type, params = {} }: Foreign, base: Path): readonly Demand[] {
  const names = String(path).match(/[^.[\]]+/g) ?? []
  const { resolved: options, min = params.more, max, regex: pattern } = params
  return [{ path: below(base, names), type: type === 'typeError' ? params.type : type, options, min, max, pattern }]
}

function ajvDemands({ keyword, params = {}, instancePath, dataPath = '' }: Foreign, base: Path): readonly Demand[] {
  if (/^(?:anyOf|oneOf|if)$/.test(keyword)) return []
  const name = params.missingProperty ?? params.additionalProperty
  const names = `${instancePath ?? dataPath}/${name ?? ''}`.match(/[^/.[\]']+/g) ?? []
  const expected = params.limit ?? params.allowedValues ?? params.allowedValue ?? params[keyword]
  const isForbidden = keyword === 'additionalProperties'
  return [{ ...keywordDemand({ [keyword]: expected }, below(base, names)), isForbidden }]
}

function keywordDemand(schema: Foreign, path: Path): Demand {
  const [type] = String(schema.type ?? '')
    .split(',')
    .filter(one => one !== 'null')
  return {
    path,
    type: [schema.format === 'date' ? 'day' : (schema.format ?? ''), type ?? ''].find(isKnownType),
    options: schema.enum ?? (schema.const === undefined ? undefined : [schema.const]),
    min: numberOf(schema.minimum ?? schema.exclusiveMinimum ?? schema.minLength),
    max: numberOf(schema.maximum ?? schema.exclusiveMaximum ?? schema.maxLength),
    pattern: typeof schema.pattern === 'string' ? new RegExp(schema.pattern) : undefined,
  }
}

/** Lists all that a JSON Schema requires. Of the branches of `anyOf` or `oneOf`, the first non-null one is used. */
export function requiredBy(schema: Foreign, path: Path, root = schema, depth = 0): readonly Demand[] {
  if (typeof schema !== 'object' || schema === null || depth > MAX_DEPTH) return []
  const of = (inner: Foreign, at = path): readonly Demand[] => requiredBy(inner, at, root, depth + 1)
  if (typeof schema.$ref === 'string') {
    const [file, ...names] = schema.$ref.split('/') as string[]
    return file === '#' ? of(names.reduce((outer, name) => outer?.[name], root)) : []
  }
  const branch = (schema.anyOf ?? schema.oneOf)?.find(({ type }: Foreign) => type !== 'null')
  const parts: Foreign[] = [...(schema.allOf ?? []), ...(branch === undefined ? [] : [branch])]
  const required: string[] = Array.isArray(schema.required) ? schema.required : []
  return [
    ...(parts.length > 0 ? parts.flatMap(part => of(part)) : [keywordDemand(schema, path)]),
    ...required.flatMap(name => of(schema.properties?.[name] ?? {}, pathOf(path, name))),
    ...of(schema.items, pathOf(path, 0)),
  ]
}

/** @param rulesOf returns the rules of a class. They are needed because custom messages may not name the limits. */
export function ofClassValidator(
  errors: readonly Foreign[],
  base: Path,
  rulesOf: (target: object) => readonly Foreign[],
): readonly Demand[] {
  return errors.flatMap(({ property, target, constraints = {}, children = [] }) => {
    if (property === undefined) return []
    const path = below(base, [property])
    const inner = ofClassValidator(children, path, rulesOf)
    if ('whitelistValidation' in constraints) return [{ path, isForbidden: true }]
    if (Object.keys(constraints).length === 0) return inner
    const rules = target === undefined ? [] : rulesOf(target).filter(rule => rule.propertyName === property)
    const ofRules = (at: Path, given: readonly Foreign[]): Demand => {
      const limits = (name: RegExp): Foreign[] => given.find(rule => name.test(rule.name))?.constraints ?? []
      const [options] = limits(/^is(?:Enum|In)$/)
      const types = given.map(rule => String(rule.name ?? rule.type)).filter(isKnownType)
      return {
        path: at,
        type: types.find(type => type !== 'isString') ?? (types.length > 0 ? 'string' : undefined),
        options: options === undefined ? limits(/^equals$/) : Object.values(options),
        min: numberOf(limits(/^(?:min|minLength|isLength)$/)[0]),
        max: numberOf(limits(/^(?:max|maxLength)$/)[0] ?? limits(/^isLength$/)[1]),
        pattern: limits(/^matches$/).find(one => one instanceof RegExp),
      }
    }
    const failed = Object.keys(constraints).map(name => ({ name }))
    const ofItems = rules.filter(({ each }) => each === true)
    const own = ofRules(path, rules.length > 0 ? rules.filter(({ each }) => each !== true) : failed)
    return ofItems.length > 0 ? [ofRules(pathOf(path, 0), ofItems), ...inner] : [own, ...inner]
  })
}

/** Matches the messages about a missing field from Prisma, Sequelize and handwritten checks. */
const MISSING = /Argument `(\w+)` is missing|notNull Violation: \w+\.(\w+)|missing required \w+:? [`'"]?(\w+)/gi
const WRONG = [
  /[Aa]rgument `(\w+)`.*?Expected (?:ISO-8601 )?(\w+)/g,
  /Validation (?<type>\w+) on (?<name>\w+) failed/g,
  /[`'"]?(\w+)[`'"]? (?:must|should) be (?:an? )?(?:valid |positive |non-empty )*(\w+)/g,
]

/** Returns the fields that an error message calls missing or wrong. */
export const namedInText = (message: string): readonly { name: string; type?: string; isMissing?: true }[] => [
  ...[...message.matchAll(MISSING)].map(([, ...names]) => ({ name: names.find(Boolean)!, isMissing: true as const })),
  ...WRONG.flatMap(pattern => [...message.matchAll(pattern)]).map(({ 1: name, 2: type, groups }) => ({
    name: groups?.['name'] ?? name!,
    type: groups?.['type'] ?? type!,
  })),
]
