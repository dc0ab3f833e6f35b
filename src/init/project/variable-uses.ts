/**
 * Analyses how the source code of a Node.js service uses its environment variables, so that `trial init` can tell which
 * variables need a value, and in which form.
 */
import { variableReadBy } from '../command/source-settings.ts'
import type { ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, type Expression, isComparison, isOperation, partsOf, stringsAmong } from '../parsers/code/syntax.ts'

export const VARIABLE_NAME = /\b[A-Z][A-Z\d]*(?:_[A-Z\d]+)+\b|\b[A-Z]{3,}\b/g

/**
 * Returns the outermost expression that passes on the value of `use`.
 * @param isConverted true to also pass through a call such as `Number(a)`
 */
function outermost(use: Expression, isConverted = false): Expression {
  const { parent } = use
  const isLast = parent?.items.at(-1) === use
  const isPassedOn = isOperation(parent, '||', '??', '&&') || (isConverted && parent?.is === 'call')
  return parent?.is === 'cast' || (isLast && isPassedOn) ? outermost(parent!, isConverted) : use
}

export class VariableUses {
  /** All words of the source that look like variable names, in the order of the files. */
  readonly names: ReadonlySet<string>
  private readonly code: ProgramCode

  constructor(code: ProgramCode) {
    this.code = code
    this.names = new Set(code.words.flatMap(word => word.match(VARIABLE_NAME) ?? []))
  }

  /** The variables that the code clearly reads, directly or through a helper such as `required('A')`. */
  get read(): readonly string[] {
    const names = this.code.expressions.flatMap(
      one =>
        variableReadBy(this.code, one)?.name ??
        (/^(?:get|require|must)/.test(calleeOf(one)) ? stringsAmong([one.items[0]]) : []),
    )
    return [...new Set([...names.filter(name => this.names.has(name)), ...this.databaseUrls])]
  }

  /** The variables that Sequelize's `use_env_variable` names. */
  get databaseUrls(): readonly string[] {
    return stringsAmong(this.code.valuesNamed(/^use_env_variable$/))
  }

  /** True if the variable is read, or appears as a string, a key or a typed field, as in a validator's schema. */
  isDeclared(name: string): boolean {
    return (
      this.usesOf(name).some(({ is, of }) => (is === 'member' ? of?.text === 'env' : is !== 'name')) ||
      this.rulesOf(name).length > 0 ||
      this.code.variables.some(one => one.name === name && one.type !== undefined)
    )
  }

  /**
   * True if the code can do without the variable, as in `process.env.A ?? 'a'`, `get('A', 'a')`, `{ A = 'a' } =
   * process.env` and `A: z.string().default('a')`.
   */
  hasDefault(name: string): boolean {
    const isValue = (one: Expression | undefined): boolean =>
      one !== undefined && !(one.is === 'string' && (one.text === '' || /^[A-Z]+_/.test(one.text)))
    const isOfRule = ({ text, named }: Expression): boolean =>
      [text, ...named.keys()].some(word => /default|optional/i.test(word))
    return (
      this.usesOf(name).some(use => {
        const [first, second] = use.is === 'call' ? use.items : []
        if (first?.text === name && isValue(second) && second!.text !== 'true') return true
        const whole = outermost(use, true)
        const { parent } = whole
        if (isOperation(parent, '||', '??', '=')) return parent!.items[0] === whole && isValue(parent!.items[1])
        return isComparison(parent) || (isOperation(parent, 'if') && parent!.items[1] === whole)
      }) ||
      this.rulesOf(name).flatMap(partsOf).some(isOfRule) ||
      // The default may also be the initial value of a field in a class that a validator fills.
      this.code.types.some(({ fields }) =>
        fields?.some(one => one.name === name && ['string', 'number', 'boolean'].includes(one.value?.is ?? '')),
      )
    )
  }

  /** True if the variable is used as a condition, as in `if (process.env.A)` and `process.env.A && b`. */
  isCondition(name: string): boolean {
    return this.usesOf(name).some(use => isOperation(outermost(use).parent, 'test', '&&'))
  }

  /** True if the value is split at commas: directly, by its validator, or after it was assigned to another name. */
  isList(name: string): boolean {
    const uses = this.usesOf(name)
    const splits = this.code.commaSplits
    const hasUse = (whole: Expression): boolean => partsOf(whole).some(part => uses.includes(part))
    const isAlias = (one: Expression): boolean =>
      this.code.valuesOf(one).some(value => value.is !== 'list' && value.is !== 'object' && hasUse(value))
    return (
      splits.some(({ of }) => hasUse(of!) || (of!.of !== undefined && isAlias(of!.of))) ||
      this.rulesOf(name).some(rule => partsOf(rule).some(part => splits.includes(part)))
    )
  }

  /** True if the program appends a path to the value. */
  isPrefix(name: string): boolean {
    return this.usesOf(name).some(use => {
      const whole = outermost(use)
      const items = isOperation(whole.parent, '+') ? whole.parent!.items : []
      return stringsAmong([items[items.indexOf(whole) + 1]]).some(text => text.startsWith('/'))
    })
  }

  /** Finds the uses of a variable: `env.A`, `env['A']`, `get('A')`, or `A` by itself. */
  private usesOf(name: string): readonly Expression[] {
    return this.code.expressions.flatMap(one => {
      if (one.text !== name) return []
      return one.is === 'string' && (one.parent?.is === 'call' || one.parent?.is === 'index') ? one.parent : one
    })
  }

  /** Returns the values of object keys that are named like the variable, such as the rules of a validator. */
  private rulesOf(name: string): readonly Expression[] {
    return this.code.expressions.flatMap(({ named }) => named.get(name) ?? [])
  }
}
