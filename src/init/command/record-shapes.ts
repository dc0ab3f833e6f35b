/**
 * Guesses the records that a program expects in a topic, from the schemas, types and JSON keys in its source code.
 * `trial init` tries these guesses in turn on a service that runs as a real process, whose code it cannot instrument.
 */
import { isSqlFile } from '../../base/files/file-names.ts'
import { FIRST_ID } from '../../service/side-effects.ts'
import type { Code } from '../draft.ts'
import { definitionsOf } from '../project/find-migrations.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, dottedName, type Expression, partsOf, type TypeUse } from '../parsers/code/syntax.ts'
import { type Column, columnsIn } from '../parsers/sql.ts'
import { guess, isIdentity, ofType } from '../records/demands.ts'
import { FeedCode } from '../records/feed-code.ts'
import { type Hints, hintsOf } from '../records/hints.ts'
import { declaredEncodings } from '../records/schemas.ts'
import {
  type Change,
  changed,
  constant,
  type Field,
  ID,
  isBelow,
  nameOf,
  OBJECT,
  type Path,
  pathOf,
  type Shape,
  text,
} from '../records/shape.ts'
import { type Corrected, corrected } from './corrected-records.ts'
import { type DataField, type DataType, dataTypesOf } from './data-types.ts'
import { fieldUsesIn } from './field-uses.ts'
import type { FoundCommand } from './found-command.ts'
import { LISTS, plainTypeOf, refusesTextKeys, WRAPPERS } from './language-types.ts'
import { decodedTypes, headerParameters, readHeaders } from './record-types.ts'
import type { Property } from './settings.ts'
import { isSameName, wordsIn } from '../../base/text/identifier-words.ts'

export interface RecordGuess extends Corrected {
  /** Tells the user where the guess comes from, for example `the type Order`. */
  readonly from: string
  readonly fields: Code
}

const MAX_DEPTH = 5
const MAX_TYPES = 3
const COLUMN_TYPE = /^(?:uuid|\w*int|numeric|decimal|real|double|float|bool|timestamp|date)/
const DISCRIMINATOR = /(?:^| )(?:type|status|action|kind|event|op|operation|state|event name|command)$/
const REGISTRY =
  /Kafka(?:Avro|Protobuf|JsonSchema)Deserializer|AvroSerde|SchemaRegistry(?:Client|$)|srclient|schemaregistry$/
const BINARY = /(?:proto|avro)\.Unmarshal$|\.parseFrom$|\.ParseFromString$|schemaless_reader|DatumReader/

export class RecordShapes {
  private readonly found: FoundCommand
  private readonly code: ProgramCode
  private readonly properties: readonly Property[]
  /** The names and strings in the code, and the properties as `key=value`. */
  private readonly words: readonly string[]
  private readonly types: readonly DataType[]
  private readonly hints: Hints
  private readonly columns: readonly Column[]

  constructor(found: FoundCommand, properties: readonly Property[]) {
    const { project, files } = found
    this.found = found
    this.code = new ProgramCode(project, files)
    this.properties = properties
    this.words = [...this.code.words, ...properties.map(({ key, value }) => `${key}=${value}`)]
    const isSnake = this.code.mentions('SNAKE_CASE') || properties.some(({ value }) => value.endsWith('SNAKE_CASE'))
    this.types = dataTypesOf(this.code, isSnake)
    this.hints = hintsOf(project)
    this.columns = [
      ...project.files.filter(isSqlFile).map(file => project.text(file) ?? ''),
      ...files.flatMap(file => definitionsOf(project, file)),
    ].flatMap(columnsIn)
  }

  /** @returns distinct guesses, the most likely first */
  guessesFor(topic: string): readonly RecordGuess[] {
    const hasRegistry = this.has(REGISTRY)
    const encodings =
      hasRegistry || this.code.calls.some(call => BINARY.test(dottedName(call)))
        ? declaredEncodings(this.found.project, topic, hasRegistry)
        : []
    const types = this.rootTypes(topic)
    const read = this.readKeys()
    // Where a type has an untyped part, the keys that the code reads may fill that part.
    const ofTypes = types.slice(0, MAX_TYPES).map(type => ({
      from: `the type ${type.name.split('@')[0]}`,
      changes: [...this.fieldsOf(type, 'value', types), ...this.headersOf(type)],
    }))
    const ofKeys = {
      from: read.length > 0 ? 'the keys that it reads' : 'no hint in its source',
      changes: [...read, ...this.headersOf(undefined)],
    }
    const firsts = [
      ...encodings.map(({ schema, fixed }) => ({ from: 'its schema', changes: [...fixed!], schema })),
      ...(ofTypes.length > 0 && read.length === 0 ? ofTypes : [...ofTypes.slice(0, 1), ofKeys, ...ofTypes.slice(1)]),
    ].map(one => ({ schema: undefined, ...one, shape: this.completed(one.changes) }))
    const variants = firsts.slice(0, 2).flatMap(one => this.variantsOf(one.shape).map(shape => ({ ...one, shape })))
    const guesses = [...firsts.slice(0, 2), ...variants, ...firsts.slice(2)].map(({ from, shape, schema }) => ({
      from,
      shape,
      fields: { ...(schema !== undefined && { schema }), ...new FeedCode(shape).fields([]) },
    }))
    return [...new Map(guesses.toReversed().map(one => [JSON.stringify(one.fields), one])).values()].sort(
      (a, b) => guesses.indexOf(a) - guesses.indexOf(b),
    )
  }

  /** @param output what the program printed when it got the records of `before` */
  correct(before: RecordGuess, output: string): RecordGuess | undefined {
    const next = 'schema' in before.fields ? undefined : corrected(before, output, this.hints)
    return next && { ...next, from: 'the errors of its validator', fields: new FeedCode(next.shape).fields([]) }
  }

  private has(pattern: RegExp): boolean {
    return this.words.some(word => pattern.test(word))
  }

  private typeNamed(name: string | undefined): DataType | undefined {
    const named = this.types.filter(type => type.name === name)
    return named.find(({ fields }) => fields?.length) ?? named[0]
  }

  private rootTypes(topic: string): readonly DataType[] {
    const { decoded, surest } = decodedTypes(this.code, this.properties, topic)
    const likeness = ({ name }: DataType): number =>
      (surest.includes(name) ? 100 : 0) +
      (decoded.includes(name) ? 50 : 0) +
      wordsIn(name).reduce(
        (sum, word) => sum + (wordsIn(topic).some(one => one.startsWith(word)) ? 3 : word === 'event' ? 1 : -1),
        0,
      )
    const isCandidate = ({ name }: DataType): boolean =>
      !/Config|Settings|Exception|Error$|Response$/.test(name) &&
      (decoded.includes(name) || /(?:Event|Message|Payload)$/.test(name))
    return this.types
      .filter(type => isCandidate(type) && this.allFields(type).length > 0)
      .sort((a, b) => likeness(b) - likeness(a) || decoded.indexOf(a.name) - decoded.indexOf(b.name))
  }

  private allFields(type: DataType, depth = 0): readonly DataField[] {
    const bases = depth > MAX_DEPTH ? [] : (type.bases ?? []).flatMap(name => this.typeNamed(name) ?? [])
    return [...bases.flatMap(base => this.allFields(base, depth + 1)), ...(type.fields ?? [])]
  }

  /** @param others types that may be the content of an envelope */
  private fieldsOf(
    type: DataType,
    path: Path,
    others: readonly DataType[],
    above: readonly DataType[] = [],
  ): readonly Change[] {
    if (above.includes(type) || above.length > MAX_DEPTH) return []
    const inner = (one: DataType, at: Path) => this.fieldsOf(one, at, others, [...above, type])
    const valueOf = (use: TypeUse, at: Path, field: DataField, steps = 0): readonly Change[] => {
      const {
        name,
        arguments: [first],
      } = use
      const word = use.literal ?? (isIdentity(at) ? undefined : field.value)
      if (steps > MAX_DEPTH) return []
      if (first !== undefined && WRAPPERS.includes(name)) return valueOf(first, at, field, steps + 1)
      if (first !== undefined && LISTS.includes(name))
        return first.name === 'byte' ? [] : [[at, { is: 'list' }], ...valueOf(first, pathOf(at, 0), field, steps + 1)]
      if (word !== undefined) return [[at, constant(word)]]
      if (field.pattern !== undefined) return [[at, constant(dateAs(field.pattern))]]
      // Jackson rejects a time zone in a `LocalDateTime`.
      if (name === 'LocalDateTime') return [[at, constant('2026-01-01T00:00:00')]]
      const own = this.typeNamed(name)
      const { constants = [], alias } = own ?? {}
      if (constants.length > 0) {
        const compared = this.comparedWith(nameOf(at)).find(one => constants.includes(one))
        return [[at, constant(compared ?? constants.find(one => !/unknown|unspec/i.test(one)) ?? '')]]
      }
      if (alias !== undefined) return valueOf(alias, at, field, steps + 1)
      if (own?.fields !== undefined) return inner(own, at)
      const plain = plainTypeOf(name)
      if (/^(?:RawMessage|any|Any|Object|object|[A-Z])$/.test(plain)) {
        const content = /data|payload|body/i.test(nameOf(at)) ? others.filter(one => one !== type).toReversed() : []
        const read = this.readKeys().filter(([one]) => isBelow(one, at))
        return [[at, OBJECT], ...read, ...content.flatMap(one => inner(one, at))]
      }
      const value = plain === 'string' ? this.stringAt(at) : ofType(plain, nameOf(at))
      return value === undefined ? [] : [[at, value]]
    }
    return [
      [path, OBJECT],
      ...this.allFields(type).flatMap(field => valueOf(field.type, pathOf(path, field.name), field)),
    ]
  }

  private columnType(name: string): string | undefined {
    return this.columns
      .filter(column => isSameName(column.name, name))
      .map(({ type }) => (type.endsWith('serial') ? 'int' : COLUMN_TYPE.exec(type)?.[0]))
      .find(Boolean)
  }

  private stringAt(path: Path): Field {
    const name = nameOf(path)
    const [compared] = this.kindsIn(name)
    if (compared !== undefined) return constant(compared)
    const column = this.columnType(name) ?? ''
    return ofType(this.isParsedAsUuid(name) ? 'uuid' : /uuid|timestamp/.test(column) ? column : 'string', name)!
  }

  /** Returns the values that the code tells apart in a field such as `type` or `status`. */
  private kindsIn(name: string): readonly string[] {
    return DISCRIMINATOR.test(wordsIn(name).join(' ')) ? this.comparedWith(name) : []
  }

  private isParsedAsUuid(name: string): boolean {
    return this.code
      .callsOf('UUID', 'fromString', 'Parse', 'MustParse')
      .some(call => dottedName(call).toLowerCase().includes('uuid') && this.reads(call.items[0], name))
  }

  /** Replaces a string that is too long for the column of the same name by the bare id, or by one letter. */
  private fitted([path, field]: Change): Change {
    if (field.is !== 'text') return [path, field]
    const column = this.columns.find(({ name, type }) => type.includes('char') && isSameName(name, nameOf(path)))
    const width = column?.width ?? Infinity
    const fits = ({ template }: { template: string }): boolean =>
      template.replaceAll(ID, String(FIRST_ID)).length <= width
    return [path, fits(field) ? field : fits({ template: ID }) ? text(ID) : constant('A')]
  }

  /**
   * Returns whether an expression reads the named field, as `a.type`, `a.getType()`, `a["type"]`,
   * `a.get("type").asText()` and `eventType` read `type`.
   */
  private reads(expression: Expression | undefined, name: string): boolean {
    if (expression === undefined) return false
    const { is, text: own, of, items } = expression
    if (is === 'name' || is === 'member') return ` ${wordsIn(own).join(' ')}`.endsWith(` ${wordsIn(name).join(' ')}`)
    if (is !== 'call' && is !== 'index' && is !== 'cast') return false
    if (items[0]?.is === 'string') return isSameName(items[0].text, name)
    return this.reads(of, name) || this.reads(items[0] ?? of?.of, name)
  }

  /** Returns the strings with which the code compares a field, including the cases of a switch. */
  private comparedWith(name: string): readonly string[] {
    const constants = this.types.flatMap(type => type.constants ?? [])
    const compared = this.code.expressions.flatMap(one => {
      const isOperator = one.is === 'operation' && ['==', '===', '!=', '!==', 'in', 'is'].includes(one.text)
      const sides = isOperator
        ? one.items
        : calleeOf(one).startsWith('equals')
          ? [one.of?.of, ...one.items].slice(-2)
          : []
      const at = sides.findIndex(side => this.reads(side, name))
      const other = at < 0 ? undefined : sides[1 - at]
      return other === undefined ? [] : other.is === 'list' ? other.items : [other]
    })
    const words = compared.flatMap(
      one => constants.find(word => dottedName(one).split('.').includes(word)) ?? this.code.constantOf(one) ?? [],
    )
    return [...new Set(words)].filter(word => !/^(?:-?\d+|true|false|)$/i.test(word))
  }

  private keys: readonly Change[] | undefined = undefined

  private readKeys(): readonly Change[] {
    if (this.keys !== undefined) return this.keys
    const uses = [...fieldUsesIn(this.code, this.found.language)]
    const leaves = uses.filter(([path]) => !uses.some(([other]) => isBelow(other, path)))
    return (this.keys = leaves.map(([path, used]): Change => {
      const type = used ?? this.columnType(nameOf(path))
      const guessed = (type === undefined ? undefined : ofType(type, nameOf(path))) ?? guess(path, this.hints)
      return [path, type === undefined && guessed.is === 'text' ? this.stringAt(path) : guessed]
    }))
  }

  /** Returns the headers to send. Spring's deserializers read a record's class, or its alias, from `__TypeId__`. */
  private headersOf(type: DataType | undefined): readonly Change[] {
    if (
      type?.qualified !== undefined &&
      this.has(/Json(?:Deserializer|Serde)|JsonMessageConverter/) &&
      this.has(/springframework/)
    ) {
      const short = new RegExp(String.raw`([\w.-]+):\s*${type.qualified.replace(/\W/g, '.')}\b`).exec(
        this.words.join('\n'),
      )?.[1]
      return [[pathOf('headers', '__TypeId__'), constant(short ?? type.qualified)], ...this.headersOf(undefined)]
    }
    return readHeaders(this.code)
      .filter(name => !/retr|attempt|trace|auth|content/i.test(name))
      .map(name => [pathOf('headers', name), this.headerValue(name)])
  }

  /** The code knows a header by the parameter that receives it, so its type and its uses show the format. */
  private headerValue(header: string): Field {
    const parameters = headerParameters(this.code).flatMap(([name, parameter]) => (name === header ? parameter : []))
    if (parameters.some(({ name, type }) => type?.name === 'UUID' || this.isParsedAsUuid(name)))
      return ofType('uuid', header)!
    const [compared] = parameters.flatMap(({ name }) => this.kindsIn(name))
    return compared === undefined ? this.stringAt(header) : constant(compared)
  }

  /** Returns the names and strings that a property, an argument or an assignment gives for `key.deserializer`. */
  private keyDeserializers(): readonly string[] {
    const key = /key.?deserializer/i
    const beside = this.code.expressions.flatMap(({ text: name, parent }) => {
      const pair = !key.test(name) ? undefined : parent?.is === 'index' ? parent.parent : parent
      // The value is the item after the key, since `Map.of` takes many pairs.
      return pair?.items[pair.items.findIndex(item => item.text === name) + 1 || 1] ?? []
    })
    const parts = [...beside, ...this.code.valuesNamed(key)].flatMap(partsOf)
    return [
      ...this.properties.flatMap(one => (key.test(one.key) ? one.value : [])),
      ...parts.flatMap(one => [one.text, ...one.types.map(({ name }) => name)]),
    ]
  }

  /** Builds the shape, with a key that the program can read, and with the record's id in at least one field. */
  private completed(changes: readonly Change[]): Shape {
    const isBinaryKey = this.keyDeserializers().some(refusesTextKeys)
    // `x.key` is the key of a Kafka record only if the code also reads `x.value`.
    const ownersOf = (member: string) =>
      this.code.expressions.flatMap(one => (one.text.toLowerCase() === member && one.of?.text) || [])
    const records = ownersOf('value')
    const readsKey =
      this.code.mentions('RECEIVED_KEY', 'RECEIVED_MESSAGE_KEY') ||
      ownersOf('key').some(owner => records.includes(owner))
    const key: readonly Change[] = isBinaryKey ? [['key', constant(null)]] : readsKey ? [['key', text(ID)]] : []
    const values = changes.filter(([path]) => isBelow(path, 'value'))
    const number = values.find(([, field]) => field.is === 'constant' && field.value === 12)
    const hasId = values.some(([, field]) => field.is === 'id' || field.is === 'text')
    return changed(new Map(), [
      ...changes.map(change => this.fitted(change)),
      ...key,
      ...(hasId ? [] : [[number?.[0] ?? pathOf('value', 'id'), { is: 'id' }] as const]),
    ])
  }

  /** Varies a shape with other formats of its identifiers, and other values of fields such as `type` or `status`. */
  private variantsOf(shape: Shape): readonly Shape[] {
    const ids = [...shape].flatMap(([path, field]) =>
      field.is === 'text' && isBelow(path, 'value') && isIdentity(path) ? [path] : [],
    )
    const withValues = (paths: readonly Path[], field: (path: Path) => Field) =>
      changed(
        shape,
        paths.map(path => [path, field(path)]),
      )
    // A header's name says little of its format, and whoever takes any text there takes a UUID too.
    const headers = [...shape].flatMap(([path, field]) => (field.is === 'text' && isBelow(path, 'headers') ? path : []))
    const kinds = [...shape.keys()].filter(path => DISCRIMINATOR.test(wordsIn(nameOf(path)).join(' ')))
    return [
      ...kinds.flatMap(path =>
        [...this.comparedWith(nameOf(path)), ...this.hints(nameOf(path)).samples]
          .slice(0, 3)
          .map(word => changed(shape, [[path, constant(word)]])),
      ),
      withValues([...ids, ...headers], path => ofType('uuid', nameOf(path))!),
      withValues(ids, () => (this.found.language === 'go' ? text(ID) : { is: 'id' })),
    ]
  }
}

/** Formats the first instant of 2026 with a Java date pattern. */
const dateAs = (pattern: string): string =>
  pattern.replace(
    /'([^']*)'|([a-zA-Z])\2*/g,
    (part, quoted: string | undefined) =>
      quoted ??
      (/[yu]/.test(part)
        ? '2026'
        : /[Md]/.test(part)
          ? '01'
          : /X/.test(part)
            ? 'Z'
            : /Z/.test(part)
              ? '+0000'
              : '0'.repeat(part.length)),
  )
