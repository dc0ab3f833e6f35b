/**
 * Checks the anomalies of an isolation checker by the required consistency model. An anomaly that the model does not
 * forbid is reported as allowed. The result also lists the models that are ruled out.
 */
import type { CheckContext, CheckResult } from '../contract.ts'
import type { IsolationEvidence } from '../evidence/of-histories.ts'
import { FindingCollector, type FindingBody } from '../finding-collector.ts'
import { Budget } from './budget.ts'
import { DEFAULT_MODEL, findModel, forbids, ruledOut } from './consistency-models.ts'
import type { DependencyGraph } from './dependency-graph.ts'
import { type CycleTeller, explainCycle } from './explain-cycle.ts'
import { type CycleSearch, findCycles } from './find-cycles.ts'
import type { UnknownReason } from '../verdict.ts'

export class IsolationReport {
  readonly model: string
  private readonly found: FindingCollector
  private readonly seen = new Set<string>()
  private readonly forbidden = new Map<string, boolean>()
  private readonly context: CheckContext
  private refuted: readonly string[] = []

  /** Throws TrialError('usage') if the context requires an unknown model. */
  constructor(checker: string, context: CheckContext) {
    this.model = findModel(context.consistencyModel ?? DEFAULT_MODEL)
    this.context = context
    this.found = new FindingCollector(checker, context.guarantees)
  }

  get isViolated(): boolean {
    return this.found.anyBad
  }

  get isExplained(): boolean {
    return this.context.isExplained === true
  }

  newBudget(): Budget {
    return new Budget(this.context.limits)
  }

  /**
   * `proves`: the anomaly by which the required model classifies the finding, if it is not `anomaly`. For example, a
   * value that no transaction wrote is reported as `garbage-read`. But if it may be the initial value of its key, read
   * too late, the model classifies it as G-single-realtime.
   */
  add<A extends keyof IsolationEvidence>(
    anomaly: A,
    build: () => FindingBody<NoInfer<A>>,
    proves: string = anomaly,
  ): void {
    this.seen.add(proves)
    // An anomaly that the model forbids is a violation, whatever the configuration guarantees (`[]`). Any other is only
    // reported as allowed (`never`).
    this.found.add(anomaly, build, this.forbids(proves) ? [] : 'never')
  }

  /** Reports that no order of versions satisfies the required model, nor any other of `models`. */
  refute(models: readonly string[], build: () => FindingBody<'no-version-order'>): void {
    this.refuted = models
    this.seen.add('no-version-order')
    this.found.add('no-version-order', build, [])
  }

  /** True if the required model forbids the anomaly. */
  forbids(anomaly: string): boolean {
    let forbidden = this.forbidden.get(anomaly)
    if (forbidden === undefined) {
      // `true`: transactions read lists and registers by single keys, never by ranges, so all cycles concern items.
      // View serializability differs from serializability only in the order of writes that no read shows.
      forbidden = forbids(this.model === 'view-serializable' ? 'serializable' : this.model, anomaly, true)
      this.forbidden.set(anomaly, forbidden)
    }
    return forbidden
  }

  /** Adds an anomaly for each cycle that it finds in the graph. */
  addCycles(graph: DependencyGraph, teller: CycleTeller): CycleSearch {
    const { transactions } = teller
    const search = findCycles(graph, this.newBudget(), {
      order: (first, second) => transactions.order(first, second),
    })
    for (const cycle of search.cycles) this.add(cycle.anomaly, () => explainCycle(cycle, teller))
    return search
  }

  /** With a `reason` the verdict is unknown, unless a violation was found. */
  result(why?: UnknownReason): CheckResult {
    const result = this.found.result(why)
    // `true`: no reads of ranges, as in `forbids`.
    return this.seen.size === 0 ? result : { ...result, ruledOut: ruledOut(this.seen, true, this.refuted) }
  }
}
