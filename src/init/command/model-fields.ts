/**
 * Infers the fields of a record from the Django or SQLAlchemy model to which a Python program passes the record. `trial
 * init` needs this when the code names no keys, as in `Order(**payload)`.
 */
import type { ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, dottedName, type Expression, type Variable } from '../parsers/code/syntax.ts'
import { type Path, pathOf } from '../records/shape.ts'

/** A column with one of these options is filled by the database or the model. */
const GENERATING = ['auto_now', 'auto_now_add', 'default', 'server_default']
/** Maps column types to the type names that `ofType` in records/demands.ts understands. */
const TYPES: Readonly<Record<string, string>> = { Char: 'string', Slug: 'string', Date: 'day', JSON: 'object' }

function columnOf({ name, type: declared, value }: Variable) {
  const maker = calleeOf(value)
  const isOfDjango = dottedName(value).startsWith('models.') && maker.endsWith('Field')
  if (!isOfDjango && maker !== 'Column' && maker !== 'mapped_column') return []
  const given = value!.items.find(item => item.is !== 'string' && calleeOf(item) !== 'ForeignKey')
  const type = isOfDjango
    ? maker.slice(0, -'Field'.length)
    : calleeOf(given) || given?.text || declared?.arguments[0]?.name || ''
  const isNeeded = !type.endsWith('Auto') && !GENERATING.some(key => value!.named.has(key))
  return { name, type: type.startsWith('Positive') ? 'int' : (TYPES[type] ?? type), isNeeded }
}

/**
 * @param pathAt returns the part of the record that an expression stands for
 * @returns the fields that go into columns. Strings and objects get no type, since their names say more.
 */
export function* modelFieldsIn(
  code: ProgramCode,
  pathAt: (expression: Expression | undefined) => Path | undefined,
): Iterable<readonly [Path, string | undefined]> {
  const models = new Map(code.types.map(({ name, fields = [] }) => [name, fields.flatMap(columnOf)]))
  for (const call of code.calls) {
    const names = dottedName(call).split('.')
    const { named } = call
    const whole = pathAt(named.get('**') ?? named.get('defaults'))
    for (const { name, type, isNeeded } of models.get(names.at(names.at(-2) === 'objects' ? -3 : -1) ?? '') ?? []) {
      const path = named.has(name) ? pathAt(named.get(name)) : isNeeded && whole && pathOf(whole, name)
      if (path && path !== 'value' && !['str', 'string', 'text', 'object'].includes(type.toLowerCase()))
        yield [path, type]
      else if (path && !named.has(name)) yield [path, undefined]
    }
  }
}
