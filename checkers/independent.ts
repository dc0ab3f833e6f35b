/**
 * Histories of many independent objects, in which every value is a tuple `[key, value]` (Jepsen's `independent`):
 * recognises them and splits them into one history for each key.
 */
import { TrialError } from '../src/base/trial-error.ts'
import type { Json, Operation, Process } from '../src/history/operation.ts'
import { PackedHistory } from '../src/history/packed-history.ts'
import { mergeVerdicts } from './compose.ts'
import type { Checker, CheckContext, CheckResult } from './contract.ts'
import { isSame } from './identity.ts'
import { NumberColumn } from './number-column.ts'
import type { BuiltInResultType, ResultTypes } from './result-types.ts'
import { show } from './show.ts'
import { ValueTable } from './value-table.ts'
import { reasonIn, reworded, type UnknownReason } from './verdict.ts'
import { keepsAllFindings } from './finding-collector.ts'

type Tuple = readonly [Json, Json]

/** A key is never a list: otherwise a list of two micro-operations would count as a tuple. */
function isTuple(value: Json): value is Tuple {
  return Array.isArray(value) && value.length === 2 && !Array.isArray(value[0])
}

export const TUPLES_HINT =
  'With independent keys, each invocation and each result that is checked is a tuple [key value]. If these values ' +
  'have no keys, use --no-independent.'

/**
 * Tests whether every invocation has a tuple. A single object may also hold pairs, but then the invocation of a read
 * has no value, whereas for independent objects it has the key. Results do not count, so that a single odd one cannot
 * merge all keys. False for a history without operations.
 */
export class IndependenceTest {
  /**
   * Describes the first checked result that lacks the key of its invocation. Either that result is wrong, or the pairs
   * have no keys. The latter is assumed only if the history then has no violation.
   */
  missingKey: TrialError | undefined = undefined
  private readonly results: readonly ResultTypes[]
  private readonly invocations = new Map<Process, Tuple>()
  private any = false
  private broken = false

  /** @param results what each checker has declared */
  constructor(results: readonly ResultTypes[]) {
    this.results = results
  }

  get holds(): boolean {
    return this.any && !this.broken
  }

  /** Returns false as soon as the history cannot be one of independent objects. */
  add(operation: Operation): boolean {
    const { process, type, f, value } = operation
    if (process === 'nemesis' || this.broken) return !this.broken
    this.any = true
    if (type !== 'invoke') this.complete(operation)
    // The argument of a compare-and-set is a pair even without a key.
    else if (isTuple(value) && (f !== 'cas' || Array.isArray(value[1]))) this.invocations.set(process, value)
    else this.broken = true
    return !this.broken
  }

  private complete({ index, process, type, f, value }: Operation): void {
    const [key, argument] = this.invocations.get(process) ?? [null, null]
    this.invocations.delete(process)
    if (type !== 'ok' || this.missingKey !== undefined || (isTuple(value) && isSame(value[0], key))) return
    // A lock takes no argument, so a pair such as `[owner, timeout]` need not have a key.
    const needsKey = (one: BuiltInResultType) => !one.isIgnored || (one.hasNoArgument === true && argument !== null)
    if (!this.results.some(types => Object.hasOwn(types, f) && needsKey(types[f]!))) return
    const problem = `operation ${index}: the result of ${f} has no [key value] tuple with the key of its invocation.`
    this.missingKey = new TrialError('input', problem, TUPLES_HINT)
  }
}

/**
 * A history that is split by key. It is packed, and the operations of one key at a time are unpacked. They keep the
 * `index` of the whole history.
 */
export class KeyedHistory {
  private readonly operations = new PackedHistory()
  private readonly keys = new ValueTable()
  /** By key: the places of its first and of its last operation. By operation: the place of the next one of its key. */
  private readonly first = new NumberColumn(32)
  private readonly last = new NumberColumn(32)
  private readonly next = new NumberColumn(32)
  /** The operations of the nemesis, and by place the number of those that came earlier. */
  private readonly faults: Operation[] = []
  private readonly faultsBefore = new NumberColumn(32)
  /** By process: the key of its open operation. */
  private readonly open = new Map<Process, number>()

  /** The number of keys, which are numbered in the order in which they appear. */
  get size(): number {
    return this.keys.size
  }

  add(operation: Operation): void {
    const { process, type, value } = operation
    if (process === 'nemesis') return void this.faults.push({ ...operation, value: null })
    // A completion belongs to the key of its invocation, because failed and unknown operations may have no tuple.
    const key = type === 'invoke' ? this.keys.numberOf(isTuple(value) ? value[0] : null) : this.open.get(process)!
    if (type === 'invoke') this.open.set(process, key)
    else this.open.delete(process)
    const place = this.operations.length
    this.operations.add(operation)
    this.next.push(NO_PLACE)
    this.faultsBefore.push(this.faults.length)
    if (key === this.first.length) {
      this.first.push(place)
      this.last.push(place)
    } else {
      this.next.set(this.last.at(key), place)
      this.last.set(key, place)
    }
  }

  keyAt(number: number): Json {
    return this.keys.at(number)
  }

  /**
   * The operations of one key, with their values alone. Each is followed by the first operation of the nemesis that lies
   * before the next one, because a checker of sets must know which reads a fault may have made stale.
   */
  *operationsOf(number: number): Generator<Operation, void, undefined> {
    for (let place = this.first.at(number); place !== NO_PLACE; place = this.next.at(place)) {
      const operation = this.operations.at(place)
      yield isTuple(operation.value) ? { ...operation, value: operation.value[1] } : operation
      const next = this.next.at(place)
      const fault = this.faultsBefore.at(place)
      if (fault < (next === NO_PLACE ? this.faults.length : this.faultsBefore.at(next))) yield this.faults[fault]!
    }
  }

  /** All operations of clients, with their keys, as they were added. */
  all(): Iterable<Operation> {
    return this.operations
  }
}

const NO_PLACE = -1
/** Limit of the failures that are kept, and of the other findings. */
const MAX_FINDINGS = 16

/**
 * Runs a checker on each key separately. The counts cover all keys. The findings are only those of the first keys that
 * have any, because a few are enough to explain the verdict.
 */
export function checkEachKey(checker: Checker, history: KeyedHistory, context: CheckContext): CheckResult {
  const counts: { [anomaly: string]: number } = {}
  const bad: { [anomaly: string]: number } = {}
  /** Kept apart, so that allowed findings of early keys leave room for failures of later keys. */
  const failures: CheckResult['findings'][number][] = []
  const others: CheckResult['findings'][number][] = []
  let firstUnknown: UnknownReason | undefined
  let unknownKeys = 0
  let verdict: CheckResult['verdict'] = 'valid'
  for (let number = 0; number < history.size; number++) {
    const result = checker.check([...history.operationsOf(number)], context)
    const key = show(history.keyAt(number))
    verdict = mergeVerdicts([verdict, result.verdict])
    if (result.reason !== undefined) {
      unknownKeys++
      firstUnknown ??= reworded(reasonIn(result), reason => `key ${key}: ${reason}`)
    }
    for (const [anomaly, count] of Object.entries(result.counts)) counts[anomaly] = (counts[anomaly] ?? 0) + count
    for (const [anomaly, count] of Object.entries(result.bad ?? {})) bad[anomaly] = (bad[anomaly] ?? 0) + count
    for (const finding of result.findings) {
      const list = finding.status === 'bad' ? failures : others
      if (list.length < MAX_FINDINGS || keepsAllFindings())
        list.push({ ...finding, title: `Key ${key}: ${finding.title}`, key })
    }
  }
  return {
    checker: checker.name,
    verdict,
    findings: [...failures, ...others],
    counts,
    bad,
    ...reworded(firstUnknown, first =>
      unknownKeys === 1 ? first : `${unknownKeys} of ${history.size} keys, first ${first}`,
    ),
  }
}
