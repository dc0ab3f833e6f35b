/** Avro, through avsc. */
import type avsc from 'avsc'
import { shownValue } from '../../base/shown-value.ts'
import { type Codec, type Dependency, type Libraries, messageOf } from './codec.ts'

const types = new WeakMap<Codec, avsc.Type>()

export function avroCodec(text: string, dependencies: readonly Dependency[], libraries: Libraries): Codec {
  const { Type } = libraries<typeof avsc>('avsc')
  const registry = {}
  for (const dependency of dependencies) Type.forSchema(JSON.parse(dependency.text), { registry })
  const type = Type.forSchema(JSON.parse(text), { registry })
  const codec: Codec = {
    canonical: JSON.stringify(type.schema({ exportAttrs: true })),
    text: () => JSON.stringify(JSON.parse(text)),
    encode(data) {
      // Cloning fills in defaults, and wraps the values of unions.
      const whole: unknown = attempt(() => type.clone(data, { wrapUnions: true })) ?? attempt(() => type.clone(data))
      if (whole === undefined) type.isValid(data, { errorHook: refuseField })
      return type.toBuffer(whole ?? data)
    },
    decode: bytes => type.fromBuffer(Buffer.from(bytes)),
    whyUnreadable(writer) {
      try {
        type.createResolver(types.get(writer)!)
        return undefined
      } catch (error) {
        return messageOf(error)
      }
    },
  }
  types.set(codec, type)
  return codec
}

function attempt(make: () => unknown): unknown {
  try {
    return make()
  } catch {
    return undefined
  }
}

/** Errors of avsc do not name the field. */
function refuseField(path: readonly string[], value: unknown, type: avsc.Type): void {
  const isLeftOut = value === undefined && type.isValid(null)
  if (!isLeftOut) throw new Error(`${path.join('.') || 'it'} is ${shownValue(value)}, not ${shownValue(type.schema())}`)
}
