/**
 * Implements the Protobuf format for the simulated schema registry, with the library protobufjs. It parses schemas, and
 * encodes and decodes records, including the message indexes of Confluent's wire format.
 */
import type protobuf from 'protobufjs'
import { shownValue } from '../../../base/text/shown-value.ts'
import type { Codec, Dependency, Libraries } from './codec.ts'
import { camelCase, declarationsOf, type FileDescriptor, isMessage, protoText } from './protobuf-descriptor.ts'
import { detailsOfDescriptor, detailsOfText } from './protobuf-details.ts'
import { withoutComments } from './schema-text.ts'

const BASE64 = /^[\w+/-]+={0,2}$/
const KEEP_CASE = { keepCase: true }
/** The smallest byte with which a message can begin. A list of message indexes begins with a smaller one. */
const FIRST_TAG = 8

/** Whether an imported file is built into registries and clients, so that the user need not provide it. */
export const isBuiltIn = (name: string): boolean => /^(?:google\/(?:protobuf|type)|confluent)\//.test(name)

/**
 * Rewrites `[{ a: 1 }]` to `{ item { a: 1 } }`, because protobufjs cannot parse a list of messages in an option.
 * Confluent's decimals have such an option.
 */
function parsable(text: string): string {
  /** For each open bracket or brace, whether it is such a list. */
  const open: boolean[] = []
  return withoutComments(text).replace(/(["'])(?:\\.|[^\\])*?\1|\[(?=(\s*\{))|[[\]{}]/g, (token, quote, message) => {
    if (quote !== undefined) return token
    if (token === ']' || token === '}') return open.pop() === true ? '}' : token
    const isItem = open.at(-1) === true
    open.push(message !== undefined)
    return message !== undefined ? '{' : isItem ? ' item {' : token
  })
}

export function importsOf(text: string, libraries: Libraries): readonly string[] {
  return libraries<typeof protobuf>('protobufjs').parse(parsable(text), KEEP_CASE).imports ?? []
}

const descriptorType = (libraries: Libraries): protobuf.Type =>
  libraries<typeof protobuf>('protobufjs')
    .Root.fromJSON(libraries('protobufjs/google/protobuf/descriptor.json'))
    .lookupType('FileDescriptorProto')

function parse(given: string, dependencies: readonly Dependency[], libraries: Libraries) {
  const library = libraries<typeof protobuf>('protobufjs')
  const asText = (schema: string): string => {
    if (!BASE64.test(schema)) return schema
    const type = descriptorType(libraries)
    return protoText(type.toObject(type.decode(Buffer.from(schema, 'base64'))) as FileDescriptor)
  }
  const root = new library.Root()
  const add = (source: string): protobuf.IParserResult => {
    const parsed = library.parse(parsable(source), root, KEEP_CASE)
    for (const name of parsed.imports ?? []) {
      const nested = library.common.get(name)?.nested
      if (nested !== undefined && !root.files.includes(name)) root.addJSON(nested)
      root.files.push(name)
    }
    return parsed
  }
  for (const dependency of dependencies) add(asText(dependency.text))
  const text = asText(given)
  const scopeOf = ({ root: all, package: name }: protobuf.IParserResult): protobuf.Namespace =>
    name === undefined ? all : all.define(name)
  const parsed = add(text)
  // The file is parsed again by itself to find its declarations, because dependencies may share its package.
  const declared = scopeOf(library.parse(parsable(text), KEEP_CASE)).nestedArray.map(({ name }) =>
    scopeOf(parsed).get(name)!,
  )
  const file: FileDescriptor = {
    name: 'default',
    package: parsed.package ?? '',
    syntax: /^\s*syntax\s*=\s*["']proto3/m.test(withoutComments(text)) ? 'proto3' : 'proto2',
    dependency: parsed.imports ?? [],
    ...declarationsOf(declared),
  }
  return { text, file, scope: scopeOf(parsed), declared }
}

/** @param given the text of a file, or its descriptor in base64 */
export function protobufCodec(given: string, dependencies: readonly Dependency[], libraries: Libraries): Codec {
  const library = libraries<typeof protobuf>('protobufjs')
  const { text, file, scope, declared } = parse(given, dependencies, libraries)
  const messagesIn = (parent: protobuf.Type | undefined) => (parent?.nestedArray ?? declared).filter(isMessage)
  const typeAt = (indexes: readonly number[]): protobuf.Type =>
    indexes.reduce<protobuf.Type | undefined>((parent, index) => {
      const found = messagesIn(parent)[index]
      if (found === undefined) throw new Error('the schema has no such message')
      return found
    }, undefined)!
  const typeNamed = (name: string | undefined): protobuf.Type =>
    name === undefined ? typeAt([0]) : scope.lookupType(name)
  const indexesOf = (type: protobuf.Type): number[] => {
    const parent = isMessage(type.parent!) ? type.parent : undefined
    return [...(parent === undefined ? [] : indexesOf(parent)), messagesIn(parent).indexOf(type)]
  }
  return {
    identity: {
      structure: protoText(file),
      ...(BASE64.test(given)
        ? { descriptorDetails: detailsOfDescriptor(Buffer.from(given, 'base64'), library) }
        : { textDetails: detailsOfText(library.parse(parsable(text), KEEP_CASE).root) }),
    },
    text(isSerialized) {
      if (!isSerialized) return text
      return BASE64.test(given)
        ? given
        : Buffer.from(descriptorType(libraries).encode(file).finish()).toString('base64')
    },
    encode(data, isFramed, message) {
      const type = typeNamed(message)
      const writer = library.Writer.create()
      const indexes = isFramed ? indexesOf(type) : []
      if (indexes.includes(-1)) throw new Error(`${message} is declared in another file`)
      if (indexes.join() === '0') writer.sint32(0)
      else if (isFramed) for (const number of [indexes.length, ...indexes]) writer.sint32(number)
      return type.encode(type.fromObject(withNamesOf(type, data, '')), writer).finish()
    },
    decode(bytes, isFramed, message) {
      const reader = library.Reader.create(Buffer.from(bytes))
      // @kafkajs/confluent-schema-registry writes no indexes.
      const count = isFramed && bytes[0]! < FIRST_TAG ? reader.sint32() : undefined
      const indexes = Array.from({ length: count ?? 0 }, () => reader.sint32())
      const type = count === undefined ? typeNamed(message) : typeAt(count === 0 ? [0] : indexes)
      return type.toObject(type.decode(reader), { longs: String, enums: String })
    },
  }
}

/**
 * Accepts field names as in the `.proto` file or in camel case. Throws for data that protobufjs would silently drop.
 */
function withNamesOf(type: protobuf.Type, data: unknown, path: string): Record<string, unknown> {
  if (typeof data !== 'object' || data === null)
    throw new Error(`${path.slice(0, -1) || 'it'} is ${shownValue(data)}, not a message ${type.name}`)
  const entries = Object.entries(data).filter(([, value]) => value !== undefined && value !== null)
  return Object.fromEntries(
    entries.map(([key, value]) => {
      const field = type.fieldsArray.find(({ name }) => name === key || camelCase(name) === key)
      if (field === undefined) throw new Error(`${type.name} has no field ${key}`)
      const { resolvedType } = field.resolve() as protobuf.Field
      const convert = (one: unknown): unknown => {
        if (resolvedType && isMessage(resolvedType)) return withNamesOf(resolvedType, one, `${path}${key}.`)
        const isWrong = resolvedType
          ? typeof one !== 'number' && !(String(one) in resolvedType.values)
          : !/string|bytes|bool/.test(field.type) && Number.isNaN(Number(one))
        if (isWrong) throw new Error(`${path}${key} is ${shownValue(one)}, not ${field.type}`)
        return typeof one === 'bigint' ? String(one) : one
      }
      if (field.map)
        return [field.name, Object.fromEntries(Object.entries(value).map(([name, one]) => [name, convert(one)]))]
      return [field.name, field.repeated && Array.isArray(value) ? value.map(convert) : convert(value)]
    }),
  )
}
