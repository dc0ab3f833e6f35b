/** Writes a shape as the fields of a feed, as a person would. */
import { keyText, quoted } from '../config-text.ts'
import type { Code } from '../draft.ts'
import type { SeededRow } from './rows.ts'
import { fieldsOf, ID, type Path, type Shape } from './shape.ts'

/** What is left of a line for a field of a feed. */
const WIDTH = 108
const UUID = /^a\{id\}-a000-4000-8000-[\da-f]{12}$/

export class FeedCode {
  private readonly shape: Shape
  private readonly uuids: string[] = []

  constructor(shape: Shape) {
    this.shape = shape
  }

  fields(rows: readonly SeededRow[]): Code {
    const { shape } = this
    const own = rows.filter(({ isShared }) => !isShared)
    const value = this.written('value', WIDTH - 'value: id => ()'.length)
    const headers = fieldsOf(shape, 'headers').length > 0 ? this.written('headers', WIDTH - 20) : undefined
    return {
      ...(shape.has('key') && { key: ofId(this.written('key')) }),
      ...(headers !== undefined && { headers: usesId(headers) ? ofId(headers) : headers }),
      value: ofId(value),
      ...(own.length > 0 && { seed: ofId(this.seed(own)) }),
    }
  }

  /** Undefined: `{}` will do for all calls. The first pattern that matches counts, so the longest comes first. */
  responses(): string | undefined {
    const calls = fieldsOf(this.shape, 'responses').toSorted(([a], [b]) => b.length - a.length)
    const parts = calls.map(([call, path]) => `${quoted(call)}: ${this.written(path, WIDTH - call.length)}`)
    return parts.length === 0 ? undefined : listed(parts, '{}', WIDTH - 8)
  }

  /** The rows by table. */
  seed(rows: readonly SeededRow[]): string {
    const tables = [...new Set(rows.map(({ table }) => table))].map(table => {
      const texts = rows
        .filter(row => row.table === table)
        .map(({ path }) => this.written(path, WIDTH - table.length - 6))
      return `${keyText(table.replaceAll('"', ''))}: ${texts.length === 1 ? texts[0] : listed(texts, '[]', WIDTH - 20)}`
    })
    return listed(tables, '{}', WIDTH - 15)
  }

  private written(path: Path, width = WIDTH): string {
    const field = this.shape.get(path) ?? { is: 'object' }
    if (field.is === 'id') return 'id'
    if (field.is === 'constant') return typeof field.value === 'string' ? quoted(field.value) : String(field.value)
    if (field.is === 'text') return this.template(field.template)
    const parts = fieldsOf(this.shape, path).map(([name, inner]) => {
      const code = this.written(inner, WIDTH - 8 - name.length - 2 * inner.split('\t').length)
      return field.is === 'list' || code === name ? code : `${keyText(name)}: ${code}`
    })
    if (field.is === 'json') return `JSON.stringify(${listed(parts, '{}', width - 16)})`
    return listed(parts, field.is === 'list' ? '[]' : '{}', width)
  }

  private template(template: string): string {
    if (template === ID) return 'String(id)'
    const uuid = (found: string): string => {
      if (!this.uuids.includes(found)) this.uuids.push(found)
      return this.uuids[0] === found ? 'uuidOf(id)' : `uuidOf(id, ${this.uuids.indexOf(found)})`
    }
    if (UUID.test(template)) return uuid(template)
    const escaped = template.replace(/[\\`]|\$(?=\{)/g, '\\$&')
    const parts = new RegExp(String.raw`${UUID.source.slice(1, -1)}|\{id\}`, 'g')
    return `\`${escaped.replace(parts, found => `\${${found === ID ? 'id' : uuid(found)}}`)}\``
  }
}

const usesId = (code: string): boolean => /\bid\b(?!:)/.test(code.replace(/'(?:[^'\\]|\\.)*'/g, ''))

const ofId = (code: string): string => `${usesId(code) ? 'id' : '()'} => ${code.startsWith('{') ? `(${code})` : code}`

function listed(parts: readonly string[], [open, close]: string, width: number): string {
  const space = open === '{' && parts.length > 0 ? ' ' : ''
  const line = `${open}${space}${parts.join(', ')}${space}${close}`
  if (line.length <= width && !line.includes('\n')) return line
  return [open, ...parts.map(part => `${part},`.replace(/^/gm, '  ')), close].join('\n')
}
