/**
 * Converts between the text of a `.proto` file and its FileDescriptorProto, which Confluent's clients exchange with the
 * registry. The converter of protobufjs does not keep files apart, and leaves the names of types unresolved.
 */
import type protobuf from 'protobufjs'

interface FieldDescriptor {
  readonly name: string
  readonly number: number
  readonly label?: number
  readonly type?: number
  readonly typeName?: string
  readonly jsonName?: string
  readonly defaultValue?: string
  readonly options?: { readonly packed?: boolean }
  readonly oneofIndex?: number
  readonly proto3Optional?: boolean
}

interface EnumDescriptor {
  readonly name: string
  readonly value?: readonly { readonly name: string; readonly number?: number }[]
}

interface MessageDescriptor {
  readonly name: string
  readonly field?: readonly FieldDescriptor[]
  readonly nestedType?: readonly MessageDescriptor[]
  readonly enumType?: readonly EnumDescriptor[]
  readonly oneofDecl?: readonly { readonly name: string }[]
  readonly options?: { readonly mapEntry?: boolean }
}

export interface FileDescriptor {
  readonly name: string
  readonly package?: string
  readonly syntax?: string
  readonly dependency?: readonly string[]
  readonly messageType?: readonly MessageDescriptor[]
  readonly enumType?: readonly EnumDescriptor[]
}

/** The index of each field type is its number in descriptor.proto. */
const TYPES =
  '- double float int64 uint64 int32 fixed64 fixed32 bool string group message bytes uint32 enum sfixed32 sfixed64 sint32 sint64'.split(
    ' ',
  )
const OPTIONAL = 1
const REQUIRED = 2
const REPEATED = 3

export const isMessage = (one: protobuf.ReflectionObject): one is protobuf.Type => 'fieldsArray' in one
const isEnum = (one: protobuf.ReflectionObject): one is protobuf.Enum => 'valuesById' in one
export const camelCase = (name: string): string => name.replace(/_+(.?)/g, (_, next: string) => next.toUpperCase())

/** @param declared what the file declares at its top level, with types that can be resolved */
export function declarationsOf(declared: readonly protobuf.ReflectionObject[]) {
  return {
    messageType: declared.filter(isMessage).map(messageDescriptor),
    enumType: declared.filter(isEnum).map(({ name, values }) => ({
      name,
      value: Object.entries(values).map(([key, number]) => ({ name: key, number })),
    })),
  }
}

function messageDescriptor(message: protobuf.Type): MessageDescriptor {
  const { messageType, enumType } = declarationsOf(message.nestedArray)
  const isOptional = (field: protobuf.Field): boolean => field.options?.['proto3_optional'] === true
  // The synthetic oneofs that represent proto3's `optional` must come last.
  const oneofs = message.oneofsArray.toSorted((a, b) => +isOptional(a.fieldsArray[0]!) - +isOptional(b.fieldsArray[0]!))
  const entries: MessageDescriptor[] = []
  const field = message.fieldsArray.map((one): FieldDescriptor => {
    const { name, id: number, partOf, resolvedType } = one.resolve() as protobuf.Field
    const type = resolvedType
      ? { type: TYPES.indexOf(isEnum(resolvedType) ? 'enum' : 'message'), typeName: resolvedType.fullName }
      : { type: TYPES.indexOf(one.type) }
    const named = { name, number, ...fieldOptions(one) }
    if (!one.map)
      return {
        ...named,
        ...type,
        label: one.repeated ? REPEATED : one.required ? REQUIRED : OPTIONAL,
        ...(partOf ? { oneofIndex: oneofs.indexOf(partOf) } : {}),
        ...(isOptional(one) ? { proto3Optional: true } : {}),
      }
    const entry = `${camelCase(`_${name}`)}Entry`
    const keyType = TYPES.indexOf((one as unknown as protobuf.MapField).keyType)
    const key = { name: 'key', number: 1, label: OPTIONAL, type: keyType }
    const value = { name: 'value', number: 2, label: OPTIONAL, ...type }
    entries.push({ name: entry, field: [key, value], options: { mapEntry: true } })
    return { ...named, label: REPEATED, type: TYPES.indexOf('message'), typeName: `${message.fullName}.${entry}` }
  })
  const oneofDecl = oneofs.map(({ name }) => ({ name }))
  return { name: message.name, field, nestedType: [...messageType, ...entries], enumType, oneofDecl }
}

/** Returns only the options that affect how a message is decoded. */
function fieldOptions({ name, type, options = {} }: protobuf.Field): Partial<FieldDescriptor> {
  const { json_name: jsonName = camelCase(name), packed, default: value } = options
  // protobufjs rounds large integers and drops the escapes of bytes.
  const isExact = type !== 'bytes' && !(type.endsWith('64') && Math.abs(value) > Number.MAX_SAFE_INTEGER)
  const defaultValue = typeof value === 'number' ? String(value).toLowerCase().replace('infinity', 'inf') : `${value}`
  return {
    jsonName,
    ...(packed !== undefined && { options: { packed } }),
    ...(value !== undefined && isExact && { defaultValue }),
  }
}

function optionsText({ name, type = 0, jsonName, defaultValue, options }: FieldDescriptor, isProto3: boolean): string {
  const isQuoted = TYPES[type] === 'string' || TYPES[type] === 'bytes'
  const all = [
    ...(defaultValue ? [`default = ${isQuoted ? JSON.stringify(defaultValue) : defaultValue}`] : []),
    ...(options?.packed === !isProto3 ? [`packed = ${options.packed}`] : []),
    ...(jsonName && jsonName !== camelCase(name) ? [`json_name = ${JSON.stringify(jsonName)}`] : []),
  ]
  return all.length === 0 ? '' : ` [${all.join(', ')}]`
}

/** Prints a descriptor as `.proto` text, without services, comments, and options that do not affect decoding. */
export function protoText(file: FileDescriptor): string {
  const isProto3 = file.syntax === 'proto3'
  return [
    `syntax = "${isProto3 ? 'proto3' : 'proto2'}";`,
    ...(file.package ? [`package ${file.package};`] : []),
    ...(file.dependency ?? []).map(name => `import "${name}";`),
    ...(file.messageType ?? []).flatMap(message => messageLines(message, isProto3)),
    ...(file.enumType ?? []).flatMap(enumLines),
    '',
  ].join('\n')
}

const block = (head: string, lines: readonly string[]): string[] => [`${head} {`, ...lines.map(one => `  ${one}`), '}']

const enumLines = ({ name, value = [] }: EnumDescriptor): string[] =>
  block(`enum ${name}`, [
    ...(new Set(value.map(({ number }) => number)).size < value.length ? ['option allow_alias = true;'] : []),
    ...value.map(one => `${one.name} = ${one.number ?? 0};`),
  ])

function messageLines(message: MessageDescriptor, isProto3: boolean): string[] {
  const { field = [], nestedType = [], enumType = [], oneofDecl = [] } = message
  const typeOf = ({ type = 0, typeName }: FieldDescriptor): string => typeName || TYPES[type]!
  const line = (one: FieldDescriptor, type = typeOf(one)): string =>
    `${type} ${one.name} = ${one.number}${optionsText(one, isProto3)};`
  const oneofOf = (one: FieldDescriptor): number | undefined => (one.proto3Optional ? undefined : one.oneofIndex)
  const plain = (one: FieldDescriptor): string => {
    const entry = nestedType.find(({ name, options }) => options?.mapEntry && one.typeName?.endsWith(`.${name}`))
    if (entry !== undefined) return line(one, `map<${entry.field!.map(typeOf).join(', ')}>`)
    if (one.label === REPEATED || one.label === REQUIRED)
      return `${one.label === REPEATED ? 'repeated' : 'required'} ${line(one)}`
    return isProto3 && !one.proto3Optional ? line(one) : `optional ${line(one)}`
  }
  return block(`message ${message.name}`, [
    ...field.filter(one => oneofOf(one) === undefined).map(plain),
    ...oneofDecl.flatMap(({ name }, index) => {
      const members = field.filter(one => oneofOf(one) === index).map(one => line(one))
      return members.length === 0 ? [] : block(`oneof ${name}`, members)
    }),
    ...nestedType.filter(({ options }) => !options?.mapEntry).flatMap(nested => messageLines(nested, isProto3)),
    ...enumType.flatMap(enumLines),
  ])
}
