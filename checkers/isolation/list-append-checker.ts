/**
 * The list-append checker: transactions that append to lists and read them. The reads show the order of versions
 * (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", VLDB 2020). Takes linear
 * time for strict-serializable histories; memory depends on the number of transactions and distinct elements.
 */
import type { Operation } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, ExplanationStep, HistoryCheck } from '../contract.ts'
import { show } from '../show.ts'
import { listAccesses } from './accesses.ts'
import { decideModel, needsSerialOrder, needsVersionOrder } from './decide-model.ts'
import { IsolationReport } from './isolation-report.ts'
import { findListAppendAnomalies } from './list-append-anomalies.ts'
import { ListAppendGraph } from './list-append-graph.ts'
import { hasSerialOrder } from './list-append-serial-order.ts'
import { isTransaction, ListAppendHistory } from './list-append-history.ts'
import { coded } from '../verdict.ts'

const LIST_APPEND = 'list-append'

/** Checks a history operation by operation. */
export class ListAppendCheck implements HistoryCheck {
  private readonly report: IsolationReport
  private readonly history = new ListAppendHistory()

  constructor(context: CheckContext) {
    this.report = new IsolationReport(LIST_APPEND, context)
  }

  /** Ignores operations that are no transactions. Throws TrialError('input') at a malformed transaction. */
  add(operation: Operation): void {
    this.history.take(operation)
  }

  finish(): CheckResult {
    const { history, report } = this
    const { repeated } = history
    if (history.transactions.count === 0)
      return report.result(coded('nothing-checked', 'There is no transaction in the history.'))
    if (repeated !== undefined)
      return report.result(
        coded(
          'duplicate-values',
          `${show(repeated.value)} was appended to ${show(repeated.key)} twice: elements of a key must be unique, ` +
            'otherwise the history cannot be checked.',
        ),
      )
    history.finish()
    // A serial order proves that there is no anomaly. It is collected only if the caller wants to show it.
    const order = report.isExplained ? [] : undefined
    if (hasSerialOrder(history, order))
      return order === undefined
        ? report.result()
        : { ...report.result(), orders: [{ key: null, steps: this.told(order) }] }
    findListAppendAnomalies(history, report)
    const graph = new ListAppendGraph(history)
    const { unfinished } = report.addCycles(graph.graph, {
      transactions: history.transactions,
      describe: transaction => history.describe(transaction),
      explain: (first, second, kind, firstName, secondName) =>
        graph.explain(first, second, kind, firstName, secondName),
    })
    if (unfinished !== undefined)
      return report.result(coded('search-limit', `The search for cycles was not completed: ${unfinished}.`))
    return report.isViolated || this.isDecidedByCycles() ? report.result() : decideModel(listAccesses(history), report)
  }

  /** True if the absence of forbidden cycles proves the model. Only the order of unread appends is open. */
  private isDecidedByCycles(): boolean {
    const { model } = this.report
    if (!needsVersionOrder(model) || needsSerialOrder(model)) return true
    const isDefinedByCycles = model === 'consistent-view' || /^(strong-(session-)?)?snapshot-isolation$/.test(model)
    return isDefinedByCycles && this.history.keys.every(({ unread }) => unread.length <= 1)
  }

  /** The transactions in serial order, as steps for the report. */
  private told(order: readonly number[]): ExplanationStep[] {
    const { history } = this
    return order.map(transaction => ({
      text: JSON.stringify(history.describe(transaction)),
      operation: history.transactions.invoked(transaction).index,
    }))
  }
}

export function checkListAppend(operations: Iterable<Operation>, context: CheckContext): CheckResult {
  const check = new ListAppendCheck(context)
  for (const operation of operations) check.add(operation)
  return check.finish()
}

export const listAppendChecker: Checker = {
  name: LIST_APPEND,
  describes:
    'transactions that append to lists and read them: dependency cycles, dirty and lost updates, contradictory reads',
  canCheck: isTransaction,
  check: checkListAppend,
  begin: context => new ListAppendCheck(context),
}
