/** Serves the REST API of Confluent's Schema Registry from a `SchemaStore`, for the services in a trial. */
import { unescape } from 'node:querystring'
import type { OutsideAnswer } from '../runtime.ts'
import { type GivenSchema, RegistryError, type SchemaStore, type StoredSchema, type Version } from './schema-store.ts'

const LEVELS = /^(?:NONE|(?:BACKWARD|FORWARD|FULL)(?:_TRANSITIVE)?)$/
const TYPES = ['JSON', 'PROTOBUF', 'AVRO']
/** Other registries have this API below a path, such as `/apis/ccompat/v7`. */
const PREFIX = /^.*?(?=\/(?:subjects|schemas|config|compatibility|mode|associations)(?:\/|$))/

interface Request {
  readonly store: SchemaStore
  readonly body: string
  readonly query: URLSearchParams
  flag(name: string): boolean
}

/** A handler receives the parts of the path that match the `*`s of its route. */
type Handler = (request: Request, first: string, second: string) => unknown

const ROUTES: Readonly<Record<string, Handler>> = {
  'GET /': () => ({}),
  'GET /mode': () => ({ mode: 'READWRITE' }),
  'GET /schemas/types': () => TYPES,
  'GET /schemas': request => request.store.versions(request.flag('deleted')).map(one => versionBody(one, request)),
  'GET /schemas/ids/*': (request, id) => schemaBody(withId(request, id), request),
  'GET /schemas/ids/*/schema': (request, id) => new Raw(schemaBody(withId(request, id), request).schema),
  'GET /schemas/ids/*/subjects': (request, id) => subjectsOf(usesOf(request, id)),
  'GET /schemas/ids/*/versions': (request, id) =>
    usesOf(request, id).map(({ subject, version }) => ({ subject, version })),
  'GET /subjects': ({ store, flag, query }) =>
    subjectsOf(store.versions(flag('deleted'))).filter(name => name.startsWith(query.get('subjectPrefix') ?? '')),
  'POST /subjects/*': (request, subject) =>
    versionBody(request.store.lookUp(subject, schemaIn(request), request.flag('deleted')), request),
  'DELETE /subjects/*': (request, subject) => remove(request, request.store.versionsOf(subject, true), 40_404, 40_405),
  'GET /subjects/*/versions': ({ store, flag }, subject) =>
    store.versionsOf(subject, flag('deleted')).map(({ version }) => version),
  'POST /subjects/*/versions': (request, subject) => {
    const given = schemaIn(request)
    const { whyRefused } = request.store.parse(given)
    if (whyRefused !== undefined) throw new RegistryError(42_201, `Invalid schema: ${whyRefused}`)
    const registered = request.store.register(subject, given)
    return { id: registered.stored.id, version: registered.version, ...schemaBody(registered.stored, request) }
  },
  'GET /subjects/*/versions/*': (request, subject, version) =>
    versionBody(request.store.version(subject, version, request.flag('deleted')), request),
  'GET /subjects/*/versions/*/schema': (request, subject, version) =>
    new Raw(schemaBody(request.store.version(subject, version).stored, request).schema),
  'GET /subjects/*/versions/*/referencedby': ({ store }, subject, name) => {
    const { version } = store.version(subject, name)
    return store
      .versions()
      .filter(({ stored }) => stored.references.some(one => one.subject === subject && one.version === version))
      .map(({ stored }) => stored.id)
  },
  'DELETE /subjects/*/versions/*': (request, subject, version) =>
    remove(request, [request.store.version(subject, version, version !== 'latest')], 40_406, 40_407)[0],
  'POST /compatibility/subjects/*/versions': (request, subject) => compatibility(request, subject, undefined),
  'POST /compatibility/subjects/*/versions/*': (request, subject, version) =>
    compatibility(request, subject, versionToCompare(request, subject, version)),
  'GET /config': request => ({ compatibilityLevel: levelOf(request, undefined) }),
  'GET /config/*': (request, subject) => ({ compatibilityLevel: levelOf(request, subject) }),
  'PUT /config': request => setLevel(request, undefined),
  'PUT /config/*': setLevel,
  'DELETE /config/*': (request, subject) => {
    const compatibilityLevel = levelOf(request, subject)
    request.store.levels.delete(subject)
    return { compatibilityLevel }
  },
}

/** Marks a response body that is sent as it is, without being encoded as JSON. */
class Raw {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** @throws TrialError('config') when the package for a schema is missing */
export function registryResponse(store: SchemaStore, method: string, url: URL, body: string): OutsideAnswer {
  const headers = { 'content-type': 'application/vnd.schemaregistry.v1+json' }
  const { searchParams: query } = url
  try {
    const [handler, first = '', second = ''] = routeOf(method, url.pathname)
    const result = handler(
      { store, body, query, flag: name => query.get(name)?.toLowerCase() === 'true' },
      first,
      second,
    )
    return { headers, body: result instanceof Raw ? result.text : JSON.stringify(result) }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    const { code, message } = error
    return { status: Number(String(code).slice(0, 3)), headers, body: JSON.stringify({ error_code: code, message }) }
  }
}

function routeOf(method: string, whole: string): readonly [Handler, ...string[]] {
  const path = whole.replace(PREFIX, '').replace(/(?<=.)\/$/, '')
  // Confluent's client does not escape the slashes in the subject of an import, such as `taxi/place.proto`.
  const routes = ['([^/]+)', '(.+?)'].flatMap(part =>
    Object.entries(ROUTES)
      .toSorted(([a], [b]) => b.length - a.length)
      .flatMap(([route, handler]) => {
        const [verb, pattern] = route.split(' ') as [string, string]
        const match = new RegExp(`^${pattern.replace('*', part).replace(/\/\*/, '/([^/]+)')}$`).exec(path)
        return match === null ? [] : [{ verb, handler, parts: match.slice(1) }]
      }),
  )
  const route = routes.find(({ verb }) => verb === method)
  if (route !== undefined) return [route.handler, ...route.parts.map(part => unescape(part))]
  throw routes.length > 0
    ? new RegistryError(405, 'HTTP 405 Method Not Allowed')
    : new RegistryError(404, 'HTTP 404 Not Found')
}

function parsed({ body }: Request): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(body) }
  } catch {
    throw new RegistryError(400, 'The body of the request is not JSON')
  }
}

function schemaIn(request: Request): GivenSchema {
  const { schema, schemaType, references } = parsed(request)
  const given = { schema, schemaType: schemaType ?? 'AVRO', references: references ?? [] } as GivenSchema
  if (typeof schema !== 'string' || !TYPES.includes(given.schemaType) || !Array.isArray(given.references))
    throw new RegistryError(42_201, 'Invalid schema')
  return { ...given, normalize: request.flag('normalize') }
}

function schemaBody({ schemaType, references, codec }: StoredSchema, { query }: Request) {
  return {
    ...(schemaType === 'AVRO' ? {} : { schemaType }),
    ...(references.length === 0 ? {} : { references }),
    schema: codec.text(query.get('format') === 'serialized'),
  }
}

const versionBody = ({ subject, version, stored }: Version, request: Request) => ({
  subject,
  version,
  id: stored.id,
  ...schemaBody(stored, request),
})

function withId({ store }: Request, id: string): StoredSchema {
  const stored = store.byId(Number(id))
  if (stored === undefined) throw new RegistryError(40_403, `Schema ${id} not found`)
  return stored
}

function usesOf(request: Request, id: string): readonly Version[] {
  const wanted = withId(request, id)
  return request.store.versions(request.flag('deleted')).filter(({ stored }) => stored === wanted)
}

const subjectsOf = (versions: readonly Version[]): string[] => [...new Set(versions.map(one => one.subject))].sort()

/**
 * Deletes versions. A permanent deletion must follow a soft deletion.
 * @param again the error code for a repeated soft deletion
 * @param tooEarly the error code for a permanent deletion without a soft one
 */
function remove({ store, flag }: Request, versions: readonly Version[], again: number, tooEarly: number): number[] {
  const live = versions.filter(({ isDeleted }) => !isDeleted)
  const { subject } = versions[0]!
  if (flag('permanent') && live.length > 0)
    throw new RegistryError(tooEarly, `Subject '${subject}' was not deleted first before being permanently deleted`)
  if (!flag('permanent') && live.length === 0) throw new RegistryError(again, `Subject '${subject}' was soft deleted.`)
  const removed = flag('permanent') ? versions : live
  store.delete(removed, flag('permanent'))
  return removed.map(({ version }) => version)
}

/** Any schema is compatible with the latest version of a subject that has none. */
function versionToCompare({ store }: Request, subject: string, version: string): Version | undefined {
  try {
    return store.version(subject, version)
  } catch (error) {
    if (!(error instanceof RegistryError) || error.code !== 40_401) throw error
    if (Number(version) > 0) throw new RegistryError(40_402, `Version ${version} not found.`)
    return undefined
  }
}

function compatibility(request: Request, subject: string, only: Version | undefined) {
  const messages = request.store.conflicts(subject, schemaIn(request), only)
  return { is_compatible: messages.length === 0, ...(request.flag('verbose') ? { messages } : {}) }
}

function levelOf({ store: { levels }, flag }: Request, subject: string | undefined): string {
  const level = levels.get(subject) ?? (flag('defaultToGlobal') ? levels.get(undefined) : undefined)
  if (level === undefined)
    throw new RegistryError(40_408, `Subject '${subject}' does not have subject-level compatibility configured`)
  return level
}

function setLevel(request: Request, subject: string | undefined) {
  const level = String(parsed(request)['compatibility']).toUpperCase()
  if (!LEVELS.test(level)) throw new RegistryError(42_203, 'Invalid compatibility level')
  request.store.levels.set(subject, level)
  return { compatibility: level }
}
