/** The Avro and protobuf schemas of a project, as candidates for a topic whose records are no JSON. */
import { parseSchemaJson, withoutComments } from '../../service/registry/schema-text.ts'
import { quoted } from '../config-text.ts'
import type { Learner } from '../draft.ts'
import { wordsOf as outputOf } from '../progress.ts'
import type { Project } from '../project.ts'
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
  /** Undefined: the schema allows any fields. */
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
const REGISTRY_CLIENT = /['"][^'"\n]*schema-?registry[^'"\n]*['"]|SchemaRegistry/
const DECODER = /['"](?:avsc|avro-js|protobufjs|google-protobuf|@bufbuild\/protobuf|@protobuf-ts\/runtime)\b/

/** The most likely first. @param files the modules of the service */
export function encodingsOf(project: Project, files: readonly string[], topic: string): readonly Encoding[] {
  const uses = (pattern: RegExp): boolean => files.some(file => pattern.test(project.text(file) ?? ''))
  const hasRegistry = uses(REGISTRY_CLIENT)
  if (!hasRegistry && !uses(DECODER)) return []
  const own = declaredEncodings(project, topic, hasRegistry)
  // A client of a registry decodes whatever is registered, so the producer's schema need not be in the project.
  return hasRegistry ? [...own.slice(0, 1), { schema: ANY_OBJECT, fixed: undefined }] : own
}

/** By the project's schemas whose names are most like that of the topic. */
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

/** Undefined for a broken file, which may belong to another service. */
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
      if (type.name !== undefined) named.set(type.name.split('.').at(-1), type)
      if (type.type === 'record')
        return [[path, OBJECT], ...type.fields.flatMap((one: Foreign) => inner(one.type, pathOf(path, one.name)))]
      if (type.type === 'array') return isDeep ? [[path, { is: 'list' }]] : inner(type.items, pathOf(path, 0))
      if (type.type === 'map') return [[path, OBJECT]]
      if (type.type === 'enum') return [[path, constant(type.symbols[0])]]
      return inner(type.logicalType === 'uuid' ? 'uuid' : type.type)
    }
    return { file, name: String(schema.name), options: [], fields: () => fieldsOf(schema, 'value', 0) }
  })
}

/** The messages and enums of a file, each with its body but without those inside it. */
function blocksOf(source: string): readonly { kind: string; name: string; body: string; isOuter: boolean }[] {
  const blocks: { kind: string; name: string; body: string; isOuter: boolean }[] = []
  const open: { body: string }[] = []
  const plain = withoutComments(source)
  for (const [token, kind, name] of plain.matchAll(/\b(message|enum|oneof)\s+(\w+)\s*\{|[{}]|[^{};]*?;/g)) {
    if (token === '}') open.pop()
    else if (token === '{') open.push({ body: '' })
    else if (kind === undefined) (open.at(-1) ?? { body: '' }).body += token
    else {
      if (kind === 'oneof' && open.length > 0) open.at(-1)!.body += `oneof#${blocks.length} ${name} = 0;`
      blocks.push({ kind, name: name!, body: '', isOuter: open.length === 0 })
      open.push(blocks.at(-1)!)
    }
  }
  return blocks
}

function protobufIn(project: Project): readonly Declared[] {
  const files = project.files.filter(file => file.endsWith('.proto'))
  const all = files.flatMap(file => {
    const blocks = blocksOf(project.text(file) ?? '')
    return blocks.map(block => ({ ...block, file, blocks }))
  })
  const fieldsOf = ({ body, blocks, kind }: (typeof all)[number], path: Path): readonly Change[] => {
    const fields = [...body.matchAll(/(repeated\s+)?([\w.#]+)\s+(\w+)\s*=\s*\d/g)]
    return fields.slice(0, kind === 'oneof' ? 1 : undefined).flatMap(([, repeated, type, name]): readonly Change[] => {
      if (type!.startsWith('oneof#')) return fieldsOf({ ...blocks[Number(type!.slice(6))]!, file: '', blocks }, path)
      const at = repeated === undefined ? pathOf(path, name!) : pathOf(path, name!, 0)
      if (/^(?:string|bytes|bool|double|float|[su]?(?:int|fixed)\d\d)$/.test(type!))
        return [[at, scalar(/\d/.test(type!) ? 'int' : type!, at)]]
      const inner = all.find(one => one.kind !== 'oneof' && one.name === type!.split('.').at(-1))
      if (inner === undefined || at.split('\t').length > MAX_DEPTH) return []
      // The first constant of an enum mostly means "unspecified".
      const [zero, first = zero] = [...inner.body.matchAll(/(\w+)\s*=\s*\d/g)].map(([, word]) => word!)
      return inner.kind === 'enum' ? [[at, constant(first ?? 0)]] : [[at, OBJECT], ...fieldsOf(inner, at)]
    })
  }
  return all
    .filter(({ kind, isOuter }) => kind === 'message' && isOuter)
    .map(block => ({
      file: block.file,
      name: block.name,
      options:
        block.blocks.find(({ kind }) => kind === 'message')!.name === block.name
          ? []
          : [`message: ${quoted(block.name)}`],
      fields: () => fieldsOf(block, 'value'),
    }))
}
