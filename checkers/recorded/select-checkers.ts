/** Makes the checkers that the settings of a check name, with their options. */
import { amount } from '../amount.ts'
import { bankChecker } from '../collections/bank-checker.ts'
import { exactlyOnceChecker } from '../collections/exactly-once-checker.ts'
import { queueChecker } from '../collections/queue-checker.ts'
import { setFullChecker } from '../collections/set-full-checker.ts'
import type { Checker } from '../contract.ts'
import { findChecker, HISTORY_CHECKERS, RECORDED_CHECKERS } from '../index.ts'
import { LINEARIZABLE, linearizabilityChecker } from '../linearizability/linearizability-checker.ts'
import { MODELS } from '../linearizability/models.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import { oneOf } from '../../src/base/setting-values.ts'
import type { CheckSettings } from './check-settings.ts'

/**
 * What the checker does with `[key, value]` tuples. `own`: splits them itself. `apart`: runs once for each key. `none`:
 * does not use keys. `make`: `independent` is true if the values of the history are such tuples.
 */
export interface SelectedChecker {
  readonly keys: 'own' | 'apart' | 'none'
  readonly make: (independent: boolean) => Checker
}

/** All names that `--checkers` accepts. */
export function checkerNames(): string[] {
  return ['kafka', ...[...HISTORY_CHECKERS, ...RECORDED_CHECKERS].map(({ name }) => name)]
}

/** @throws TrialError('usage') */
export function selectCheckers(settings: CheckSettings, expired: () => boolean = () => false): SelectedChecker[] {
  return settings.checkers.map((name): SelectedChecker => {
    switch (oneOf('checker of histories', name, checkerNames())) {
      case LINEARIZABLE:
        return { keys: 'own', make: independent => linearizable(settings, expired, independent) }
      case 'kafka':
      case 'kafka-log':
        return { keys: 'none', make: () => findChecker(name) }
      case 'bank':
        return {
          keys: 'apart',
          make: () =>
            bankChecker({
              negativeBalances: settings.negativeBalances,
              ...(settings.total === undefined ? {} : { total: amount(BigInt(settings.total)) }),
              ...(settings.accounts === undefined ? {} : { accounts: settings.accounts }),
            }),
        }
      case 'set-full':
        return { keys: 'apart', make: () => setFullChecker({ linearizable: settings.linearizableSets }) }
      case 'exactly-once':
        return { keys: 'none', make: () => exactlyOnceChecker(settings.semantics) }
      case 'total-queue':
        return { keys: 'apart', make: () => queueChecker({ duplicates: settings.duplicates }) }
      default:
        return { keys: findChecker(name).checksEachKey === true ? 'apart' : 'none', make: () => findChecker(name) }
    }
  })
}

function linearizable(
  { model, usersModel, engine, steps, initial }: CheckSettings,
  deadline: () => boolean,
  independent: boolean,
): Checker {
  if (model === undefined)
    throw new TrialError('usage', 'the checker linearizable needs a model', `--model ${Object.keys(MODELS).join('|')}`)
  const checker = linearizabilityChecker(usersModel ?? MODELS[oneOf('model', model, Object.keys(MODELS))]!, {
    independent,
    deadline,
    engine: engine ?? 'auto',
    ...(initial === undefined ? {} : { initial }),
    ...(steps === undefined ? {} : { budget: steps }),
  })
  // EDN histories may hold the value of a set as an EDN set instead of a list.
  if (model !== 'set') return checker
  return {
    ...checker,
    check: (history, context) => checker.check(history.map(withLists), context),
    begin(context) {
      const check = checker.begin!(context)
      return { add: operation => check.add(withLists(operation)), finish: () => check.finish() }
    },
  }
}

function withLists(operation: Operation): Operation {
  const { f, type, value } = operation
  if (f !== 'read' || type !== 'ok') return operation
  if (isSet(value)) return { ...operation, value: value['~#set'] }
  return Array.isArray(value) && value.length === 2 && isSet(value[1])
    ? { ...operation, value: [value[0], value[1]['~#set']] }
    : operation
}

function isSet(value: Json): value is { readonly '~#set': Json } {
  return (
    typeof value === 'object' && value !== null && Array.isArray((value as { readonly [key: string]: Json })['~#set'])
  )
}
