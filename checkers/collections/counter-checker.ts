/**
 * `counter`: every read lies between what must have been added and what can have been added (Jepsen's
 * `checker/counter`). The counter starts at 0. Operations: `add n`, where n may be negative, and `read`. The bounds of
 * a read:
 *
 *   lowest    positive additions acknowledged before its invocation, and negative additions begun before its completion
 *   highest   positive additions begun before its completion, and negative additions acknowledged before its invocation
 *
 * Failed additions do not count. Two reads within their bounds may still contradict each other; `--model counter` finds
 * that. Unlike in Jepsen's checker, additions may be negative.
 */
import type { Operation, Process } from '../../src/history/operation.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { type Amount, amountJson, amountOf, plus } from '../amount.ts'
import { ValueColumn } from '../columns.ts'
import type { Checker, CheckContext, CheckResult, HistoryCheck } from '../contract.ts'
import { EventTable } from '../event-table.ts'
import { type FindingBody, FindingCollector } from '../finding-collector.ts'
import { NumberColumn } from '../number-column.ts'
import { oneByOne } from '../one-by-one.ts'
import { unknownFunction } from './recorded-values.ts'
import { coded } from '../verdict.ts'
import { IGNORED, WHOLE_NUMBER } from '../result-types.ts'

export const counterChecker: Checker = {
  name: 'counter',
  describes:
    'every read of a counter lies between the sum of acknowledged additions and the sum of all possible additions',
  results: { add: IGNORED, read: WHOLE_NUMBER },
  checksEachKey: true,
  ...oneByOne(context => new CounterCheck(context)),
}

/**
 * What an event is. `WITHOUT_EFFECT`: the invocation of an addition that failed or of a read without a result, and the
 * completion of every operation that did not succeed.
 */
const WITHOUT_EFFECT = 0
const ADD_BEGINS = 1
const ADD_ENDS = 2
const READ_BEGINS = 3
const READ_ENDS = 4

interface Sums {
  /** Sums of the positive and of the negative amounts. */
  up: Amount
  down: Amount
}

interface Bounds {
  readonly lowest: Amount
  readonly highest: Amount
}

/**
 * Keeps the kind and the amount of every event. Reads are checked at the end, because only then is it known which
 * additions failed.
 */
class CounterCheck implements HistoryCheck {
  private readonly context: CheckContext
  private readonly events = new EventTable()
  private readonly kinds = new NumberColumn(32)
  /** By event: the amount that is added, or the result of the read; 0 for all others. */
  private readonly amounts = new ValueColumn()
  /** By event that completes an operation: the event that invoked it; 0 for invocations. */
  private readonly begun = new NumberColumn(32)
  /** By process: the event that invoked its open operation. */
  private readonly open = new Map<Process, number>()
  private readCount = 0

  constructor(context: CheckContext) {
    this.context = context
  }

  add(operation: Operation): void {
    const { process, type, f } = operation
    if (process === 'nemesis') return
    if (f !== 'add' && f !== 'read') throw unknownFunction(operation, 'counter', ['add', 'read'])
    const at = this.events.add(operation)
    if (type === 'invoke') {
      this.open.set(process, at)
      if (f === 'add') this.put(ADD_BEGINS, amountIn(operation, 'the value of an add'), 0)
      else this.put(READ_BEGINS, 0, 0)
      return
    }
    const begun = this.open.get(process)!
    this.open.delete(process)
    if (type === 'ok' && f === 'read') {
      this.readCount++
      this.put(READ_ENDS, amountIn(operation, 'the result of a read'), begun)
    } else if (type === 'ok') this.put(ADD_ENDS, amountOf(this.amounts.at(begun))!, begun)
    else {
      this.put(WITHOUT_EFFECT, 0, begun)
      // The invocation does not count either, except that of an addition with an unknown outcome: the addition may have
      // happened.
      if (type === 'fail' || f === 'read') this.kinds.set(begun, WITHOUT_EFFECT)
    }
  }

  finish(): CheckResult {
    const found = new FindingCollector('counter', this.context.guarantees)
    const begun: Sums = { up: 0, down: 0 }
    const acknowledged: Sums = { up: 0, down: 0 }
    /** By event that begins a read: the sums that were acknowledged before it. */
    const before = new Map<number, Sums>()
    for (let event = 0; event < this.kinds.length; event++) {
      const kind = this.kinds.at(event)
      if (kind === WITHOUT_EFFECT) continue
      const amount = amountOf(this.amounts.at(event))!
      if (kind === ADD_BEGINS) addTo(begun, amount)
      else if (kind === ADD_ENDS) addTo(acknowledged, amount)
      else if (kind === READ_BEGINS) before.set(event, { ...acknowledged })
      else {
        const start = this.begun.at(event)
        const { up, down } = before.get(start)!
        before.delete(start)
        const bounds = { lowest: plus(up, begun.down), highest: plus(begun.up, down) }
        if (amount < bounds.lowest || amount > bounds.highest)
          found.add('counter-out-of-bounds', () => this.findingOf(event, amount, bounds))
      }
    }
    return found.result(coded('incomplete-history', this.readCount === 0 ? 'The counter was never read.' : undefined))
  }

  private put(kind: number, amount: Amount, begun: number): void {
    this.kinds.push(kind)
    this.amounts.push(amountJson(amount))
    this.begun.push(begun)
  }

  private findingOf(event: number, value: Amount, { lowest, highest }: Bounds): FindingBody<'counter-out-of-bounds'> {
    return {
      title:
        `A read of the counter returned ${value}, but only ` +
        `${lowest === highest ? lowest : `${lowest} to ${highest}`} is possible.`,
      evidence: {
        value: amountJson(value),
        lowest: amountJson(lowest),
        highest: amountJson(highest),
        read: this.events.indexOf(event),
      },
      steps: [
        this.events.step(this.begun.at(event), 'The read begins.'),
        this.events.step(event, `The read returns ${value}.`),
      ],
      contradiction:
        value < lowest
          ? `The additions that were acknowledged before the read began add up to at least ${lowest}.`
          : `All additions that began before the read completed add up to at most ${highest}.`,
    }
  }
}

function addTo(sums: Sums, amount: Amount): void {
  if (amount > 0) sums.up = plus(sums.up, amount)
  else sums.down = plus(sums.down, amount)
}

/** @throws TrialError('input') if the value is no whole number */
function amountIn({ index, value }: Operation, what: string): Amount {
  const amount = amountOf(value)
  if (amount === undefined) throw new TrialError('input', `operation ${index}: ${what} must be a whole number.`)
  return amount
}
