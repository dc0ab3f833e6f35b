/**
 * Generates the source code of a feed (`key`, `value`, `headers`, `seed`) for the config that `trial init` writes. The
 * input is one shape (see shape.ts) for each kind of record. With several shapes, the record's id selects one in turn.
 */
import { amountValues } from '../../service/definition/feeds/samples/sample-fields.ts'
import { keyText, quoted } from '../config-text.ts'
import type { Code } from '../draft.ts'
import type { SeededRow } from './rows.ts'
import { constant, type Field, fieldsOf, ID, isSame, OBJECT, type Path, type Shape } from './shape.ts'

/** The columns of a line that remain for a field of a feed. */
const WIDTH = 108
const UUID = /^a\{id\}-a000-4000-8000-[\da-f]{12}$/

/** The fields that vary between records apart from the id. */
export interface Variety {
  readonly amounts?: readonly Path[] | undefined
}

export interface RowCode {
  readonly table: string
  readonly code: string
}

export class FeedCode {
  private readonly shapes: readonly Shape[]
  private readonly options: FeedCodeOptions
  private readonly uuids: string[] = []

  constructor(shapes: Shape | readonly Shape[], options: FeedCodeOptions = {}) {
    this.shapes = Array.isArray(shapes) ? shapes : [shapes as Shape]
    this.options = options
  }

  /** @param rows the seeded rows of each shape */
  fields(rows: readonly (readonly SeededRow[])[] = []): Code {
    const { shapes } = this
    const own = shapes.map((_, at) => (rows[at] ?? []).filter(({ isShared }) => !isShared))
    const value = this.written('value', WIDTH - 'value: id => ()'.length)
    const hasHeaders = shapes.some(shape => fieldsOf(shape, 'headers').length > 0)
    const headers = hasHeaders ? this.written('headers', WIDTH - 20) : undefined
    const key = shapes.some(shape => shape.has('key')) ? this.written('key') : undefined
    const seeds = own.map((all, at) =>
      seedCode([...new Set(all.map(({ table }) => table))], this.rowCodes(all, shapes[at])),
    )
    return {
      ...(key !== undefined && { key: functionOfId(key) }),
      ...(headers !== undefined && { headers: usesId(headers) ? functionOfId(headers) : headers }),
      value: functionOfId(value),
      ...(own.flat().length > 0 && { seed: functionOfId(inTurn(seeds, WIDTH - 15)) }),
    }
  }

  /**
   * Returns the code of `responses`, or undefined if `{}` will do as the response to every call. The longest pattern
   * comes first, because the first match wins.
   */
  responses(): string | undefined {
    const calls = fieldsOf(this.shapes[0]!, 'responses').toSorted(([a], [b]) => b.length - a.length)
    const parts = calls.map(([call, path]) => `${quoted(call)}: ${this.written(path, WIDTH - call.length)}`)
    return parts.length === 0 ? undefined : bracketed(parts, '{}', WIDTH - 8)
  }

  rowCodes(rows: readonly SeededRow[], shape = this.shapes[0]!): readonly RowCode[] {
    return rows.map(({ table, path }) => ({ table, code: this.written(path, WIDTH - table.length - 6, [shape]) }))
  }

  private written(path: Path, width = WIDTH, shapes = this.shapes): string {
    const fieldIn = (shape: Shape): Field => shape.get(path) ?? (path === 'key' ? constant(null) : OBJECT)
    const namesIn = (shape: Shape): string =>
      String(
        fieldsOf(shape, path)
          .map(([name]) => name)
          .sort(),
      )
    const shape = shapes[0]!
    const field = fieldIn(shapes[0]!)
    if (shapes.some(other => !isSame(fieldIn(other), field) || namesIn(other) !== namesIn(shape)))
      return inTurn(
        shapes.map(one => this.written(path, width - 4, [one])),
        width,
      )
    if (field.is === 'id') return 'id'
    if (field.is === 'text') return this.template(field.template)
    if (field.is === 'constant') return this.constant(path, field.value)
    const parts = fieldsOf(shape, path).map(([name, inner]) => {
      const code = this.written(inner, innerWidth(name, inner), shapes)
      return field.is === 'list' ? code : propertyCode(name, code)
    })
    if (field.is === 'json') return `JSON.stringify(${bracketed(parts, '{}', width - 16)})`
    return bracketed(parts, field.is === 'list' ? '[]' : '{}', width)
  }

  private constant(path: Path, value: unknown): string {
    if (typeof value === 'string') return quoted(value)
    const isAmount = typeof value === 'number' && this.options.amounts?.includes(path) && amountValues(value) > 1
    return isAmount ? `${value} - (id % ${amountValues(value)})` : String(value)
  }

  private template(template: string): string {
    if (template === ID) return 'String(id)'
    const uuid = (found: string): string => {
      if (!this.uuids.includes(found)) this.uuids.push(found)
      const variant = this.options.keepsUuids ? Number.parseInt(found.slice(-12), 16) : this.uuids.indexOf(found)
      return variant === 0 ? 'uuidOf(id)' : `uuidOf(id, ${variant})`
    }
    if (UUID.test(template)) return uuid(template)
    const escaped = template.replace(/[\\`]|\$(?=\{)/g, '\\$&')
    const parts = new RegExp(String.raw`${UUID.source.slice(1, -1)}|\{id\}`, 'g')
    return `\`${escaped.replace(parts, found => `\${${found === ID ? 'id' : uuid(found)}}`)}\``
  }
}

interface FeedCodeOptions extends Variety {
  /** Keeps the variant numbers of UUIDs instead of renumbering them, because a file of samples has the same UUIDs. */
  readonly keepsUuids?: boolean
}

/** Generates a `seed` that lists the rows by table. */
export function seedCode(tables: readonly string[], rows: readonly RowCode[]): string {
  const entries = tables.map(table => {
    const codes = rows.flatMap(row => (row.table === table ? row.code : []))
    return `${tableText(table)}: ${codes.length === 1 ? codes[0] : bracketed(codes, '[]', WIDTH - 20)}`
  })
  return bracketed(entries, '{}', WIDTH - 15)
}

const propertyCode = (name: string, code: string): string => (code === name ? code : `${keyText(name)}: ${code}`)

/** The columns of a line that remain for the value of a property. */
const innerWidth = (name: string, path: Path): number => WIDTH - 8 - name.length - 2 * path.split('\t').length

const tableText = (table: string): string => keyText(table.replaceAll('"', ''))

const inTurn = (codes: readonly string[], width: number): string =>
  new Set(codes).size === 1 ? codes[0]! : `${bracketed(codes, '[]', width - 10)}[id % ${codes.length}]`

const usesId = (code: string): boolean => /\bid\b(?!:)/.test(code.replace(/'(?:[^'\\]|\\.)*'/g, ''))

const functionOfId = (code: string): string =>
  `${usesId(code) ? 'id' : '()'} => ${code.startsWith('{') ? `(${code})` : code}`

function bracketed(parts: readonly string[], [open, close]: string, width: number): string {
  const space = open === '{' && parts.length > 0 ? ' ' : ''
  const line = `${open}${space}${parts.join(', ')}${space}${close}`
  if (line.length <= width && !line.includes('\n')) return line
  return [open, ...parts.map(part => `${part},`.replace(/^/gm, '  ')), close].join('\n')
}
