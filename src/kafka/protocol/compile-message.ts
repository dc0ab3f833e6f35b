/**
 * Generates JavaScript functions for one version of a message from its table. `transfer` projects a draft to a complete
 * object of that version (absent fields take their defaults, arrays and bytes are copied), and also measures and hashes
 * it. `encode` and `decode` use Kafka's wire format. The generated functions keep objects monomorphic and need no table
 * look-ups in hot code.
 *
 * `transfer` rejects values that the wire format cannot represent (an int32 of 2^31, null where a version does not
 * allow it, a string instead of a number). A trial sends messages either encoded or as objects, and both must give the
 * same result. Encoding would change such values, while sending objects would not.
 */
import { InvariantError } from '../../base/assert.ts'
import { mix, mixBytes, mixNumber, mixString } from '../../base/random.ts'
import { FieldSource } from './field-source.ts'
import { type FieldTable, type MessageTable, within } from './schema.ts'
import { DecodeError, type Reader, utf8Length, uvarintSize, type Writer } from './wire.ts'

/** Size and hash of the last `transfer`. Each compiled message has one tally; read it right after the call. */
interface Tally {
  size: number
  hash: number
}

export interface CompiledMessage {
  readonly tally: Tally
  transfer(draft: object): object
  encode(writer: Writer, body: object): void
  decode(reader: Reader): object
}

const scratch = new DataView(new ArrayBuffer(8))

function mixFloat(state: number, value: number): number {
  scratch.setFloat64(0, Number.isNaN(value) ? NaN : value)
  return mix(mix(state, scratch.getInt32(0)), scratch.getInt32(4))
}

/** The fields of a struct, in the order of the definition. */
interface Struct {
  readonly name: string
  readonly fields: readonly FieldTable[]
  /** Fields of this version without a tag. */
  readonly plain: readonly FieldTable[]
  /** Tagged fields of this version, by tag. */
  readonly tagged: readonly FieldTable[]
}

class Compiler {
  private readonly table: MessageTable
  private readonly version: number
  private readonly flexible: boolean
  private readonly values: FieldSource
  private readonly source: string[] = []
  private readonly done = new Set<string>()

  constructor(table: MessageTable, version: number) {
    this.table = table
    this.version = version
    this.flexible = within(table.flexible, version)
    this.values = new FieldSource(table, version)
  }

  compile(): CompiledMessage {
    this.compileStruct('root', this.table.fields)
    // The hash begins with the message and its version, so that messages with equal fields differ.
    const seed = (this.table.apiKey + 7) * 31 + this.version
    const body = `'use strict'\nconst tally = { size: 0, hash: 0 }\nlet size = 0, h = 0\n${this.source.join('\n')}
return {
  tally,
  transfer(d) { size = 0; h = ${seed}; const o = transfer_root(d); tally.size = size; tally.hash = h; return o },
  encode: encode_root,
  decode: decode_root,
}`
    const refuse = (field: string, type: string, value: unknown): never => {
      throw new InvariantError(
        `${this.table.name} version ${this.version}: ${field} is ${String(value).slice(0, 100)}, which is no ${type}`,
      )
    }
    const scope = {
      mix,
      mixNumber,
      mixFloat,
      mixString,
      mixBytes,
      utf8Length,
      uvarintSize,
      DecodeError,
      refuse,
    }
    // eslint-disable-next-line no-new-func
    return new Function(...Object.keys(scope), body)(...Object.values(scope)) as CompiledMessage
  }

  /** Adds the functions of a struct and of the structs inside it. */
  private compileStruct(name: string, fields: readonly FieldTable[]): void {
    if (this.done.has(name)) return
    this.done.add(name)
    for (const field of fields) {
      const element = elementType(field.type)
      const inner = this.table.structs[element]
      if (inner !== undefined) this.compileStruct(element, inner)
    }
    const live = fields.filter(field => within(field.versions, this.version))
    const struct: Struct = {
      name,
      fields,
      plain: live.filter(field => !this.isTagged(field)),
      tagged: live.filter(field => this.isTagged(field)).sort((a, b) => a.tag! - b.tag!),
    }
    this.source.push(
      ...this.transferFunction(struct),
      ...this.encodeFunction(struct),
      ...this.sizeFunction(struct),
      ...this.decodeFunction(struct),
    )
  }

  private isTagged(field: FieldTable): boolean {
    return this.flexible && field.tag !== undefined && within(field.tagged, this.version)
  }

  private transferFunction({ name, fields }: Struct): string[] {
    const lines = [`function transfer_${name}(d) {`]
    for (const field of fields) {
      const v = `f_${field.name}`
      const initial = this.values.defaultValue(field)
      if (!within(field.versions, this.version)) {
        lines.push(`const ${v} = ${initial}`)
        continue
      }
      lines.push(`let ${v} = d.${field.name}`, `if (${v} === undefined) ${v} = ${initial}`)
      if (this.isTagged(field)) lines.push(...this.transferTagged(field, v))
      else lines.push(this.values.transferValue(field, v))
    }
    // The number of tagged fields takes one byte, because it is at most 127.
    if (this.flexible) lines.push('size += 1')
    lines.push(returnFields(fields), '}')
    return lines
  }

  /**
   * A tagged field is sent only if it differs from its default. Instead of an array or struct that is not sent, the
   * receiver gets a new default, never the object of the sender.
   */
  private transferTagged(field: FieldTable, v: string): string[] {
    const before = `before_${field.name}`
    const length = `length_${field.name}`
    const lines = [
      `if (${this.values.differsFromDefault(field, v)}) {`,
      `const ${before} = size`,
      `h = mix(h, ${field.tag})`,
      this.values.transferValue(field, v),
      `const ${length} = size - ${before}`,
      `size += uvarintSize(${field.tag}) + uvarintSize(${length})`,
      '}',
    ]
    if (this.values.isComposite(field)) lines.push(`else ${v} = ${this.values.defaultValue(field)}`)
    return lines
  }

  private encodeFunction({ name, plain, tagged }: Struct): string[] {
    const lines = [`function encode_${name}(w, o) {`]
    for (const field of plain) lines.push(this.values.encodeValue(field, `o.${field.name}`))
    if (this.flexible) {
      lines.push('let tags = 0')
      for (const field of tagged) lines.push(`if (${this.values.differsFromDefault(field, `o.${field.name}`)}) tags++`)
      lines.push('w.uvarint(tags)')
      for (const field of tagged) {
        const v = `o.${field.name}`
        lines.push(
          `if (${this.values.differsFromDefault(field, v)}) {`,
          `w.uvarint(${field.tag})`,
          'let length = 0',
          this.values.sizeValue(field, v, 'length'),
          'w.uvarint(length)',
          this.values.encodeValue(field, v),
          '}',
        )
      }
    }
    lines.push('}')
    return lines
  }

  /**
   * Measures a struct that is already projected. `encode` needs this only for tagged fields, because their length
   * precedes the value.
   */
  private sizeFunction({ name, plain, tagged }: Struct): string[] {
    const lines = [`function size_${name}(o) {`, 'let n = 0']
    for (const field of plain) lines.push(this.values.sizeValue(field, `o.${field.name}`, 'n'))
    if (this.flexible) {
      lines.push('n += 1')
      for (const field of tagged) {
        const v = `o.${field.name}`
        lines.push(
          `if (${this.values.differsFromDefault(field, v)}) { let length = 0`,
          this.values.sizeValue(field, v, 'length'),
          `n += length + uvarintSize(${field.tag}) + uvarintSize(length) }`,
        )
      }
    }
    lines.push('return n', '}')
    return lines
  }

  private decodeFunction({ name, fields, plain, tagged }: Struct): string[] {
    const lines = [`function decode_${name}(r) {`]
    for (const field of fields)
      lines.push(`let f_${field.name} = ${plain.includes(field) ? 'undefined' : this.values.defaultValue(field)}`)
    for (const field of plain) lines.push(this.values.decodeValue(field, `f_${field.name}`))
    if (this.flexible) {
      lines.push(
        'let tags = r.count(r.uvarint())',
        'while (tags-- > 0) {',
        'const tag = r.uvarint(), length = r.uvarint()',
        "if (length > r.left) throw new DecodeError('tagged field of ' + length + ' bytes, ' + r.left + ' left')",
        'const end = r.position + length',
        'switch (tag) {',
      )
      for (const field of tagged)
        lines.push(`case ${field.tag}: {`, this.values.decodeValue(field, `f_${field.name}`), 'break }')
      lines.push(
        'default: r.position = end }',
        "if (r.position !== end) throw new DecodeError('tagged field of the wrong length')",
        '}',
      )
    }
    lines.push(returnFields(fields), '}')
    return lines
  }
}

/** Source of the `return` statement for a struct. The object has the same fields in the same order in all versions. */
function returnFields(fields: readonly FieldTable[]): string {
  return `return { ${fields.map(field => `${field.name}: f_${field.name}`).join(', ')} }`
}

function elementType(type: string): string {
  return type.startsWith('[]') ? type.slice(2) : type
}

export function compileMessage(table: MessageTable, version: number): CompiledMessage {
  return new Compiler(table, version).compile()
}
