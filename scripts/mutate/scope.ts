/**
 * Which code is measured: the simulated servers and the reference clients in KRaft mode. Only rules leave code out,
 * never a list of places, so that nobody can tune the measure: code that only observes, assertions, and code that a
 * defect, a fix or ZooKeeper mode switches on.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Node } from 'oxc-parser'
import { bare, below, isFunction, lastName, Source } from './syntax.ts'

export const PARTS = ['broker', 'controller', 'coordinator', 'client', 'raft', 'storage', 'metadata'] as const

const LEFT_OUT_FILES = /zookeeper|\/observe-[^/]*$|-observer\.ts$/
const OBSERVING_CALLEE = /(^|\.)(observe|mark)$|(^|\.)observer\??\.\w+$|\bobservations\.push$/
const ASSERTIONS = new Set(['invariant', 'unreachable', 'defined', 'InvariantError'])
/** What a condition reads to follow a choice of the plan or of the harness, and not a rule of Kafka. */
const SWITCHES = /\b(defects|fixes|buggify|isForced|isTraced|stallsAt|newestRequests|zookeeper)\b/
/** Conditions that are false in every default trial. */
const OFF = /^[\w.]*\b((defects|fixes)\.has\(.*\)|isTraced|metadata === 'zookeeper'|includes\('zookeeper'\))$/

export function readSources(root: string): Source[] {
  return PARTS.flatMap(part =>
    readdirSync(join(root, 'src/kafka', part), { recursive: true, encoding: 'utf8' })
      .map(name => `src/kafka/${part}/${name.replaceAll('\\', '/')}`)
      .filter(path => path.endsWith('.ts') && !LEFT_OUT_FILES.test(path))
      .sort(),
  ).map(path => new Source(path, readFileSync(join(root, path), 'utf8')))
}

export const partOf = (path: string): string => path.split('/')[2]!

export const readsSwitch = (source: Source, node: Node): boolean => SWITCHES.test(source.textOf(node))

export class Scope {
  /** Names of the functions that only observe. A name counts only if all functions of that name do. */
  private readonly observing = new Set<string>()
  private readonly leftOut = new Set<Node>()

  constructor(sources: readonly Source[]) {
    this.findObservingFunctions(sources)
    for (const source of sources) {
      for (const node of source.nodes) {
        if (this.leftOut.has(source.parentOf(node)!) || this.isLeftOut(source, node)) this.leftOut.add(node)
      }
    }
  }

  has(node: Node): boolean {
    return !this.leftOut.has(node)
  }

  private findObservingFunctions(sources: readonly Source[]): void {
    const named = new Map<string, [Source, Node][]>()
    for (const source of sources) {
      for (const node of source.nodes.filter(isFunction)) {
        const name = source.nameOf(node)
        if (name !== undefined) named.set(name, [...(named.get(name) ?? []), [source, node]])
      }
    }
    for (let known = -1; known < this.observing.size;) {
      known = this.observing.size
      for (const [name, all] of named) if (all.every(one => this.onlyObserves(...one))) this.observing.add(name)
    }
  }

  private isLeftOut(source: Source, node: Node): boolean {
    if (node.type === 'CallExpression' && this.isObservation(source, node)) return true
    if (node.type === 'ExpressionStatement' && this.isObservation(source, node.expression)) return true
    if (isAssertion(node) || isSwitchedOff(source, node)) return true
    const isCompound = isFunction(node) || /^(If|For|ForOf|Switch)Statement$/.test(node.type)
    return isCompound && this.onlyObserves(source, node)
  }

  private isObservation(source: Source, given: Node): boolean {
    const node = bare(given)
    if (node.type !== 'CallExpression') return false
    return OBSERVING_CALLEE.test(source.textOf(node.callee)) || this.observing.has(lastName(node) ?? '')
  }

  /** True if the function or statement observes, and has no other effect and no result. */
  private onlyObserves(source: Source, outer: Node): boolean {
    const observes = (node: Node): boolean => this.isObservation(source, node)
    if (outer.type === 'ArrowFunctionExpression' && outer.expression) return observes(outer.body)
    const nodes = below(outer, node => observes(node) || (node !== outer && isFunction(node)))
    const acts = (node: Node): boolean => {
      if (node.type === 'ExpressionStatement') return !observes(node.expression)
      if (node.type === 'ReturnStatement' && node.argument !== null) return !observes(node.argument)
      if (/^(Return|Break|Continue)Statement$/.test(node.type)) return !isFunction(outer)
      return node.type === 'ThrowStatement' || node.type === 'YieldExpression'
    }
    // `if (set.delete(x)) observe()` also writes.
    const writes = (node: Node): boolean => node.type === 'CallExpression' && lastName(node) === 'delete'
    return nodes.some(observes) && !nodes.some(node => acts(node) || writes(node))
  }
}

/** A statement that only asserts, also behind its condition. */
function isAssertion(node: Node): boolean {
  if (node.type === 'IfStatement') return node.alternate === null && isAssertion(node.consequent)
  if (node.type === 'BlockStatement') return node.body.length === 1 && isAssertion(node.body[0]!)
  if (node.type === 'SwitchCase') return node.consequent.length === 1 && isAssertion(node.consequent[0]!)
  if (node.type === 'ReturnStatement') return node.argument !== null && lastName(node.argument) === 'unreachable'
  const value = node.type === 'ThrowStatement' ? node.argument : node.type === 'ExpressionStatement' && node.expression
  return value !== false && ASSERTIONS.has(lastName(value) ?? '')
}

/** True for a condition that the switches alone decide, and for the side of it that default trials do not take. */
function isSwitchedOff(source: Source, node: Node): boolean {
  const parent = source.parentOf(node)
  if (parent?.type === 'LogicalExpression' && parent.right === node && parent.operator !== '??')
    return valueByDefault(source, parent.left) === (parent.operator === '||')
  if (parent?.type !== 'IfStatement' && parent?.type !== 'ConditionalExpression') return false
  const value = valueByDefault(source, parent.test)
  return value !== undefined && node !== (value ? parent.consequent : parent.alternate)
}

/** The value of a condition without defects and fixes, in KRaft mode; undefined if it depends on more. */
function valueByDefault(source: Source, given: Node): boolean | undefined {
  const node = bare(given)
  if (node.type === 'UnaryExpression' && node.operator === '!') {
    const value = valueByDefault(source, node.argument)
    return value === undefined ? undefined : !value
  }
  if (node.type !== 'LogicalExpression') return OFF.test(source.textOf(node)) ? false : undefined
  const decisive = node.operator === '||'
  const values = [node.left, node.right].map(side => valueByDefault(source, side))
  return values.includes(decisive) ? decisive : values.includes(undefined) ? undefined : !decisive
}
