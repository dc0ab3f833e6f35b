/**
 * Source code for the values of one message version. `v` is an expression with the value; generated functions named
 * `transfer_X`, `size_X`, `encode_X` and `decode_X` handle the struct X. See compile-message.ts.
 */
import { type FieldTable, type MessageTable, within } from './schema.ts'
import { ZERO_UUID } from './uuid.ts'

/** Sizes in bytes. */
const FIXED: Readonly<Record<string, number>> = {
  int8: 1,
  int16: 2,
  uint16: 2,
  int32: 4,
  uint32: 4,
  int64: 8,
  float64: 8,
  bool: 1,
  uuid: 16,
}

/** Kafka's limit for strings in all versions, in bytes. */
const MAX_STRING = 0x7fff

/** Conditions (as source code) under which a value of this type is rejected. A uuid is base64, as in Kafka's Uuid. */
const INVALID: Readonly<Record<string, (v: string) => string>> = {
  int8: v => `(${v} << 24 >> 24) !== ${v}`,
  int16: v => `(${v} << 16 >> 16) !== ${v}`,
  uint16: v => `(${v} & 0xffff) !== ${v}`,
  int32: v => `(${v} | 0) !== ${v}`,
  uint32: v => `(${v} >>> 0) !== ${v}`,
  int64: v => `!Number.isSafeInteger(${v})`,
  float64: v => `typeof ${v} !== 'number'`,
  bool: v => `${v} !== true && ${v} !== false`,
  string: v => `typeof ${v} !== 'string'`,
  uuid: v => `typeof ${v} !== 'string' || ${v}.length !== 22`,
  bytes: v => `!(${v} instanceof Uint8Array)`,
  records: v => `!(${v} instanceof Uint8Array)`,
}

export class FieldSource {
  private readonly table: MessageTable
  private readonly version: number
  private readonly flexible: boolean
  /** Numbers the variables of generated code. */
  private temporaries = 0

  constructor(table: MessageTable, version: number) {
    this.table = table
    this.version = version
    this.flexible = within(table.flexible, version)
  }

  /** True for arrays and structs, which `transfer` copies. */
  isComposite(field: FieldTable): boolean {
    return this.isStruct(field.type) || isArray(field)
  }

  defaultValue(field: FieldTable): string {
    if (isArray(field)) return field.default === null ? 'null' : '[]'
    if (this.isStruct(field.type)) return field.default === null ? 'null' : this.structDefault(field.type)
    if (field.default === null) return 'null'
    if (isBytes(field)) return 'new Uint8Array(0)'
    return JSON.stringify(field.default ?? (field.type === 'uuid' ? ZERO_UUID : 0))
  }

  /** The condition under which a tagged field is sent. */
  differsFromDefault(field: FieldTable, v: string): string {
    if (field.default === null) return `${v} !== null`
    if (isArray(field) || isBytes(field)) return `(${v} === null || ${v}.length !== 0)`
    if (!this.isStruct(field.type)) return `${v} !== ${this.defaultValue(field)}`
    const differences = this.table.structs[field.type]!.map(inner => {
      const value = `${v}.${inner.name}`
      return `(${value} !== undefined && ${this.differsFromDefault(inner, value)})`
    })
    return `(${differences.join(' || ')})`
  }

  /**
   * For `transfer`: checks a value, replaces arrays, bytes and structs in `v` by copies, adds the encoded size to
   * `size`, and mixes the value into the hash `h`.
   */
  transferValue(field: FieldTable, v: string): string {
    if (isArray(field)) return this.transferArray(field, v)
    const invalid = INVALID[field.type]?.(v) ?? `typeof ${v} !== 'object' || ${v} === null`
    const check = `if (${invalid}) ${this.rejection(field, v)}`
    switch (field.type) {
      case 'bool':
        return `${check}; size += 1; h = mix(h, ${v} ? 1 : 0)`
      case 'int8':
      case 'int16':
      case 'uint16':
      case 'int32':
        return `${check}; size += ${FIXED[field.type]}; h = mix(h, ${v})`
      case 'uint32':
      case 'int64':
        return `${check}; size += ${FIXED[field.type]}; h = mixNumber(h, ${v})`
      case 'float64':
        return `${check}; size += 8; h = mixFloat(h, ${v})`
      case 'uuid':
        return `${check}; size += 16; h = mixString(h, ${v})`
      case 'string': {
        const length = `l${this.temporaries++}`
        const some =
          `{ ${check}; const ${length} = utf8Length(${v}); ` +
          `if (${length} > ${MAX_STRING}) ${this.rejection(field, v)}; ` +
          `size += ${length} + ${this.lengthSize(field, length, 2)}; h = mixString(h, ${v}) }`
        return this.nullable(field) ? `if (${v} === null) { ${this.transferNull(field, 2)} } else ${some}` : some
      }
      case 'bytes':
      case 'records': {
        const some =
          `{ ${check}; ${v} = new Uint8Array(${v}); ` +
          `size += ${v}.length + ${this.lengthSize(field, `${v}.length`, 4)}; h = mixBytes(h, ${v}) }`
        return this.nullable(field) || field.type === 'records'
          ? `if (${v} === null) { ${this.transferNull(field, 4)} } else ${some}`
          : some
      }
      default: {
        const some = `{ ${check}; ${v} = transfer_${field.type}(${v}) }`
        return this.nullable(field) ? `size += 1; if (${v} === null) h = mix(h, -1); else ${some}` : some
      }
    }
  }

  private transferArray(field: FieldTable, v: string): string {
    const i = `i${this.temporaries++}`
    const element = `e${i}`
    const none = this.nullable(field) ? `h = mix(h, -1); size += ${this.nullSize(field, 4)}` : this.rejection(field, v)
    return `if (${v} === null) { ${none} } else {
if (!Array.isArray(${v})) ${this.rejection(field, v)}
const a${i} = new Array(${v}.length)
size += ${this.lengthSize(field, `${v}.length`, 4)}
h = mix(h, ${v}.length)
for (let ${i} = 0; ${i} < ${v}.length; ${i}++) { let ${element} = ${v}[${i}]
${this.transferValue(elementOf(field), element)}
a${i}[${i}] = ${element} }
${v} = a${i} }`
  }

  private transferNull(field: FieldTable, fixed: number): string {
    return `size += ${this.nullSize(field, fixed)}; h = mix(h, -1)`
  }

  /** Adds the encoded size of a value that `transfer` has checked to `n`. */
  sizeValue(field: FieldTable, v: string, n: string): string {
    if (isArray(field)) {
      const i = `i${this.temporaries++}`
      const length = this.lengthSize(field, `${v}.length`, 4)
      return `if (${v} === null) ${n} += ${this.nullSize(field, 4)}; else { ${n} += ${length}
for (const ${i} of ${v}) { ${this.sizeValue(elementOf(field), i, n)} } }`
    }
    const fixed = FIXED[field.type]
    if (fixed !== undefined) return `${n} += ${fixed}`
    switch (field.type) {
      case 'string':
        return (
          `if (${v} === null) ${n} += ${this.nullSize(field, 2)}; ` +
          `else { const l = utf8Length(${v}); ${n} += l + ${this.lengthSize(field, 'l', 2)} }`
        )
      case 'bytes':
      case 'records':
        return (
          `if (${v} === null) ${n} += ${this.nullSize(field, 4)}; ` +
          `else ${n} += ${v}.length + ${this.lengthSize(field, `${v}.length`, 4)}`
        )
      default:
        return this.nullable(field)
          ? `${n} += 1; if (${v} !== null) ${n} += size_${field.type}(${v})`
          : `${n} += size_${field.type}(${v})`
    }
  }

  /** Writes a value that `transfer` has checked to `w`. */
  encodeValue(field: FieldTable, v: string): string {
    if (isArray(field)) {
      const i = `i${this.temporaries++}`
      return `if (${v} === null) { ${this.encodeNull(field, 32)} } else { ${this.encodeLength(field, `${v}.length`, 32)}
for (const ${i} of ${v}) { ${this.encodeValue(elementOf(field), i)} } }`
    }
    if (FIXED[field.type] !== undefined) return `w.${field.type}(${v})`
    switch (field.type) {
      case 'string': {
        const length = this.encodeLength(field, `utf8Length(${v})`, 16)
        return `if (${v} === null) { ${this.encodeNull(field, 16)} } else { ${length}; w.text(${v}) }`
      }
      case 'bytes':
      case 'records': {
        const length = this.encodeLength(field, `${v}.length`, 32)
        return `if (${v} === null) { ${this.encodeNull(field, 32)} } else { ${length}; w.raw(${v}) }`
      }
      default:
        return this.nullable(field)
          ? `if (${v} === null) w.int8(-1); else { w.int8(1); encode_${field.type}(w, ${v}) }`
          : `encode_${field.type}(w, ${v})`
    }
  }

  /** Reads a value from `r` and assigns it to `v`. */
  decodeValue(field: FieldTable, v: string): string {
    if (isArray(field)) {
      const t = this.temporaries++
      const element = `e${t}`
      return `{ const n${t} = ${this.decodeLength(field, 32)}
if (n${t} < 0) ${this.decodeNull(field, v)}
else { r.count(n${t}); ${v} = []; for (let i${t} = 0; i${t} < n${t}; i${t}++) { \
let ${element}; ${this.decodeValue(elementOf(field), element)}; ${v}.push(${element}) } } }`
    }
    if (FIXED[field.type] !== undefined) return `${v} = r.${field.type}()`
    switch (field.type) {
      case 'string':
        return (
          `{ const n = ${this.decodeLength(field, 16)}; if (n < 0) ${this.decodeNull(field, v)}; ` +
          `else if (n > ${MAX_STRING}) throw new DecodeError('${field.name} of ' + n + ' bytes'); ` +
          `else ${v} = r.text(n) }`
        )
      case 'bytes':
      case 'records':
        return (
          `{ const n = ${this.decodeLength(field, 32)}; if (n < 0) ${this.decodeNull(field, v)}; else ${v} = ` +
          'r.raw(n) }'
        )
      default:
        return this.nullable(field)
          ? `${v} = r.int8() < 0 ? null : decode_${field.type}(r)`
          : `${v} = decode_${field.type}(r)`
    }
  }

  private isStruct(type: string): boolean {
    return this.table.structs[type] !== undefined
  }

  private structDefault(name: string): string {
    const fields = this.table.structs[name]!.map(field => `${field.name}: ${this.defaultValue(field)}`)
    return `{ ${fields.join(', ')} }`
  }

  private rejection(field: FieldTable, v: string): string {
    return `refuse('${field.name}', '${field.type}', ${v})`
  }

  /**
   * Whether the schema allows null in this version. Fields of type `records` accept null in all versions.
   */
  private nullable(field: FieldTable): boolean {
    return within(field.nullable, this.version)
  }

  /** Flexible versions write a length as varint, plus one so that null is 0. Others write an int16 or int32. */
  private hasVarintLength(field: FieldTable): boolean {
    return field.flexible === undefined ? this.flexible : within(field.flexible, this.version)
  }

  /** Size of a length. `fixed`: its bytes where it is no varint. */
  private lengthSize(field: FieldTable, length: string, fixed: number): string {
    return this.hasVarintLength(field) ? `uvarintSize(${length} + 1)` : String(fixed)
  }

  private nullSize(field: FieldTable, fixed: number): number {
    return this.hasVarintLength(field) ? 1 : fixed
  }

  private encodeLength(field: FieldTable, length: string, bits: 16 | 32): string {
    return this.hasVarintLength(field) ? `w.uvarint(${length} + 1)` : `w.int${bits}(${length})`
  }

  private encodeNull(field: FieldTable, bits: 16 | 32): string {
    return this.hasVarintLength(field) ? 'w.uvarint(0)' : `w.int${bits}(-1)`
  }

  /** An expression; negative for null. */
  private decodeLength(field: FieldTable, bits: 16 | 32): string {
    return this.hasVarintLength(field) ? 'r.uvarint() - 1' : `r.int${bits}()`
  }

  private decodeNull(field: FieldTable, v: string): string {
    return this.nullable(field) || field.type === 'records'
      ? `${v} = null`
      : `throw new DecodeError('${field.name} is null')`
  }
}

function isArray(field: FieldTable): boolean {
  return field.type.startsWith('[]')
}

function isBytes(field: FieldTable): boolean {
  return field.type === 'bytes' || field.type === 'records'
}

/** An array's element as a field. It is never null: the range [1, 0] contains no version. */
function elementOf(field: FieldTable): FieldTable {
  return { ...field, type: field.type.slice(2), nullable: [1, 0] }
}
