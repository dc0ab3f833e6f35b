/** Implements the JSON Schema format for the simulated schema registry. Only encoding needs the validator ajv. */
import type { Ajv, ValidateFunction } from 'ajv'
import { writtenJsonOf } from '../../../base/files/exact-json.ts'
import { decodeUtf8, encodeUtf8 } from '../../../base/text/utf8.ts'
import type { Codec, Dependency, Libraries } from './codec.ts'
import { compactJson, identityOf, parseSchemaJson } from './schema-text.ts'

/** These options suit ajv 6 to 8 and any draft. Formats need a further package, so they are not checked. */
const OPTIONS = { strict: false, validateSchema: false, validateFormats: false, format: false, logger: false } as const

export function jsonCodec(text: string, dependencies: readonly Dependency[], libraries: Libraries): Codec {
  const compact = compactJson(text)
  const schema = parseSchemaJson(text)
  let validate: ValidateFunction | undefined
  const compile = (): ValidateFunction => {
    const loaded = libraries<typeof Ajv & { readonly default?: typeof Ajv }>('ajv')
    const ajv = new (loaded.default ?? loaded)(OPTIONS)
    for (const dependency of dependencies) ajv.addSchema(JSON.parse(dependency.text), dependency.name)
    return ajv.compile(JSON.parse(text))
  }
  return {
    identity: { structure: identityOf(schema, true), keyOrder: identityOf(schema, false) },
    text: () => compact,
    encode(data) {
      const json = writtenJsonOf(data) ?? JSON.stringify(data)
      validate ??= compile()
      if (validate(JSON.parse(json))) return encodeUtf8(json)
      const [{ instancePath = '', message = 'is invalid' } = {}] = validate.errors ?? []
      throw new Error(`${instancePath.slice(1) || 'it'} ${message}`)
    },
    decode: bytes => JSON.parse(decodeUtf8(bytes)),
  }
}
