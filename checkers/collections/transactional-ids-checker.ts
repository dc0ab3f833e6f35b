/**
 * `transactional-ids`: checks that a producer is fenced only if something can have fenced it. The history of
 * transactional producers:
 *
 *   init-transactions  {transactionalId, producer, timeoutMs}   ok: the producer has the id from now on; `timeoutMs` is
 *                                                               its transaction.timeout.ms
 *   txn                with the field `producer`                invoked when the producer begins a transaction
 *   fenced             {transactionalId, producer}              the producer got the error that it is fenced, or that
 *                                                               its producer id is unknown
 *
 * A producer loses its id to a producer that requests the id later, or by the timeout of its transaction (KIP-98). An
 * earlier request without a response may still arrive later, and also take the id. The id expires when the coordinator
 * has not changed its state for transactional.id.expiration.ms, which it does for each committed transaction with
 * records.
 */
import type { Micros, Millis } from '../../src/base/time.ts'
import { msToUs } from '../../src/base/time.ts'
import type { History, Process } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, ExplanationStep } from '../contract.ts'
import { lifetimeUs } from '../expiry/may-expire.ts'
import { FindingCollector } from '../finding-collector.ts'
import { fieldsOf, numberOf, textOf } from './fields.ts'

/** A request for a transactional id. `invoked` and `completed` are places in the history. */
interface Wish {
  readonly producer: string
  readonly timeoutMs: Millis
  readonly invoked: number
  /** Infinity: the request may take effect at any time, or never. */
  completed: number
}

const INIT = 'init-transactions'
const FENCED = 'fenced'
const TRANSACTION = 'txn'

export const transactionalIdsChecker: Checker = {
  name: 'transactional-ids',
  describes:
    'a transactional producer is fenced only by a newer producer with its transactional.id, or after its ' +
    'transaction timed out',
  concerns: operation =>
    operation.f === INIT ||
    (operation.f === FENCED &&
      typeof operation.value === 'object' &&
      operation.value !== null &&
      'transactionalId' in operation.value) ||
    (operation.f === TRANSACTION && 'producer' in operation),
  canCheck: ({ f }) => f === INIT || f === FENCED,
  check(history: History, context: CheckContext): CheckResult {
    const found = new FindingCollector('transactional-ids', context.guarantees)
    const wishes = new Map<string, Wish[]>()
    const open = new Map<Process, Wish>()
    /** By producer: where its last transaction began. */
    const begun = new Map<string, number>()
    /** By producer: where its last committed transaction with records began. */
    const used = new Map<string, number>()
    const expiresAfterUs = lifetimeUs(context, 'transactionalIdMs')
    const producers = new Map<Process, string>()
    for (let at = 0; at < history.length; at++) {
      const operation = history[at]!
      const { f, type, process } = operation
      if (f === TRANSACTION && type === 'invoke' && typeof operation['producer'] === 'string') {
        begun.set(operation['producer'], at)
        producers.set(process, operation['producer'])
      } else if (f === TRANSACTION && type === 'ok' && Array.isArray(operation.value) && operation.value.length > 0) {
        const producer = producers.get(process)
        if (producer !== undefined) used.set(producer, begun.get(producer)!)
      }
      if (f === INIT && type === 'invoke') {
        const fields = fieldsOf(operation)
        const wish: Wish = {
          producer: textOf(operation, fields, 'producer'),
          timeoutMs: numberOf(operation, fields, 'timeoutMs'),
          invoked: at,
          completed: Number.POSITIVE_INFINITY,
        }
        const id = textOf(operation, fields, 'transactionalId')
        const others = wishes.get(id)
        if (others === undefined) wishes.set(id, [wish])
        else others.push(wish)
        open.set(process, wish)
      } else if (f === INIT) {
        const wish = open.get(process)
        open.delete(process)
        if (wish !== undefined && type !== 'info') wish.completed = at
      } else if (f === FENCED && type === 'ok') {
        checkOperation(history, at, { wishes, begun, used, expiresAfterUs }, found)
      }
    }
    return found.result()
  },
}

/** What the history has shown up to a fencing. */
interface Seen {
  readonly wishes: ReadonlyMap<string, readonly Wish[]>
  readonly begun: ReadonlyMap<string, number>
  readonly used: ReadonlyMap<string, number>
  readonly expiresAfterUs: Micros
}

function checkOperation(history: History, at: number, seen: Seen, found: FindingCollector): void {
  const { wishes, begun, used, expiresAfterUs } = seen
  const operation = history[at]!
  const fields = fieldsOf(operation)
  const transactionalId = textOf(operation, fields, 'transactionalId')
  const producer = textOf(operation, fields, 'producer')
  const all = wishes.get(transactionalId) ?? []
  const own = all.findLast(wish => wish.producer === producer)
  // Another request may have taken the id, if it was made later or was still open when this producer made its own.
  if (own === undefined || all.some(wish => wish !== own && wish.completed > own.invoked)) return
  const began = begun.get(producer)
  if (began !== undefined && operation.time - history[began]!.time >= msToUs(own.timeoutMs)) return
  if (operation.time - history[used.get(producer) ?? own.invoked]!.time >= expiresAfterUs) return
  const step = (where: number, text: string): ExplanationStep => ({
    text,
    operation: history[where]!.index,
    time: history[where]!.time,
  })
  found.add('fenced-living-producer', () => ({
    title: `${producer}, the only producer with the transactional id ${transactionalId}, was fenced.`,
    evidence: { transactionalId, producer },
    steps: [
      step(own.invoked, `${producer} initialises the transactional id ${transactionalId}.`),
      ...(began === undefined ? [] : [step(began, 'It begins a transaction.')]),
      step(at, 'It is fenced.'),
    ],
    contradiction:
      'A producer is fenced only by a newer producer with the same transactional.id, or when its transaction takes ' +
      `longer than ${own.timeoutMs} ms; however, neither has happened, and the id has not expired.`,
  }))
}
