/** The columns of Django's and SQLAlchemy's models, for a program that hands a whole record to one of them. */
import { type Path, pathOf } from '../records/shape.ts'
import { callsOf } from './source-text.ts'

const MODEL = /^class (\w+)\([^)]*\):[ \t]*\n((?:[ \t].*\n?|\n)*)/gm
const COLUMN = /^\s+(\w+)\s*=\s*(?:models\.(\w+)Field|(?:\w+\.)?Column)\((?:\w+\.)?(\w*)(.*)/gm
/** The database fills these. */
const GENERATED = /auto_now|default\s*=|^(?:Big|Small)?Auto/

/** @returns by model and column its type, in words that `ofType` knows, and whether a record must have it */
function modelsIn(code: string) {
  const columnsOf = (body: string) =>
    [...body.matchAll(COLUMN)].map(([line, name, ofDjango, ofAlchemy]) => {
      const type = (ofDjango ?? ofAlchemy!).replace(/^(?:Char|Slug)$/, 'string').replace(/^Positive\w+/, 'int')
      const isNeeded = !GENERATED.test(line) && !GENERATED.test(type)
      return [name!, { type: type === 'Date' ? 'day' : type === 'JSON' ? 'object' : type, isNeeded }] as const
    })
  return new Map([...code.matchAll(MODEL)].map(([, name, body]) => [name!, new Map(columnsOf(body!))]))
}

/**
 * @param pathAt the part of the record that an expression stands for
 * @returns the fields that go into columns, each with its type unless its name says more
 */
export function* modelFieldsIn(
  code: string,
  pathAt: (expression: string) => Path | undefined,
): Iterable<readonly [Path, string | undefined]> {
  const models = modelsIn(code)
  for (const { match, args } of callsOf(code, /\b([A-Z]\w*)(?:\.objects\.\w+)?\(/g)) {
    const given = new Map(args.map(arg => [/^\w+(?=\s*=)|^\*\*/.exec(arg)?.[0], arg.replace(/^\w+\s*=\s*|^\*\*/, '')]))
    const whole = pathAt(given.get('**') ?? given.get('defaults') ?? '')
    for (const [name, { type, isNeeded }] of models.get(match[1]!) ?? []) {
      const path = given.has(name) ? pathAt(given.get(name)!) : isNeeded && whole && pathOf(whole, name)
      if (path && path !== 'value' && !/^(?:string|text|object)$/i.test(type)) yield [path, type]
      else if (path && !given.has(name)) yield [path, undefined]
    }
  }
}
