/**
 * Histories in short form. `h('1 add 7 ok', '2 read [6,7] ok')` gives each operation as an invocation directly followed
 * by its completion. `'1 add 7 invoke'` only invokes, and a later `'1 add 7 ok'` completes it. Values are JSON.
 */
import type { Checker, CheckContext, CheckResult } from '../../../checkers/contract.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import type { Json, Operation, OperationType } from '../../../src/history/operation.ts'
import { validateHistory } from '../../../src/history/validate.ts'
import { STRICT } from '../history-fixture.ts'

/** Functions without an argument: their value belongs to the completion only. */
const ASKS_NOTHING = new Set(['read', 'dequeue', 'drain', 'generate', 'read-outputs', 'stable'])

export function h(...lines: readonly string[]): Operation[] {
  const operations: Operation[] = []
  const open = new Set<number>()
  const add = (process: number | 'nemesis', type: OperationType, f: string, value: Json): void => {
    operations.push({ index: operations.length, time: operations.length, process, type, f, value })
  }
  for (const line of lines) {
    const [, name, f, text, type] = /^(\w+) ([\w-]+) ?(.*) (invoke|ok|fail|info)$/.exec(line)!
    const value = (text === '' ? null : JSON.parse(text!)) as Json
    if (name === 'nemesis') {
      add('nemesis', type as OperationType, f!, value)
      continue
    }
    const process = Number(name)
    if (type === 'invoke' || !open.has(process)) add(process, 'invoke', f!, ASKS_NOTHING.has(f!) ? null : value)
    if (type === 'invoke') {
      open.add(process)
      continue
    }
    open.delete(process)
    add(process, type as OperationType, f!, value)
  }
  return operations
}

export function checkWith(
  checker: Checker,
  operations: readonly Operation[],
  context: Partial<CheckContext> = {},
): CheckResult {
  validateHistory(operations)
  return checker.check(operations, { guarantees: guaranteesFor(STRICT), drained: true, logStart: {}, ...context })
}

export interface CollectionCase {
  readonly name: string
  readonly history: readonly Operation[]
  readonly verdict: CheckResult['verdict']
  /** Count of every expected anomaly. */
  readonly counts?: { readonly [anomaly: string]: number }
}
