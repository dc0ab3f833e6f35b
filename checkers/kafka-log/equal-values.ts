/**
 * Checks histories in which clients sent equal values, which offsets tell apart (`numberEqualRecords`). That needs the
 * whole history, packed, before the check begins.
 */
import { numberEqualRecords } from '../../src/history/number-equal-records.ts'
import type { Json, Operation, Process } from '../../src/history/operation.ts'
import { PackedHistory } from '../../src/history/packed-history.ts'
import type { CheckResult, HistoryCheck } from '../contract.ts'

export class EqualValuesCheck implements HistoryCheck {
  private readonly history = new PackedHistory()
  private readonly check: HistoryCheck

  constructor(check: HistoryCheck) {
    this.check = check
  }

  add(operation: Operation): void {
    this.history.add(operation)
  }

  finish(): CheckResult {
    for (const operation of numberEqualRecords(withPartitions(this.history))) this.check.add(operation)
    return this.check.finish()
  }
}

/** A send may name only its topic. Its partition is then in the answer. */
function withPartitions(history: PackedHistory): Iterable<Operation> {
  const answered = new Map<number, Json>()
  const open = new Map<Process, number>()
  let place = 0
  for (const { f, type, process, value } of history) {
    if (f === 'send' && type === 'invoke') open.set(process, place)
    else if (f === 'send' && type === 'ok' && keyOf(value) !== keyOf(history.at(open.get(process) ?? place).value))
      answered.set(open.get(process)!, keyOf(value)!)
    place++
  }
  if (answered.size === 0) return history
  return {
    *[Symbol.iterator]() {
      let at = 0
      for (const operation of history) {
        const key = answered.get(at++)
        yield key === undefined ? operation : { ...operation, value: [['send', key, sentOf(operation.value)]] }
      }
    },
  }
}

type Sends = readonly (readonly [string, Json, Json])[] | undefined

/** Of a single send; undefined for anything else. */
const keyOf = (value: Json): Json | undefined =>
  Array.isArray(value) && value.length === 1 ? (value as Sends)?.[0]?.[1] : undefined
const sentOf = (value: Json): Json => (value as Sends)![0]![2]
