/**
 * Extracts the details of a Protobuf schema that do not affect its messages' structure, such as custom options. The
 * simulated schema registry needs them, because Confluent's registry treats schemas that differ in them as different.
 */
import type protobuf from 'protobufjs'
import { identityOf } from './schema-text.ts'

/** The numbers of `name` and `source_code_info` in FileDescriptorProto, which a registry does not keep. */
const DROPPED_FIELDS: ReadonlySet<number> = new Set([1, 9])

type Declaration = protobuf.ReflectionObject &
  Partial<Pick<protobuf.Type, 'nestedArray' | 'fieldsArray' | 'oneofsArray'> & Pick<protobuf.Service, 'methodsArray'>>

/**
 * Returns a comparable text with the options, reserved fields, services and extensions of a `.proto` file.
 * @param root must hold only the declarations of this file
 */
export function detailsOfText(root: protobuf.Root): string {
  const details = (one: Declaration): unknown => {
    const { nestedArray = [], fieldsArray = [], oneofsArray = [], methodsArray = [] } = one
    const { nested: _nested, fields: _fields, oneofs: _oneofs, methods: _methods, ...own } = one.toJSON()
    // These two options are compared as part of the structure, and generated code may spell out their defaults.
    const { json_name: _name, packed: _packed, ...options } = one.options ?? {}
    // Custom options are read from `parsedOptions`, because `options` keeps only the last of repeated values.
    const custom = [one.parsedOptions ?? []].flat().filter(option => Object.keys(option)[0]?.startsWith('('))
    // Generated code qualifies the names of types, so only the last part of a name is compared.
    for (const key of ['type', 'extend', 'requestType', 'responseType']) own[key] = own[key]?.split('.').at(-1)
    const inner = [...nestedArray, ...fieldsArray, ...oneofsArray, ...methodsArray]
    return { ...own, options, custom, inner: Object.fromEntries(inner.map(part => [part.name, details(part)])) }
  }
  return identityOf(details(root), true)
}

/** Returns a descriptor's bytes for comparison. Decoding would drop custom options, such as the scale of a decimal. */
export function detailsOfDescriptor(bytes: Buffer, { Reader }: typeof protobuf): string {
  const reader = Reader.create(bytes)
  let kept = ''
  while (reader.pos < reader.len) {
    const start = reader.pos
    const tag = reader.uint32()
    reader.skipType(tag & 7)
    if (!DROPPED_FIELDS.has(tag >>> 3)) kept += bytes.toString('hex', start, reader.pos)
  }
  return kept
}
