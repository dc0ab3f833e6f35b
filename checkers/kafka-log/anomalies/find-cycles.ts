/**
 * Finds dependency cycles between the transactions of a Kafka log (`log-graph.ts` has the dependencies).
 *
 * Unlike Jepsen's workload, the search includes rw edges. Kafka isolates transactions little: they interleave within a
 * partition, so ww edges may form a cycle (G0; or G1c, together with a wr edge), and polls may lag, so rw edges prove
 * no error. All these cycles are only counted, and never bad. (A poll that merely lags behind real time is no cycle.)
 *
 * A cycle of wr edges alone, or of wr edges and the orders that clients saw, is wrong if consumers read only committed
 * records: a record can be read only after its transaction has committed, so every transaction of the cycle would have
 * ended before itself.
 */
import type { CheckContext } from '../../contract.ts'
import type { FindingCollector } from '../../finding-collector.ts'
import { Budget } from '../../isolation/budget.ts'
import { WR, WW } from '../../isolation/dependency-graph.ts'
import { explainCycle } from '../../isolation/explain-cycle.ts'
import { findCycles } from '../../isolation/find-cycles.ts'
import { agreesWithSessions } from '../../isolation/session-order.ts'
import { LogGraph } from '../log-graph.ts'
import type { Scan } from '../scan.ts'

/** Returns why the search ended early, if it did. */
export function findTransactionCycles(scan: Scan, context: CheckContext, found: FindingCollector): string | undefined {
  const { transactions } = scan
  if (!transactions.compound) return undefined
  const log = new LogGraph(scan)
  const budget = new Budget(context.limits)
  // `CycleOptions` in isolation/find-cycles.ts explains these fields.
  const options = {
    ranges: true,
    readsAlone: true,
    lagging: true,
    order: (first: number, second: number) => transactions.table.order(first, second),
  }
  const outline = log.outline()
  // If ww and wr edges agree with the orders that clients saw, no cycle has an edge of these orders, and the graph
  // needs none of them. Rw edges do not matter here, because they count only among data edges (`lagging`).
  const { cycles, unfinished } = agreesWithSessions(outline, WW | WR, transactions.table)
    ? findCycles(outline, budget, { ...options, linkAll: to => log.link(to) })
    : findCycles(log.withSessions(), budget, options)
  for (const cycle of cycles) {
    const wrong = cycle.readsOnly && context.guarantees.config.isolation === 'read_committed'
    found.add(cycle.anomaly, () => explainCycle(cycle, log), wrong ? ['integrity'] : 'never')
  }
  return unfinished
}
