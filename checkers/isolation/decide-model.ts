/**
 * Decides whether a consistency model holds for a history in which no forbidden anomaly was found. That alone proves
 * little: cycles show only among versions whose order is known, and some models forbid more than a kind of cycle. So
 * the verdict is valid only with an order of all versions that satisfies the model.
 */
import type { CheckResult } from '../contract.ts'
import type { Accesses } from './accesses.ts'
import { type Budget, Exhausted } from './budget.ts'
import { PROCESS, REALTIME } from './dependency-graph.ts'
import { explainRefutation, proofOf } from './explain-refutation.ts'
import type { IsolationReport } from './isolation-report.ts'
import { type Contradiction, Polygraph, type Rules } from './polygraph.ts'
import { saturate } from './saturation.ts'
import { searchVersionOrder } from './version-search.ts'
import { coded, type UnknownReason } from '../verdict.ts'

const STRONG = PROCESS | REALTIME

/** The models with a complete test. Reads are of single keys, so repeatable read is serializability. */
const RULES: Readonly<Record<string, Rules>> = {
  'strict-serializable': { reads: 'serial', sessions: STRONG },
  'strong-session-serializable': { reads: 'serial', sessions: PROCESS },
  serializable: { reads: 'serial', sessions: 0 },
  'view-serializable': { reads: 'serial', sessions: 0 },
  'repeatable-read': { reads: 'serial', sessions: 0 },
  'strong-snapshot-isolation': { reads: 'snapshot', sessions: STRONG },
  'strong-session-snapshot-isolation': { reads: 'snapshot', sessions: PROCESS },
  'snapshot-isolation': { reads: 'snapshot', sessions: 0 },
  prefix: { reads: 'prefix', sessions: 0 },
  'cursor-stability': { reads: 'cursor', sessions: 0 },
  'strong-session-causal': { reads: 'causal', sessions: PROCESS },
  'causal-cerone': { reads: 'causal', sessions: 0 },
  'strong-session-read-atomic': { reads: 'atomic', sessions: PROCESS },
  'read-atomic': { reads: 'atomic', sessions: 0 },
  'monotonic-atomic-view': { reads: 'monotonic', sessions: 0 },
}

interface Bounds {
  /** If this model holds, so does the required one. */
  readonly stronger: string
  /** If one of these is refuted, so is the required one. */
  readonly weaker: readonly string[]
}

const WITHOUT_G_SINGLE: Bounds = { stronger: 'snapshot-isolation', weaker: ['causal-cerone', 'cursor-stability'] }

/** The models without a test of their own. */
const BOUNDS: Readonly<Record<string, Bounds>> = {
  'update-serializable': { ...WITHOUT_G_SINGLE, stronger: 'serializable' },
  'parallel-snapshot-isolation': WITHOUT_G_SINGLE,
  'forward-consistent-view': WITHOUT_G_SINGLE,
  'consistent-view': WITHOUT_G_SINGLE,
  'update-atomic': { stronger: 'snapshot-isolation', weaker: ['read-atomic', 'cursor-stability'] },
  'monotonic-view': { stronger: 'snapshot-isolation', weaker: [] },
  'monotonic-snapshot-read': { stronger: 'snapshot-isolation', weaker: [] },
}

/**
 * False for the variants of read committed and read uncommitted. They forbid only cycles without rw edges, so the open
 * versions can follow any topological order of a graph that has none.
 */
export function needsVersionOrder(model: string): boolean {
  return Object.hasOwn(RULES, model) || Object.hasOwn(BOUNDS, model)
}

export function needsSerialOrder(model: string): boolean {
  return RULES[model]?.reads === 'serial'
}

/** `doubt`: why the verdict cannot be valid, whatever the search finds. */
export function decideModel(accesses: Accesses, report: IsolationReport, doubt?: UnknownReason): CheckResult {
  const { model } = report
  const budget = report.newBudget()
  const { stronger, weaker } = BOUNDS[model] ?? { stronger: model, weaker: [] }
  try {
    for (const one of weaker) {
      const { contradiction } = test(accesses, one, budget)
      if (contradiction !== undefined) return refuted(accesses, report, one, contradiction)
    }
    const { polygraph, contradiction } = test(accesses, stronger, budget)
    if (contradiction === undefined) {
      const result = report.result(doubt)
      return report.isExplained && needsSerialOrder(model) ? withOrder(result, polygraph) : result
    }
    if (stronger === model) return refuted(accesses, report, model, contradiction)
    return report.result(
      coded(
        'search-limit',
        `No violation of ${model} was found, but the checker can confirm this model only through ${stronger}, which ` +
          'does not hold.',
      ),
    )
  } catch (error) {
    if (!(error instanceof Exhausted)) throw error
    return report.result(
      coded(
        'search-limit',
        `No anomaly was found, but the search for an order of the writes that satisfies ${model} was not completed: ` +
          `${error.message}.`,
      ),
    )
  }
}

function test(accesses: Accesses, model: string, budget: Budget) {
  const rules = RULES[model]!
  const polygraph = new Polygraph(accesses, rules, budget)
  const decide = ['causal', 'atomic', 'monotonic'].includes(rules.reads) ? saturate : searchVersionOrder
  return { polygraph, contradiction: polygraph.contradiction ?? decide(polygraph) }
}

function refuted(accesses: Accesses, report: IsolationReport, model: string, why: Contradiction): CheckResult {
  const rules = RULES[model]!
  const proof = proofOf(why)
  // The proof also holds for the variants of the model that have all the orders of clients that it uses.
  const variants = Object.keys(RULES).filter(
    one => RULES[one]!.reads === rules.reads && (proof.kinds & STRONG & ~RULES[one]!.sessions) === 0,
  )
  report.refute([report.model, ...variants], () => explainRefutation(accesses, rules, model, proof))
  return report.result()
}

function withOrder(result: CheckResult, { accesses, graph }: Polygraph): CheckResult {
  const steps = [...accesses.reads.keys()]
    .filter(transaction => accesses.isCommitted(transaction))
    .sort((a, b) => graph.positions[a]! - graph.positions[b]!)
    .map(transaction => ({
      text: JSON.stringify(accesses.describe(transaction)),
      operation: accesses.transactions.invoked(transaction).index,
    }))
  return { ...result, orders: [{ key: null, steps }] }
}
