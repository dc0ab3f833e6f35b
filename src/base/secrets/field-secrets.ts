/**
 * Masks weak credentials, such as a PIN, beside the name of their field. Elsewhere the same digits or the same word may
 * be an amount or a user's name, which a report must show.
 */
import { literalPattern } from './spellings.ts'

/** What may stand between a name and its value in JSON, a form, a header or an inspected object, also if escaped. */
const QUOTES = String.raw`(?:[\s"'\\[]|%2[027])*`
const ASSIGNS = String.raw`${QUOTES}(?:=>?|:|%3[AD])${QUOTES}(?:\{${QUOTES}\w+${QUOTES}:${QUOTES})?`
const WORD_START = String.raw`(?<=^|[^a-z\d]|%[\da-f]{2}|\\[nrt])`
const WORD_END = String.raw`(?![a-z\d])`
/** The parameters of a statement may follow on later lines. The rest of a long log has nothing to do with it. */
const REST = '[^]{0,2000}\\S*'

/** `cardPin` and `card_pin` are the same field. */
const namePattern = (name: string): string =>
  name
    .split(/[^A-Za-z\d]+|(?<=[a-z])(?=[A-Z])/)
    .filter(Boolean)
    .join('[_.-]?')

export class FieldSecret {
  /** The values, by their spellings in lower case. */
  private readonly byForm: ReadonlyMap<string, string>
  private readonly field: RegExp
  private readonly values: RegExp
  private readonly assigned: RegExp
  private readonly mentioned: RegExp

  constructor(name: string, values: readonly string[]) {
    const formsOf = (value: string) => [value, encodeURIComponent(value), JSON.stringify(value).slice(1, -1)]
    const longestFirst = [...new Set(values.flatMap(formsOf))].sort((a, b) => b.length - a.length)
    const field = namePattern(name)
    const value = `(?:${longestFirst.map(literalPattern).join('|')})${WORD_END}`
    const maskEnd = String.raw`(?:~\d+)?\]`
    this.byForm = new Map(values.flatMap(one => formsOf(one).map(form => [form.toLowerCase(), one])))
    this.field = new RegExp(`${field}$`, 'i')
    this.values = new RegExp(`(?<!\\[(?=${field}${maskEnd}))(?<!\\[${field}~)${WORD_START}${value}`, 'gi')
    this.assigned = new RegExp(
      `(${field}${ASSIGNS})(?!${field}${maskEnd})(${value}(?:${QUOTES},${QUOTES}${value})*)`,
      'gi',
    )
    this.mentioned = new RegExp(`(${WORD_START}${field}${WORD_END})(?!${maskEnd}|${ASSIGNS}[\\w*{])(${REST})`, 'gi')
  }

  isNamed(field: string): boolean {
    return this.field.test(field)
  }

  /** @param field the name under which the whole text stands, if any */
  hide(text: string, field: string, maskOf: (value: string, length: number) => string): string {
    const hideAll = (part: string): string =>
      part.replace(this.values, form => maskOf(this.byForm.get(form.toLowerCase())!, form.length))
    if (this.isNamed(field)) return hideAll(text)
    const hideAfter = (_: string, name: string, rest: string): string => name + hideAll(rest)
    // A list of columns, a path or a sentence names the field somewhere before its value.
    return text.replace(this.assigned, hideAfter).replace(this.mentioned, hideAfter)
  }
}
