/**
 * Implements the Avro format for the simulated schema registry. Schemas are parsed and compared by the rules of Apache
 * Avro for Java, and the library avsc encodes and decodes the records.
 */
import type avsc from 'avsc'
import { shownValue } from '../../../base/text/shown-value.ts'
import { incompatibilities } from './avro-compatibility.ts'
import { avroIdentity, AvroParser, type AvroSchema } from './avro-schema.ts'
import { avscType } from './avsc-types.ts'
import type { Codec, Dependency, Libraries } from './codec.ts'
import { compactJson, withoutComments } from './schema-text.ts'

const schemas = new WeakMap<Codec, AvroSchema>()

export function avroCodec(text: string, dependencies: readonly Dependency[], libraries: Libraries): Codec {
  const library = libraries<typeof avsc>('avsc')
  const parser = new AvroParser()
  for (const dependency of dependencies) parser.parse(dependency.text)
  const schema = parser.parse(text)
  const wire = avscType(library, schema, 'wire')
  let withDefaults: avsc.Type | undefined
  const codec: Codec = {
    identity: { structure: avroIdentity(schema) },
    whyRefused: parser.hasUnnamedType ? 'a record, enum or fixed has no name' : undefined,
    text: () => compactJson(withoutComments(text)),
    encode(data) {
      const type = (withDefaults ??= avscType(library, schema, 'defaults'))
      // Cloning fills in defaults, and wraps the values of unions.
      const whole: unknown = attempt(() => type.clone(data, { wrapUnions: true })) ?? attempt(() => type.clone(data))
      if (whole === undefined) type.isValid(data, { errorHook: refuseField })
      return wire.toBuffer(whole ?? data)
    },
    decode: bytes => wire.fromBuffer(Buffer.from(bytes)),
    whyUnreadable: writer => incompatibilities(schema, schemas.get(writer)!)[0],
  }
  schemas.set(codec, schema)
  return codec
}

function attempt(make: () => unknown): unknown {
  try {
    return make()
  } catch {
    return undefined
  }
}

/** Throws an error that names the invalid field, which the errors of avsc do not. */
function refuseField(path: readonly string[], value: unknown, type: avsc.Type): void {
  const isLeftOut = value === undefined && type.isValid(null)
  if (!isLeftOut) throw new Error(`${path.join('.') || 'it'} is ${shownValue(value)}, not ${shownValue(type.schema())}`)
}
