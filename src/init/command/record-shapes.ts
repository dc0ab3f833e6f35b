/** Makes the records that a program may expect in a topic, from its types and from the keys that it reads. */
import { FIRST_ID } from '../../service/traces.ts'
import type { Code } from '../draft.ts'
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
import type { Property } from './settings.ts'
import { callsOf, codeIn, constantOf, partsOf, wordsIn } from './source-text.ts'

export interface RecordGuess extends Corrected {
  /** For people: `the class Order`. */
  readonly from: string
  readonly fields: Code
}

const MAX_DEPTH = 5
const MAX_TYPES = 3
const LIST =
  /^(?:\[\](.*)|(?:List|Set|Collection|ArrayList|Array|list|set|Sequence|tuple|Tuple)[<[](.*)[>\]]|(.*)\[\])$/s
const WRAPPER = /^(?:Optional|Annotated|Required|NotRequired|Mapped|Union)[<[](.*)[>\]]$/s
/** Names of types in these languages, in the words of `ofType`. */
const PLAIN_TYPES: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:u?int\d*|Integer|[lL]ong|[sS]hort|Big\w+|[fF]loat\d*|[dD]ouble|Number|Decimal|Duration|(?:Positive|NonNegative|Strict|con)(?:Int|int|Float|float|decimal).*)$/,
    'number',
  ],
  [/^(?:LocalDate|date)$/, 'day'],
  [/^(?:Time|Instant|\w*Date[tT]ime|datetime|Date|Timestamp)$/, 'date'],
  [/^(?:str|String|NullString|constr.*|StrictStr)$/, 'string'],
  [/^(?:(?:Hash)?Map|[dD]ict|map|JsonNode|Record)\b/, 'object'],
]
/** Where a program names the type into which it decodes a record; those that say most come first. */
const DECODERS: readonly RegExp[] = [
  /\b(?:readValue|fromJson|convertValue|treeToValue|parseObject)\(.*?\b(\w+)(?:\.class|::class)/g,
  /\b(?:ConsumerRecords?|KafkaConsumer|ConsumerFactory|KStream|ReceiverRecord)<\w+,\s*(\w+)/g,
  /\b(?:Consumer|Function|readValue|decodeFromString)<(?:(?:Message|Flux|List)<)?(\w+)/g,
  /(?:Deserializer(?:<\w*>)?|Serde(?:<\w*>)?|Serde\.of)\(\s*(\w+)\.class/g,
  /\b(\w+)(?:\(\*\*|\.(?:model_validate|parse_obj|parse_raw|from_dict|from_json))/g,
  /\bvalue_type\s*=\s*(\w+)/g,
  /(?::\s*(\w+)\s*=\s*JSON\.parse|JSON\.parse\(.*\bas (\w+))/g,
]
const HANDLER =
  /@(?:KafkaListener|KafkaHandler|Incoming|Topic|StreamListener|\w+\.subscriber)\b\s*(\((?:[^()]|\([^()]*\))*\))?(?:\s*@\w+(?:\((?:[^()]|\([^()]*\))*\))?)*[^(){};]*\(/g
const DISCRIMINATOR = /(?:^| )(?:type|status|action|kind|event|op|operation|state|event name|command)$/
const REGISTRY =
  /KafkaAvroDeserializer|Kafka(?:Protobuf|JsonSchema)Deserializer|AvroSerde|SchemaRegistryClient|SchemaRegistry\(|srclient|schemaregistry"/
const BINARY = /proto\.Unmarshal\(|\.parseFrom\(|\.ParseFromString\(|schemaless_reader|DatumReader|avro\.Unmarshal\(/

export class RecordShapes {
  private readonly found: FoundCommand
  private readonly code: string
  /** With the values of its properties. */
  private readonly all: string
  private readonly types: readonly DataType[]
  private readonly hints: Hints
  private readonly sql: string

  constructor(found: FoundCommand, properties: readonly Property[]) {
    const { project, files } = found
    this.found = found
    this.code = codeIn(project, files)
    this.all = [this.code, ...properties.map(({ key, value }) => `${key}=${value}`)].join('\n')
    this.types = dataTypesOf(found, /(?:naming-strategy=|NamingStrateg\w+\.)SNAKE_CASE/.test(this.all))
    this.hints = hintsOf(project)
    this.sql = [...project.files.filter(file => file.endsWith('.sql')), ...files]
      .flatMap(file => project.text(file)?.match(/create table[^;]*/gi) ?? [])
      .join('\n')
  }

  /** @returns the most likely first, each once */
  guessesFor(topic: string): readonly RecordGuess[] {
    const hasRegistry = REGISTRY.test(this.all)
    const encodings =
      hasRegistry || BINARY.test(this.code) ? declaredEncodings(this.found.project, topic, hasRegistry) : []
    const types = this.rootTypes(topic)
    const read = this.readKeys()
    // Where a type leaves a part open, the keys that are read may fill it.
    const ofTypes = types.slice(0, MAX_TYPES).map(type => ({
      from: `the type ${type.name}`,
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

  /** @param output what the program printed when it got such records */
  correct(before: RecordGuess, output: string): RecordGuess | undefined {
    const next = 'schema' in before.fields ? undefined : corrected(before, output, this.hints)
    return next && { ...next, from: 'the errors of its validator', fields: new FeedCode(next.shape).fields([]) }
  }

  private typeNamed(name: string | undefined): DataType | undefined {
    const named = this.types.filter(type => type.name === name)
    return named.find(({ fields }) => fields?.length) ?? named[0]
  }

  private rootTypes(topic: string): readonly DataType[] {
    const { code } = this
    const handlers = callsOf(code, HANDLER).map(({ match, inside, end }) => {
      const named = (match[1]?.match(/"[^"]*"|[\w.]+/g) ?? []).map(word => constantOf(word, code) ?? '').join(' ')
      const values = [...named.matchAll(/\$\{([\w.-]+)/g)].map(
        ([, key]) => this.all.split(`\n${key}=`)[1]?.split('\n')[0],
      )
      const body = code.slice(end, end + 800).split(/@KafkaListener/)[0]!
      const names = [...(inside.match(/\b[A-Z]\w+/g) ?? []), ...(body.match(/\w+(?=\.class)/g) ?? [])]
      return {
        isOfTopic: [named, ...values]
          .join(' ')
          .split(/[^\w.-]+/)
          .includes(topic),
        names,
      }
    })
    const unmarshalled = [...code.matchAll(/(?:Unmarshal\(.*?,|\.Decode\()\s*&?(\w+)\)/g)].map(
      ({ 0: call, 1: name, index }) => {
        const declared = new RegExp(String.raw`\b${name}\s+(?::?=\s*(?:&|new\()?|\*)?(?:\w+\.)?([A-Z]\w*|struct)`, 'g')
        const type = [...code.slice(0, index).matchAll(declared)].at(-1)?.[1]
        return { isOfValue: /Value|\b(?:m|msg|message)\.Payload/.test(call), name: type === 'struct' ? name! : type }
      },
    )
    const decoded = [
      /default\.type=[\w.]*[.$](\w+)/.exec(this.all)?.[1],
      ...handlers.flatMap(({ names }) => names),
      ...unmarshalled.map(({ name }) => name),
      ...DECODERS.flatMap(pattern => [...code.matchAll(pattern)].map(match => match.slice(1).find(Boolean))),
    ]
    const surest = [
      ...handlers.flatMap(one => (one.isOfTopic ? one.names : [])),
      ...unmarshalled.flatMap(one => (one.isOfValue ? [one.name] : [])),
    ]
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
    const valueOf = (written: string, at: Path, hint: string | undefined): readonly Change[] => {
      const bare =
        partsOf(written, '|')[0]
          ?.replace(/^\*|\?$/, '')
          .replace(/^(?:\w+\.)+/, '')
          .trim() ?? ''
      const [wrapped, item] = [WRAPPER.exec(bare)?.[1], LIST.exec(bare)?.slice(1).find(Boolean)]
      const word =
        /^oneof=(\S+)/.exec(hint ?? '')?.[1] ?? /^(?:Literal\[\s*)?["'](?![A-Z][a-z])([^"']+)/.exec(bare)?.[1]
      if (wrapped !== undefined) return valueOf(partsOf(wrapped)[0]!, at, hint)
      if (item !== undefined)
        return item === 'byte' ? [] : [[at, { is: 'list' }], ...valueOf(partsOf(item)[0]!, pathOf(at, 0), hint)]
      if (word !== undefined) return [[at, constant(word)]]
      if (hint?.includes('yy')) return [[at, constant(dateAs(hint))]]
      // Jackson refuses a zone here.
      if (bare === 'LocalDateTime') return [[at, constant('2026-01-01T00:00:00')]]
      const own = this.typeNamed(bare.replace(/["']|[<[].*/gs, ''))
      if (own?.constants?.length)
        return [
          [
            at,
            constant(
              this.comparedWith(nameOf(at)).find(one => own.constants!.includes(one)) ??
                own.constants.find(one => !/unknown|unspec/i.test(one)) ??
                '',
            ),
          ],
        ]
      if (own?.alias !== undefined && own.alias !== bare)
        return valueOf(own.alias.replace(/^.*\.(?=\w+$)/, '').replace(bare, 'any'), at, hint)
      if (own?.fields !== undefined) return inner(own, at)
      const plain = hint ?? PLAIN_TYPES.find(([pattern]) => pattern.test(bare))?.[1] ?? bare
      if (/^(?:RawMessage|any|Any|interface\{\}|Object|object|[A-Z])$/.test(plain)) {
        const content = /data|payload|body/i.test(nameOf(at)) ? others.filter(one => one !== type).toReversed() : []
        const read = this.readKeys().filter(([one]) => isBelow(one, at))
        return [[at, OBJECT], ...read, ...content.flatMap(one => inner(one, at))]
      }
      const field = plain === 'string' ? this.stringAt(at) : ofType(plain, nameOf(at))
      return field === undefined ? [] : [[at, field]]
    }
    return [
      [path, OBJECT],
      ...this.allFields(type).flatMap(({ name, type: written, hint }) => valueOf(written, pathOf(path, name), hint)),
    ]
  }

  private columnType(name: string): string | undefined {
    const column = String.raw`[(,]\s*"?${wordsIn(name).join('_?')}"?\s+(uuid|\w*int|\w*serial|numeric|decimal|real|double|float|bool|timestamp|date)`
    return new RegExp(column, 'i')
      .exec(this.sql)?.[1]
      ?.toLowerCase()
      .replace(/.*serial/, 'int')
  }

  private stringAt(path: Path): Field {
    const name = nameOf(path)
    const [compared] = DISCRIMINATOR.test(wordsIn(name).join(' ')) ? this.comparedWith(name) : []
    if (compared !== undefined) return constant(compared)
    const isParsed = new RegExp(
      String.raw`(?:UUID(?:\.fromString)?|uuid\.(?:Must)?Parse)\([\w.]*${wordsIn(name).join('_?')}\b`,
      'i',
    ).test(this.code)
    const column = this.columnType(name) ?? ''
    return ofType(isParsed ? 'uuid' : /uuid|timestamp/.test(column) ? column : 'string', name)!
  }

  /** A text that is too long for the column of its name becomes the bare id, or a letter. */
  private fitted([path, field]: Change): Change {
    if (field.is !== 'text') return [path, field]
    const column = String.raw`[(,]\s*"?${wordsIn(nameOf(path)).join('_?')}"?\s+(?:var)?char\w*(?: varying)?\s*\((\d+)`
    const width = Number(new RegExp(column, 'i').exec(this.sql)?.[1] ?? Infinity)
    const fits = ({ template }: { template: string }): boolean =>
      template.replaceAll(ID, String(FIRST_ID)).length <= width
    return [path, fits(field) ? field : fits({ template: ID }) ? text(ID) : constant('A')]
  }

  /** The strings with which the code compares a field, or among which it switches. */
  private comparedWith(name: string): readonly string[] {
    const field = String.raw`${wordsIn(name).join('[_-]?')}\b["'()\]]*`
    const value = String.raw`(["'][\w.:-]+["']|[\w.]+)`
    const patterns = [
      String.raw`${field}\s*(?:[=!]==?|\.equals\w*\(|(?:not )?in\s*[[({])\s*${value}`,
      String.raw`${value}\.equals\w*\([\w.]*${field}`,
      String.raw`(?:switch|match|when)\b[^\n]*${field}[^\n]*\s*(?:case\s+)?${value}`,
    ]
    const compared = patterns.flatMap(pattern => [...this.code.matchAll(new RegExp(pattern, 'gi'))])
    const constants = this.types.flatMap(type => type.constants ?? [])
    return [
      ...new Set(
        compared.flatMap(
          ([, word]) => constantOf(word, this.code) ?? constants.find(one => word!.split('.').includes(one)) ?? [],
        ),
      ),
    ].filter(word => !/^(?:\d+|true|false|)$/i.test(word))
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

  /** Spring's deserializers take the class of a record from a header, which may hold a short name for it. */
  private headersOf(type: DataType | undefined): readonly Change[] {
    if (
      type?.qualified !== undefined &&
      /Json(?:Deserializer|Serde)|JsonMessageConverter/.test(this.all) &&
      /springframework/.test(this.all)
    ) {
      const short = new RegExp(String.raw`([\w.-]+):\s*${type.qualified.replace(/\W/g, '.')}\b`).exec(this.all)?.[1]
      return [[pathOf('headers', '__TypeId__'), constant(short ?? type.qualified)], ...this.headersOf(undefined)]
    }
    const read =
      /@Header\((?:\w+\s*=\s*)?("[\w.-]+")|lastHeader\(([\w."-]+)\)|\b(?:h|hdr|header)\.Key\)?\s*==\s*([\w."-]+)|\bheaders(?:\.get\(|\[)(["'][\w.-]+["'])/g
    const names = [...this.code.matchAll(read)].flatMap(
      match => constantOf(match.slice(1).find(Boolean), this.code) ?? [],
    )
    return names
      .filter(name => !/retr|attempt|trace|auth|content/i.test(name))
      .map(name => [pathOf('headers', name), this.stringAt(name)])
  }

  /** With a key that the program can read, and with the id somewhere in it. */
  private completed(changes: readonly Change[]): Shape {
    const isBinaryKey = /key.?deserializer\w*\W+[\w.]*(?:Long|Integer|UUID|Json|Avro)Deserializer/i.test(this.all)
    const readsKey = /\b(?:msg|message|record|rec|m)\.[kK]ey\b|RECEIVED_(?:MESSAGE_)?KEY/.test(this.code)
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

  /** Other forms of its ids, and other values of the fields by which it tells records apart. */
  private variantsOf(shape: Shape): readonly Shape[] {
    const ids = [...shape].flatMap(([path, field]) =>
      field.is === 'text' && isBelow(path, 'value') && isIdentity(path) ? [path] : [],
    )
    const withIds = (field: (path: Path) => Field) =>
      changed(
        shape,
        ids.map(path => [path, field(path)]),
      )
    const kinds = [...shape.keys()].filter(path => DISCRIMINATOR.test(wordsIn(nameOf(path)).join(' ')))
    return [
      ...kinds.flatMap(path =>
        [...this.comparedWith(nameOf(path)), ...this.hints(nameOf(path)).samples]
          .slice(0, 3)
          .map(word => changed(shape, [[path, constant(word)]])),
      ),
      withIds(path => ofType('uuid', nameOf(path))!),
      withIds(() => (this.found.language === 'go' ? text(ID) : { is: 'id' })),
    ]
  }
}

/** The first moment of 2026 in a pattern of Java's. */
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
