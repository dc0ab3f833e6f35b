/** Finds the environment variables that a service reads, and what each is for. */
import type { Place } from './project.ts'
import { type Code, placeOf, type Sources } from './sources.ts'
import { calledName, isCall, isWrapper, nameOf, part, parts, type SyntaxNode, valueAt } from './syntax.ts'
import { isEnvironment, VARIABLE } from './definitions.ts'
import type { Values } from './values.ts'
import type { Variables } from './variables.ts'

export interface ReadVariable {
  readonly name: string
  readonly place: Place
  /** Its value is split into a list. */
  readonly isList: boolean
  /** The program has no default for it. */
  readonly isNeeded: boolean
}

/** @param variables takes the defaults that schemas have, as in `z.object({ TOPIC: z.string().default('orders') })` */
export function findReads(
  sources: Sources,
  values: Values,
  variables: Variables,
  files: readonly string[],
): readonly ReadVariable[] {
  const found = new Map<string, ReadVariable>()
  const add = (name: string, code: Code, isList: boolean, isNeeded: boolean): void => {
    const known = found.get(name)
    found.set(name, {
      name,
      place: known?.place ?? placeOf(code),
      isList: isList || known?.isList === true,
      isNeeded: isNeeded && known?.isNeeded !== false,
    })
  }
  for (const file of files) {
    const tree = sources.tree(file)
    for (const node of tree?.nodes ?? []) {
      const code = { file, node }
      for (const field of schemaFields(node)) {
        const rules = callsIn(part(field, 'value')!)
        const fallback = rules.find(({ name }) => name === 'default')?.call ?? rules[0]!.call
        const [given] = parts(fallback, 'arguments')
        const value =
          given?.type === 'ObjectExpression' ? (valueAt(given, 'default') ?? valueAt(given, 'devDefault')) : given
        const name = nameOf(part(field, 'key'))!
        if (value !== undefined) variables.suggest(name, values.texts({ file, node: value }))
        const isOptional = value !== undefined || rules.some(rule => /^(?:optional|nullish|catch)$/.test(rule.name))
        add(
          name,
          { file, node: field },
          rules.some(rule => /^(?:split|transform)$/.test(rule.name)),
          !isOptional,
        )
      }
      for (const property of unpackedFields(node)) {
        const isNeeded = part(property, 'value')?.type !== 'AssignmentPattern'
        add(nameOf(part(property, 'key'))!, { file, node: property }, false, isNeeded)
      }
      const name = values.variableOf(code)
      if (name === undefined) continue
      const { isSplit, hasDefault } = useOf(node, tree!.parents)
      add(name, code, isSplit, !hasDefault && !(isCall(node) && parts(node, 'arguments').length > 1))
    }
  }
  return [...found.values()]
}

/** What happens to a value that was read. */
function useOf(node: SyntaxNode, parents: ReadonlyMap<SyntaxNode, SyntaxNode>) {
  let isSplit = false
  let hasDefault = false
  for (let inner = node, outer = parents.get(node); outer !== undefined; inner = outer, outer = parents.get(outer)) {
    const decides = outer.type === 'ConditionalExpression' ? 'test' : outer.type === 'LogicalExpression' ? 'left' : ''
    if (decides !== '' && part(outer, decides) === inner) hasDefault = true
    else if (nameOf(part(outer, 'property')) === 'split') isSplit = true
    else if (outer.type === 'BinaryExpression' || outer.type === 'IfStatement' || outer.type === 'UnaryExpression')
      hasDefault = true
    else if (!isWrapper(outer)) break
  }
  return { isSplit, hasDefault }
}

/** `const { KAFKA_TOPIC, PORT = 3000 } = process.env` */
function unpackedFields(node: SyntaxNode): readonly SyntaxNode[] {
  const init = node.type === 'VariableDeclarator' ? part(node, 'init') : undefined
  if (init === undefined || !isEnvironment(init)) return []
  return parts(part(node, 'id'), 'properties').filter(one => nameOf(part(one, 'key')) !== undefined)
}

/** Fields of a schema for the environment: `PORT: z.coerce.number()`, `PORT: num({ default: 3000 })` */
function schemaFields(node: SyntaxNode): readonly SyntaxNode[] {
  if (!isCall(node) || !/^(?:object|cleanEnv|createEnv|Object|envsafe)$/.test(calledName(node) ?? '')) return []
  return parts(node, 'arguments')
    .flatMap(given => parts(given, 'properties'))
    .filter(one => VARIABLE.test(nameOf(part(one, 'key')) ?? '') && callsIn(part(one, 'value')).length > 0)
}

/** The calls of a chain, the last one first: `z.string().default('x')` -> default, string. */
export function callsIn(node: SyntaxNode | undefined): readonly { readonly name: string; readonly call: SyntaxNode }[] {
  if (node === undefined || !isCall(node)) return []
  return [{ name: calledName(node) ?? '', call: node }, ...callsIn(part(part(node, 'callee'), 'object'))]
}
