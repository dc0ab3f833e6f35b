/**
 * Finds the Avro and protobuf schemas of a project, and derives a record shape from each. `trial init` tries them on a
 * topic whose consumer does not accept plain JSON, and registers them for subjects that the service looks up.
 */
import { join, posix } from 'node:path'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { unlessRefused } from '../parsers/refused.ts'
import type protobuf from 'protobufjs'
import { librariesOf } from '../../service/hosting/registry/codec.ts'
import { importsOf } from '../../service/hosting/registry/protobuf.ts'
import { parseSchemaJson } from '../../service/hosting/registry/schema-text.ts'
import { quoted } from '../config-text.ts'
import type { Learner } from '../draft.ts'
import { wordsOf as outputOf } from '../progress.ts'
import type { Project } from '../project/project.ts'
import type { Foreign } from './complaints.ts'
import { ofType } from './demands.ts'
import {
  type Change,
  changed,
  constant,
  type Field,
  isLeaf,
  nameOf,
  OBJECT,
  type Path,
  pathOf,
  type Shape,
} from './shape.ts'

export interface Encoding {
  /** The code of a feed's `schema`. */
  readonly schema: string
  /** The shape that the schema prescribes, or undefined if it allows any fields. */
  readonly fixed: Shape | undefined
}

interface Declared {
  readonly file: string
  readonly name: string
  readonly options: readonly string[]
  fields(): readonly Change[]
}

const MAX_DEPTH = 6
const ANY_OBJECT = "{ json: { type: 'object' } }"
const DECODER = /^(?:avsc|avro-js|protobufjs|google-protobuf|@bufbuild\/protobuf|@protobuf-ts\/runtime)\b/

/**
 * Returns the encodings that a topic may have, the most likely first.
 * @param files the modules of the service
 */
export function encodingsOf(project: Project, files: readonly string[], topic: string): readonly Encoding[] {
  const code = new ProgramCode(project, files)
  const hasRegistry = code.imports(/schema-?registry/) || code.words.some(word => /^\w*SchemaRegistry/.test(word))
  if (!hasRegistry && !code.imports(DECODER)) return []
  const own = declaredEncodings(project, topic, hasRegistry)
  // A client of a registry decodes whatever is registered, so the producer's schema need not be in the project.
  return hasRegistry ? [...own.slice(0, 1), { schema: ANY_OBJECT, fixed: undefined }] : own
}

/** Returns encodings for the two schemas of the project whose names are closest to the topic's name. */
export const declaredEncodings = (project: Project, topic: string, hasRegistry: boolean): readonly Encoding[] =>
  declaredLike(project, topic)
    .slice(0, 2)
    .map(one => ({ schema: codeOf(one, hasRegistry), fixed: changed(new Map(), one.fields()) }))

/** Registers the subjects that the service looks up, and that another service would have registered. */
export function subjectsLearner(project: Project): Learner {
  const subjects = new Map<string, string>()
  return {
    propose(draft, observed) {
      const subject = /Subject '([\w.-]+)' not found/.exec(outputOf(observed))?.[1]
      if (subject === undefined || subjects.has(subject)) return undefined
      const [like] = declaredLike(project, subject)
      subjects.set(subject, like !== undefined && likeness(like, subject) > 0 ? codeOf(like, true) : ANY_OBJECT)
      const registry = `{ subjects: { ${[...subjects].map(([name, code]) => `${quoted(name)}: ${code}`).join(', ')} } }`
      return { draft: { ...draft, fields: { ...draft.fields, registry } }, because: `with subject ${subject}` }
    },
  }
}

const likeness = ({ name }: Declared, wanted: string): number =>
  wordsOf(name).reduce((sum, word) => sum + (wordsOf(wanted).includes(word) ? 3 : word === 'key' ? -9 : -1), 0)

const declaredLike = (project: Project, name: string): readonly Declared[] =>
  [...avroIn(project), ...protobufIn(project)].sort((a, b) => likeness(b, name) - likeness(a, name))

function codeOf({ file, options }: Declared, hasRegistry: boolean): string {
  const more = [...options, ...(hasRegistry ? [] : ['registry: false'])]
  const path = quoted(`{root}${file}`)
  return more.length === 0 ? path : `{ file: ${path}, ${more.join(', ')} }`
}

const wordsOf = (name: string): readonly string[] =>
  (name.match(/[A-Z]?[a-z]+|[A-Z]+/g) ?? []).map(word => word.toLowerCase().replace(/s$/, ''))

function scalar(type: string, path: Path): Field {
  const field = ofType(type, nameOf(path))
  return field !== undefined && isLeaf(field) ? field : constant('x')
}

/** Returns undefined for a broken file, which may belong to another service. */
function schemaIn(project: Project, file: string): Foreign {
  try {
    return parseSchemaJson(project.text(file) ?? '')
  } catch {
    return undefined
  }
}

function avroIn(project: Project): readonly Declared[] {
  const files = project.files.filter(file => /\.avsc$|(?:avro|schema).*\.json$/i.test(file))
  const records = files.flatMap(file => {
    const schema = schemaIn(project, file)
    return schema?.type === 'record' ? { file, schema } : []
  })
  return records.map(({ file, schema }) => {
    const named = new Map<string, Foreign>()
    const fieldsOf = (type: Foreign, path: Path, depth: number): readonly Change[] => {
      const inner = (one: Foreign, at = path): readonly Change[] => fieldsOf(one, at, depth + 1)
      const isDeep = path.split('\t').length > MAX_DEPTH || depth > 4 * MAX_DEPTH
      if (Array.isArray(type))
        return isDeep && type.includes('null')
          ? [[path, constant(null)]]
          : inner(type.find(one => one !== 'null') ?? 'null')
      if (typeof type === 'string') {
        const known = named.get(type.split('.').at(-1)!)
        return known && !isDeep ? inner(known) : [[path, type === 'null' ? constant(null) : scalar(type, path)]]
      }
      // A broken schema is skipped here, because running the service reports what is wrong with it.
      if (typeof type !== 'object' || type === null) return []
      if (typeof type.name === 'string') named.set(type.name.split('.').at(-1), type)
      if (type.type === 'record')
        return [
          [path, OBJECT],
          ...[type.fields ?? []].flat().flatMap(one => inner(one?.type, pathOf(path, String(one?.name)))),
        ]
      if (type.type === 'array') return isDeep ? [[path, { is: 'list' }]] : inner(type.items, pathOf(path, 0))
      if (type.type === 'map') return [[path, OBJECT]]
      if (type.type === 'enum') return [[path, constant(type.symbols?.[0] ?? '')]]
      return inner(type.logicalType === 'uuid' ? 'uuid' : type.type)
    }
    return { file, name: String(schema.name), options: [], fields: () => fieldsOf(schema, 'value', 0) }
  })
}

function protobufIn(project: Project): readonly Declared[] {
  const files = project.files.filter(file => file.endsWith('.proto'))
  if (files.length === 0) return []
  const manifests = project.files.filter(file => posix.basename(file) === 'package.json')
  const folders = ['.', ...manifests.map(posix.dirname)].map(one => join(project.folder ?? process.cwd(), one))
  const library = unlessRefused(() => librariesOf(folders)<typeof protobuf>('protobufjs'))
  // Without protobufjs the schemas get no fields. The next run then asks the user to install the package.
  if (library === undefined)
    return files.map(file => ({ file, name: posix.parse(file).name, options: [], fields: () => [] }))
  const declaredIn = ({ nestedArray }: protobuf.NamespaceBase): readonly protobuf.ReflectionObject[] =>
    nestedArray.flatMap(one => [one, ...(one instanceof library.Namespace ? declaredIn(one) : [])])
  const parsed = files.map(file => ({ file, declared: declaredIn(parseProto(library, project.text(file) ?? '')) }))
  const all = parsed.flatMap(({ declared }) => declared)
  const fieldsOf = (message: protobuf.Type, path: Path): readonly Change[] =>
    message.fieldsArray.flatMap((field): readonly Change[] => {
      const { name, type, repeated, map, partOf } = field
      if (map || (partOf && partOf.oneof[0] !== name)) return []
      const at = repeated ? pathOf(path, name, 0) : pathOf(path, name)
      if (Object.hasOwn(library.types.basic, type)) return [[at, scalar(/\d/.test(type) ? 'int' : type, at)]]
      const inner =
        message.lookup(type, [library.Type, library.Enum]) ??
        all.find(one => one.fullName.endsWith(`.${type.replace(/^\./, '')}`))
      if (at.split('\t').length > MAX_DEPTH) return []
      if (inner instanceof library.Type) return [[at, OBJECT], ...fieldsOf(inner, at)]
      // The first constant of an enum mostly means "unspecified".
      const [zero, first = zero] = inner instanceof library.Enum ? Object.keys(inner.values) : []
      return first === undefined ? [] : [[at, constant(first)]]
    })
  return parsed.flatMap(({ file, declared }) =>
    declared
      .filter(one => one instanceof library.Type)
      .filter(({ parent }) => !(parent instanceof library.Type))
      .map((message, at) => ({
        file,
        name: message.name,
        options: at === 0 ? [] : [`message: ${quoted(message.name)}`],
        fields: () => fieldsOf(message, 'value'),
      })),
  )
}

/** For a broken file, which may belong to another service, this returns the messages before the error. */
function parseProto(library: typeof protobuf, text: string): protobuf.Root {
  const root = new library.Root()
  const parse = (rewritten: string, options: protobuf.IParseOptions) => library.parse(rewritten, root, options)
  try {
    // The registry's reader first rewrites the options that protobufjs cannot parse.
    importsOf(text, <T>() => ({ parse }) as T)
  } catch {
    return root
  }
  return root
}
