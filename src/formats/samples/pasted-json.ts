/** Finds the JSON values in text that was copied from a terminal or a chat, among prompts, logs and code fences. */
import { parseExactly } from '../../base/files/exact-json.ts'
import { checkLimit } from '../../base/files/input-limits.ts'
import { TrialError } from '../../base/trial-error.ts'

export interface PastedValue {
  readonly json: string
  readonly line: number
  /** What precedes it in its line, such as a key. */
  readonly columns: readonly string[]
}

const SCALAR = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y
/** Logs and prompts begin with a bracket, too: `[2024-01-31 ...]`, `[ada@host ~]$`. */
const OPENING = /\{|\[\s*(?:[[\]{"]|(?:-?\d[\d.eE+-]*|true|false|null)\s*(?:,|\][ \t,]*$))/my
/** Skipping a line of damaged JSON could turn the objects inside it into samples. */
const FRAGMENT = /["}\]]/y
/** Chats and wikis indent with no-break spaces. */
const STRING_OR_NO_BREAK_SPACE = /("[^"\\]*(?:\\.[^"\\]*)*")|\u00a0/g
const BETWEEN_VALUES = /[ \t,]*/y
const BETWEEN_ITEMS = /\s*,?\s*/y
/** With the prompt of the console producer, which is also a quotation in Markdown. */
const INDENTATION = /[\s>,]*/y
const LINE_WITH_OBJECT = /^[ >]*\[?\{|\t\{/m
const TABBED_COLUMNS = /^(.*)\t(?=[{[])/
const KEY_AND_SEPARATOR = /^(\w[^\s{[]*?) ?[-:;,|=#~] ?(?=[{[])/

export class PastedJson {
  /** The numbers of the lines so far that have text but no value. */
  readonly skipped: number[] = []
  private readonly text: string
  private readonly file: string
  private readonly isCut: boolean
  private at = 0
  private line: number

  /** @param isCut the text is only the start of the file, so its last value may be incomplete */
  constructor(text: string, file: string, isCut: boolean, firstLine = 1) {
    this.line = firstLine
    this.text = text
    this.file = file
    this.isCut = isCut
  }

  /** A list that is the only value stands for its items. @throws TrialError('input') */
  *values(): Generator<PastedValue> {
    const values = this.outerValues()
    const first: PastedValue | undefined = values.next().value
    if (first === undefined) return
    const second: PastedValue | undefined = values.next().value
    if (second === undefined && first.json.startsWith('[') && first.columns.length === 0)
      return yield* new PastedJson(first.json, this.file, this.isCut, first.line).items()
    let last = first
    for (let next = second; next !== undefined; next = values.next().value) {
      yield last
      last = next
    }
    if (!this.isCut) yield last
  }

  /** @throws TrialError('input') */
  parse({ json, line }: PastedValue): unknown {
    const plain = json.includes('\u00a0') ? json.replace(STRING_OR_NO_BREAK_SPACE, (_, text = ' ') => text) : json
    const data = parseExactly(plain, this.file)
    if (data === undefined) throw this.notJson(line)
    return data
  }

  private *outerValues(): Generator<PastedValue> {
    const { text } = this
    const hasObjects = LINE_WITH_OBJECT.test(text)
    for (this.skip(INDENTATION); this.at < text.length; this.skip(INDENTATION)) {
      const { line } = this
      const rest = this.restOfLine()
      if (this.match(SCALAR) === rest.trimEnd()) {
        const json = this.take(this.at + rest.length)
        // Beside objects in the output of commands, a lone number is a status or a count.
        if (hasObjects && this.skipped.length > 0) this.skipped.push(line)
        else yield { json, line, columns: [] }
        continue
      }
      const columns = this.columns(rest)
      if (this.match(OPENING) === undefined) {
        if (this.match(FRAGMENT) !== undefined && !(this.isCut && text.endsWith(rest))) throw this.notJson(line)
        this.skipped.push(line)
        this.take(this.at + this.restOfLine().length)
      }
      for (; this.match(OPENING) !== undefined; this.skip(BETWEEN_VALUES))
        yield { line: this.line, json: this.take(this.endOfValue()), columns }
    }
  }

  /** Moves past the columns before the value of this line. */
  private columns(line: string): readonly string[] {
    if (this.match(OPENING) !== undefined) {
      // A key may be JSON, too.
      const length = this.endOfValue() - this.at
      if (!/^[\t:;|-][{[]/.test(line.slice(length))) return []
      return [this.take(this.at + length + 1).slice(0, -1)]
    }
    const [all = '', columns] = TABBED_COLUMNS.exec(line) ?? KEY_AND_SEPARATOR.exec(line) ?? []
    this.take(this.at + all.length)
    return columns?.split('\t') ?? []
  }

  private *items(): Generator<PastedValue> {
    this.take(1)
    for (this.skip(BETWEEN_ITEMS); this.text[this.at] !== ']'; this.skip(BETWEEN_ITEMS)) {
      const { line } = this
      const json = this.take(this.endOfValue())
      if (this.at === this.text.length && this.isCut) return
      if (this.at === this.text.length) throw this.notJson(line)
      yield { json, line, columns: [] }
    }
  }

  /** Only matches brackets; `parse` checks the syntax. A value that is not closed ends with the text. */
  private endOfValue(): number {
    const { text } = this
    const scalar = this.match(SCALAR)
    if (scalar !== undefined) return this.at + scalar.length
    for (let at = this.at, depth = 0, isInString = false; at < text.length; at++) {
      const sign = text[at]
      if (sign === '"') isInString = !isInString
      else if (isInString && sign === '\n') throw this.notJson(this.line)
      else if (isInString) at += sign === '\\' ? 1 : 0
      else if (sign === '{' || sign === '[') checkLimit('depth', ++depth, this.file)
      else if ((sign === '}' || sign === ']') && --depth === 0) return at + 1
    }
    return text.length
  }

  private restOfLine(): string {
    const end = this.text.indexOf('\n', this.at)
    return this.text.slice(this.at, end < 0 ? undefined : end)
  }

  private match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.at
    return pattern.exec(this.text)?.[0]
  }

  private skip(pattern: RegExp): void {
    this.take(this.at + this.match(pattern)!.length)
  }

  private take(end: number): string {
    const taken = this.text.slice(this.at, end)
    for (let at = taken.indexOf('\n'); at >= 0; at = taken.indexOf('\n', at + 1)) this.line++
    this.at = end
    return taken
  }

  private notJson(line: number): TrialError {
    const hint =
      'copy the whole value. JSON allows no single quotes, comments or NaN, and no comma after the last field'
    return new TrialError('input', `the value that begins in line ${line} of '${this.file}' is not JSON`, hint)
  }
}
