/** Finds all mutants of a source, with the edits that put each behind a switch (switches.ts), and draws among them. */
import { createHash } from 'node:crypto'
import type { Node } from 'oxc-parser'
import { readsSwitch, type Scope } from './scope.ts'
import { around, bare, below, between, type Edit, isFunction, lastName, type Source } from './syntax.ts'

type Kind = 'condition-forced' | 'operand-left-out' | 'comparison-shifted' | 'check-left-out' | 'write-left-out'

export interface Mutant {
  readonly path: string
  readonly line: number
  readonly inFunction: string
  readonly kind: Kind
  readonly text: string
}

export interface Site {
  readonly mutant: Mutant
  /** @param id the number of the mutant's switch */
  readonly edits: (id: number) => Edit[]
}

type Change = Pick<Mutant, 'kind' | 'text'> & Pick<Site, 'edits'>

const SHIFTED: Readonly<Record<string, string>> = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' }
const CHECK = /^(check|validate|verify|require|ensure|throwIf|maybeThrow)/
/** Methods of `Map` and `Set`, of which the switch can tell whether the call changes anything. */
const OF_COLLECTIONS = new Set(['set', 'add', 'delete', 'clear'])
/** Calls that are no write: waiting, pause points, and the constructor of a base class. */
const NO_WRITE = /^(super|pause|wait|sleep)/

export function sitesOf(source: Source, scope: Pick<Scope, 'has'>): Site[] {
  return source.nodes.flatMap(node => {
    const changes = scope.has(node) ? changesAt(source, node) : []
    const inFunction = changes.length === 0 ? '' : source.functionAround(node)
    // Code outside of functions runs once, before any switch is set.
    if (changes.length === 0 || !source.outwards(node).some(isFunction)) return []
    const place = { path: source.path, line: source.lineAt(node.start), inFunction }
    return changes.map(({ edits, ...change }) => ({ mutant: { ...place, ...change }, edits }))
  })
}

/** All sites in the order of the draw. A mutant keeps its rank when other code changes. */
export function draw(sites: readonly Site[], seed: string): Site[] {
  const seen = new Map<string, number>()
  return sites
    .map(site => {
      const { line: _line, ...rest } = site.mutant
      const name = JSON.stringify(rest)
      seen.set(name, (seen.get(name) ?? 0) + 1)
      return {
        site,
        rank: createHash('sha256')
          .update(`${seed}\0${name}\0${seen.get(name)}`)
          .digest('hex'),
      }
    })
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ site }) => site)
}

function changesAt(source: Source, node: Node): Change[] {
  if (node.type === 'ExpressionStatement') return statementLeftOut(source, node, node.expression)
  if (readsSwitch(source, node)) return []
  const parent = source.parentOf(node)
  const isTest = (parent?.type === 'IfStatement' || parent?.type === 'ConditionalExpression') && parent.test === node
  return [...(isTest ? forced(source, node) : []), ...operandLeftOut(source, node), ...shifted(source, node)]
}

function forced(source: Source, test: Node): Change[] {
  return [true, false]
    .filter(value => !breaksTypes(test, value))
    .map(value => ({
      kind: 'condition-forced',
      text: `always ${value}: ${source.excerpt(test, 160)}`,
      edits: id => around(test, `$m.force(${id},${value},`, ')'),
    }))
}

/** In `a && b` an operand becomes true, in `a || b` false. */
function operandLeftOut(source: Source, node: Node): Change[] {
  const parent = source.parentOf(node)
  if (parent?.type !== 'LogicalExpression' || parent.operator === '??') return []
  const isOfChain = (one: Node): boolean => one.type === 'LogicalExpression' && one.operator === parent.operator
  const outer = source.outwards(parent)
  const chain = outer[outer.findIndex(one => !isOfChain(one)) - 1]!
  const value = parent.operator === '&&'
  if (isOfChain(node) || !isCondition(source, chain) || breaksTypes(node, value)) return []
  return [
    {
      kind: 'operand-left-out',
      text: `without \`${source.excerpt(node)}\`: ${source.excerpt(chain, 160)}`,
      edits: id => [
        ...around(chain, `$m.decided(${id},${value},`, ')'),
        ...around(node, `$m.operand(${id},${value},`, ')'),
      ],
    },
  ]
}

/** Tells `a || b` as a condition from `a || b` as a default value. */
function isCondition(source: Source, chain: Node): boolean {
  const parent = source.parentOf(chain)!
  if ('test' in parent && parent.test === chain) return true
  const isBoolean = (node: Node): boolean =>
    node.type === 'BinaryExpression'
      ? /^([!=]==|[<>]=?|in|instanceof)$/.test(node.operator)
      : (node.type === 'UnaryExpression' && node.operator === '!') ||
        /^(is|has|may|can|includes|some|every)/.test(lastName(node) ?? '')
  const leaves = below(chain, ({ type }) => type !== 'LogicalExpression' && type !== 'ParenthesizedExpression')
  return leaves.some(isBoolean)
}

/** True if the value would let a variable that is undefined pass as present: the compiler refuses such a change. */
function breaksTypes(test: Node, value: boolean): boolean {
  const node = bare(test)
  if (node.type === 'LogicalExpression')
    return (node.operator === '&&') === value && [node.left, node.right].some(side => breaksTypes(side, value))
  if (node.type !== 'BinaryExpression' || node.left.type !== 'Identifier') return false
  const isAbsence = lastName(node.right) === 'undefined' || (node.right.type === 'Literal' && node.right.value === null)
  return isAbsence && node.operator === (value ? '!==' : '===')
}

function shifted(source: Source, node: Node): Change[] {
  if (node.type !== 'BinaryExpression' || !Object.hasOwn(SHIFTED, node.operator)) return []
  const parent = source.parentOf(node)
  // The bound of a counting loop is no guard.
  if (parent?.type === 'ForStatement' && parent.test === node) return []
  return [
    {
      kind: 'comparison-shifted',
      text: `${SHIFTED[node.operator]} for ${node.operator}: ${source.excerpt(node, 160)}`,
      edits: id => [...around(node, `$m.compare(${id},'${node.operator}',`, ')'), between(node.left, node.right, ',')],
    },
  ]
}

function statementLeftOut(source: Source, statement: Node, expression: Node): Change[] {
  const node = bare(expression)
  // What a constructor does is initialization.
  if (source.nameOf(source.outwards(statement).find(isFunction) ?? statement) === 'constructor') return []
  const change = (kind: Kind, edits: Site['edits']): Change[] => [{ kind, text: source.excerpt(node, 160), edits }]
  const skipped: Site['edits'] = id => around(statement, `{if(!$m.acts(${id})){`, '}}')
  if (node.type === 'UpdateExpression') return isField(node.argument) ? change('write-left-out', skipped) : []
  if (node.type === 'AssignmentExpression') {
    const { left, right, operator } = node
    if (!isField(left) || lastName(left) === 'cause') return []
    const old = source.textOf(left)
    const computed = operator === '=' ? '' : `${old} ${operator.slice(0, -1)}`
    return change('write-left-out', id => [
      between(left, right, `=$m.write(${id},${old},${computed}(`),
      { start: right.end, end: right.end, text: '))', closes: true, width: node.end - node.start },
    ])
  }
  if (node.type !== 'CallExpression') return []
  const { callee } = node
  const name = callee.type === 'Super' ? 'super' : (lastName(node) ?? '')
  if (NO_WRITE.test(name) || readsSwitch(source, callee)) return []
  if (CHECK.test(name) && !name.startsWith('checkpoint'))
    return change('check-left-out', id => around(statement, 'try{', `}catch($e){if(!$m.acts(${id}))throw $e}`))
  if (callee.type === 'MemberExpression' && OF_COLLECTIONS.has(name) && expression === node)
    return change('write-left-out', id => around(callee.object, `$m.collection(${id},`, ')'))
  return change('write-left-out', skipped)
}

/** A property that can be read twice without an effect. */
function isField(node: Node): boolean {
  const isPlain = ({ type }: Node): boolean => /^(Member|This|TSNonNull)Expression$|^(Identifier|Literal)$/.test(type)
  return node.type === 'MemberExpression' && below(node).every(isPlain)
}
