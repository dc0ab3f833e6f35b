/** Reads the source of the test that has found a failure, so that a further test can use the names of its file. */
import { readFileSync } from 'node:fs'
import type { CallExpression, Node } from 'oxc-parser'
import type { TestCase } from '../../reports/report-model.ts'
import { oxcPackages } from '../service/hosting/node/modules/oxc-packages.ts'

/** The names in `test('…', () => runTrials({ workload: wallet }))`, which are all visible beside that test. */
export interface NamesInTest {
  readonly test: string
  readonly runTrials: string
  readonly workload: string
}

/** @returns undefined unless the source shows one such call, as it does not for a workload that the test builds */
export function namesInTest({ file, pattern }: TestCase): NamesInTest | undefined {
  if (pattern === undefined) return undefined
  const nodes = nodesOf(file)
  const calls = nodes.filter(node => node.type === 'CallExpression')
  const isNamed = (call: CallExpression): boolean => {
    const titles = calls.flatMap(outer => (isWithin(call, outer) ? (titleOf(outer) ?? []) : []))
    return [titles.join(' '), titles.at(-1)!].some(name => new RegExp(`^${pattern}`).test(name))
  }
  const test = only(calls.filter(call => titleOf(call) !== undefined && isNamed(call)))
  if (test?.callee.type !== 'Identifier') return undefined
  const run = only(calls.filter(call => isWithin(call, test) && workloadOf(call) !== undefined))
  const workload = run && workloadOf(run)
  if (run?.callee.type !== 'Identifier' || workload?.type !== 'Identifier') return undefined
  // A name that occurs in the test only once is not declared there.
  const isOuter = ({ name }: typeof workload): boolean =>
    new Set(
      nodes.flatMap(node =>
        node.type === 'Identifier' && node.name === name && isWithin(node, test) ? node.start : [],
      ),
    ).size === 1
  if (!isOuter(workload) || !isOuter(run.callee)) return undefined
  return { test: test.callee.name, runTrials: run.callee.name, workload: workload.name }
}

/** The calls and names of a file, outer ones first. The report of a failure must not depend on reading it. */
function nodesOf(file: string): readonly Node[] {
  const nodes: Node[] = []
  const add = (node: Node): void => void nodes.push(node)
  try {
    const { parseSync, Visitor } = oxcPackages()['oxc-parser']
    new Visitor({ CallExpression: add, Identifier: add }).visit(parseSync(file, readFileSync(file, 'utf8')).program)
    return nodes
  } catch {
    return []
  }
}

const only = <T>(all: readonly T[]): T | undefined => (all.length === 1 ? all[0] : undefined)

const isWithin = (inner: Node, outer: Node): boolean => outer.start <= inner.start && inner.end <= outer.end

const titleOf = ({ arguments: [title, body] }: CallExpression): string | undefined =>
  body !== undefined && title?.type === 'Literal' && typeof title.value === 'string' ? title.value : undefined

function workloadOf({ arguments: [options] }: CallExpression): Node | undefined {
  if (options?.type !== 'ObjectExpression') return undefined
  const fields = options.properties.filter(one => one.type === 'Property')
  return fields.find(({ key }) => key.type === 'Identifier' && key.name === 'workload')?.value
}
