/**
 * The checker for transactions over registers (Elle's rw-register). The written values of a key must be unique. It
 * first looks for anomalies that show without knowing the order of versions, or with the assumptions in `versionOrders`
 * of the context. If the model forbids none of them, it searches for an order that satisfies the model.
 */
import type { Operation } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, HistoryCheck } from '../contract.ts'
import { show } from '../show.ts'
import { registerAccesses } from './accesses.ts'
import { Exhausted } from './budget.ts'
import { decideModel, needsVersionOrder } from './decide-model.ts'
import { IsolationReport } from './isolation-report.ts'
import { addCyclicVersions, findRegisterAnomalies } from './register-anomalies.ts'
import { RegisterGraph } from './register-graph.ts'
import { isTransaction, RegisterHistory } from './register-history.ts'
import { orderVersions, type Versions } from './register-versions.ts'
import { coded } from '../verdict.ts'

const RW_REGISTER = 'rw-register'

/** Checks a history operation by operation. */
class RwRegisterCheck implements HistoryCheck {
  private readonly context: CheckContext
  private readonly report: IsolationReport
  private readonly history = new RegisterHistory()

  constructor(context: CheckContext) {
    this.context = context
    this.report = new IsolationReport(RW_REGISTER, context)
  }

  /** Ignores operations that are no transactions. Throws TrialError('input') at a malformed transaction. */
  add(operation: Operation): void {
    this.history.take(operation)
  }

  finish(): CheckResult {
    const { context, history, report } = this
    const { repeated, transactions } = history
    if (transactions.count === 0)
      return report.result(coded('nothing-checked', 'There is no transaction in the history.'))
    if (repeated !== undefined)
      return report.result(
        coded(
          'duplicate-values',
          `${show(repeated.value)} was written to ${show(repeated.key)} twice: values of a key must be unique, ` +
            'otherwise the history cannot be checked.',
        ),
      )
    /** Why a part of the history was not checked; undefined: everything was. */
    const doubt = coded('incomplete-history', findRegisterAnomalies(history, report))
    let versions: Versions
    try {
      versions = orderVersions(history, context.versionOrders ?? [], report.newBudget())
    } catch (error) {
      if (!(error instanceof Exhausted)) throw error
      return report.result(
        coded('search-limit', `The search for the order of versions was not completed: ${error.message}.`),
      )
    }
    for (const circle of versions.cyclic) addCyclicVersions(history, report, circle)
    const graph = new RegisterGraph(history, versions.graph)
    const { unfinished } = report.addCycles(graph.graph, {
      transactions,
      describe: transaction => history.describe(transaction),
      explain: (first, second, kind, firstName, secondName) =>
        graph.explain(first, second, kind, firstName, secondName),
    })
    if (unfinished !== undefined)
      return report.result(coded('search-limit', `The search for cycles was not completed: ${unfinished}.`))
    if (report.isViolated || !needsVersionOrder(report.model)) return report.result(doubt)
    return decideModel(registerAccesses(history, versions.graph), report, doubt)
  }
}

export function checkRwRegister(operations: Iterable<Operation>, context: CheckContext): CheckResult {
  const check = new RwRegisterCheck(context)
  for (const operation of operations) check.add(operation)
  return check.finish()
}

export const rwRegisterChecker: Checker = {
  name: RW_REGISTER,
  describes:
    'transactions that read and write registers: dependency cycles, aborted and intermediate reads, lost updates',
  canCheck: isTransaction,
  check: checkRwRegister,
  begin: context => new RwRegisterCheck(context),
}
