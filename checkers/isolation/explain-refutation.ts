/**
 * Turns the proof that no order of versions exists into a finding: the transactions that it names, then each
 * precedence after those that it follows from, then the contradiction. A transaction is named after the index of its
 * invocation.
 */
import type { Json } from '../../src/history/operation.ts'
import type { ExplanationStep } from '../contract.ts'
import type { FindingBody } from '../finding-collector.ts'
import { show } from '../show.ts'
import { type Accesses, NOBODY, type Version } from './accesses.ts'
import { PROCESS, REALTIME, RW, WR, WW } from './dependency-graph.ts'
import type { Contradiction, Dependency, Precedence, Rules } from './polygraph.ts'

/** Limits of the text: the last steps of the proof, the transactions that it introduces, the edges of one path. */
const MAX_STEPS = 40
const MAX_TRANSACTIONS = 40
const MAX_EDGES = 12
/** The evidence has this many steps of the proof. */
const MAX_KEPT = 1_000

/** `steps`: the precedences that the contradiction depends on, each after its premises. */
export interface Proof {
  readonly steps: readonly Precedence[]
  readonly contradiction: Contradiction
  /** The kinds of all its edges. */
  readonly kinds: number
}

function pathOf(part: Contradiction | Precedence): readonly Dependency[] {
  if ('cycle' in part) return part.cycle
  if ('beforeInitial' in part) return []
  const { why } = part
  if (why.type === 'refuted') return pathOf(why.contradiction)
  return why.type === 'cycle' ? why.cycle : why.type === 'seen' ? why.path : []
}

function premisesOf(part: Contradiction | Precedence): Precedence[] {
  if ('beforeInitial' in part) return [part.beforeInitial]
  const used = pathOf(part).flatMap(({ precedence }) => precedence ?? [])
  if ('cycle' in part) return used
  // The first edge of a cycle that excludes the opposite order comes from that order itself.
  if (part.why.type === 'cycle') return used.slice(1)
  return part.why.type === 'refuted' ? [part.why.supposed, ...used] : used
}

/** Orders the precedences that the contradiction depends on. Without recursion, because proofs can be deep. */
export function proofOf(contradiction: Contradiction): Proof {
  const steps: Precedence[] = []
  const met = new Set<Precedence>()
  const stack = [{ step: undefined as Precedence | undefined, open: premisesOf(contradiction).reverse() }]
  while (stack.length > 0) {
    const next = stack.at(-1)!.open.pop()
    if (next === undefined) {
      const { step } = stack.pop()!
      if (step !== undefined && step.before.writer !== NOBODY) steps.push(step)
    } else if (!met.has(next)) {
      met.add(next)
      stack.push({ step: next, open: premisesOf(next).reverse() })
    }
  }
  let kinds = 0
  for (const part of [contradiction, ...steps]) for (const { kind } of pathOf(part)) kinds |= kind
  return { steps, contradiction, kinds }
}

export function explainRefutation(
  accesses: Accesses,
  rules: Rules,
  model: string,
  proof: Proof,
): FindingBody<'no-version-order'> {
  const { transactions } = accesses
  const teller = new Teller(accesses, rules)
  const told = proof.steps.slice(-MAX_STEPS).map(step => ({ text: teller.step(step) }))
  const { contradiction } = proof
  const end =
    'cycle' in contradiction
      ? `these dependencies form a cycle: ${teller.path(contradiction.cycle)}`
      : `the initial state of ${show(contradiction.beforeInitial.after.key.name)} precedes every write`
  const named = [...teller.named].sort((a, b) => a - b)
  const introductions = named.slice(0, MAX_TRANSACTIONS).map((transaction): ExplanationStep => {
    const { index, time } = transactions.invoked(transaction)
    const micros = accesses.describe(transaction) as readonly (readonly Json[])[]
    const runs = micros.map(micro => `[${micro.map(show).join(' ')}]`).join(' ')
    return { text: `T${index}, of process ${transactions.process(transaction)}, runs ${runs}.`, operation: index, time }
  })
  const omitted = proof.steps.length - told.length
  return {
    title: `No order of the writes explains the reads under ${model}.`,
    evidence: {
      model,
      involved: named.map((transaction): Json => ({
        invoked: transactions.invoked(transaction).index,
        completed: transactions.completed(transaction).index,
        process: transactions.process(transaction),
        value: accesses.describe(transaction),
      })),
      length: proof.steps.length,
      proof: proof.steps.slice(-MAX_KEPT).map((step): Json => ({
        key: step.before.key.name,
        before: step.before.value,
        after: step.after.value,
        type: step.why.type,
        because: teller.step(step),
      })),
    },
    steps: [
      ...introductions,
      ...(omitted === 0 ? [] : [{ text: `... ${omitted} earlier steps, each of which orders two versions ...` }]),
      ...told,
      { text: `However, ${end}.` },
    ],
    contradiction:
      `Under ${model} the versions of each key have one order that explains all reads; however, every order leads to ` +
      'a contradiction.',
  }
}

class Teller {
  readonly named = new Set<number>()
  private readonly accesses: Accesses
  private readonly rules: Rules

  constructor(accesses: Accesses, rules: Rules) {
    this.accesses = accesses
    this.rules = rules
  }

  step({ before, after, why }: Precedence): string {
    const order = `${state(before)} precedes ${state(after)}`
    switch (why.type) {
      case 'given':
        return `${order}: ${this.accesses.knownBecause}.`
      case 'supposed':
        return `Suppose that ${order}.`
      case 'cycle':
        return `${order}. The opposite order would close a cycle: ${this.path(why.cycle)}.`
      case 'refuted':
        return (
          `The supposition that ${state(after)} precedes ${state(before)} ends in a cycle: ` +
          `${this.path(pathOf(why.contradiction))}. So ${order}; what followed from the supposition no longer holds.`
        )
      case 'seen': {
        const writer = this.name(before.writer)
        const reader = this.name(why.path.at(-1)!.to)
        return (
          `${order}: ${reader} read ${state(after)}, although it had seen ${writer}, which wrote ${state(before)}: ` +
          `${this.path(why.path)}.`
        )
      }
    }
  }

  path(edges: readonly Dependency[]): string {
    if (edges.length <= MAX_EDGES) return edges.map(edge => this.edge(edge)).join('; ')
    const first = edges.slice(0, MAX_EDGES - 1)
    const last = edges.slice(-1)
    return `${this.path(first)}; ... ${edges.length - MAX_EDGES} more ...; ${this.path(last)}`
  }

  private name(transaction: number): string {
    this.named.add(transaction)
    return `T${this.accesses.transactions.invoked(transaction).index}`
  }

  private edge(edge: Dependency): string {
    const { reads } = this.rules
    const from = this.name(edge.from)
    const to = this.name(edge.to)
    const because = this.because(edge, from, to)
    if (reads !== 'snapshot' && reads !== 'prefix') return `${from} < ${to} (${because})`
    const endsAtCommit = edge.kind === RW || (edge.kind === WW && reads === 'prefix')
    return (
      `${from} ${edge.kind === RW ? 'begins' : 'commits'} before ` +
      `${to} ${endsAtCommit ? 'commits' : 'begins'} (${because})`
    )
  }

  private because({ from: writer, to: reader, kind, precedence }: Dependency, from: string, to: string): string {
    if (kind === PROCESS) return 'one process ran them in this order'
    if (kind === REALTIME) return `${from} completed before ${to} was invoked`
    if (kind === WR) {
      for (let version of this.accesses.reads[reader]! as (Version | undefined)[])
        for (; version !== undefined; version = version.extended)
          if (version.writer === writer) return `${to} read ${state(version)} from ${from}`
    }
    const { before, after } = precedence!
    return kind === WW
      ? `${to} overwrote ${state(before)} with ${show(after.value)}`
      : `${from} read ${state(before)}, which ${to} overwrote with ${show(after.value)}`
  }
}

function state({ key, writer, value }: Version): string {
  return writer === NOBODY ? `the initial state of ${show(key.name)}` : `${show(key.name)} = ${show(value)}`
}
