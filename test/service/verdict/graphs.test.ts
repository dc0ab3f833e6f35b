/** Generates services as graphs of topics and tables, and tests that no loss in a required sink is valid. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { GUARD, LONG } from '../../long.ts'
import { idOf, type Model, outcomeOf, upTo } from './model-service.ts'

const STEPS = upTo(4)
const INPUT = -1

const graphs = fc.record({
  nodes: fc.array(
    fc.record({
      kind: fc.constantFrom('topic', 'topic', 'table'),
      /** Chooses the input or an earlier node, so that each step reaches every node. */
      parent: fc.nat(5),
      /** Further edges, which may close a cycle. An edge from a table is the relay of an outbox. */
      next: fc.array(fc.nat(5), { maxLength: 2 }),
      /** A reader that only logs. */
      isLogged: fc.boolean(),
      isListed: fc.boolean(),
    }),
    { minLength: 1, maxLength: 5 },
  ),
  hasRequests: fc.boolean(),
  isRealTime: fc.boolean(),
  loss: fc.record({ step: fc.constantFrom(...STEPS), node: fc.nat(5), stopsThere: fc.boolean() }),
})
type Graph = typeof graphs extends fc.Arbitrary<infer Value> ? Value : never

const successors = ({ nodes }: Graph, from: number): readonly number[] => [
  ...nodes.flatMap(({ parent }, at) => ((parent % (at + 1)) - 1 === from ? at : [])),
  ...(nodes[from]?.next.map(to => to % nodes.length) ?? []),
]

function reachable(graph: Graph, from: number, blocked?: number): ReadonlySet<number> {
  const found = new Set(successors(graph, from))
  for (const at of found) if (at !== blocked) for (const next of successors(graph, at)) found.add(next)
  return found
}

function modelOf(graph: Graph): Model {
  const { hasRequests, isRealTime, loss } = graph
  const nodes = graph.nodes.map((node, at) => ({ ...node, at, name: `n${at}` }))
  const topics = nodes.filter(({ kind }) => kind === 'topic')
  const listed = nodes.flatMap(({ kind, name, isListed }) => (isListed ? [[`${kind} ${name}`, {}]] : []))
  const realTime = { faultFree: new Set([0, 1].map(idOf)), uncommitted: new Set<number>(), unknownReason: undefined }
  return {
    hasRequests,
    writes: topics.map(({ name }) => ({ name })),
    reads: topics.flatMap(({ name, at, isLogged }) => (isLogged || successors(graph, at).length > 0 ? name : [])),
    sinks: Object.fromEntries(listed),
    ...(isRealTime && { trial: { realTime } }),
    handle({ id, fault }, world) {
      const lost = fault === 'lose' ? loss.node % nodes.length : undefined
      for (const at of reachable(graph, INPUT, loss.stopsThere ? lost : undefined)) {
        if (at === lost) continue
        if (nodes[at]!.kind === 'table') world.claim(nodes[at]!.name, id)
        else world.send(nodes[at]!.name, { id })
      }
    },
  }
}

async function checkGraphs(numRuns: number): Promise<void> {
  let lossesOnCycles = 0
  const property = fc.asyncProperty(graphs, async graph => {
    const model = modelOf(graph)
    const lost = graph.loss.node % graph.nodes.length
    const withLoss = STEPS.map(n => (n === graph.loss.step ? ([n, 'lose'] as const) : n))
    expect(await outcomeOf(model, withLoss)).not.toBe('valid')
    // Records that only reach intermediate topics may all be waiting for a retry.
    const isIntermediate = model.reads!.length === graph.nodes.length && !graph.nodes.some(({ isListed }) => isListed)
    const hasNoResult = isIntermediate && !graph.hasRequests
    expect(await outcomeOf(model, STEPS)).toBe(hasNoResult ? 'unknown' : 'valid')
    if (reachable(graph, lost).has(lost)) lossesOnCycles++
  })
  await fc.assert(property, { seed: 1, numRuns })
  expect(lossesOnCycles).toBeGreaterThan(numRuns / 5)
}

describe('a service passes without faults, and never after a step has lost its side effect in one sink', GUARD, () => {
  it('in 30 graphs', () => checkGraphs(30))
  it('in 1 000 graphs', LONG, () => checkGraphs(1_000))
})
