/**
 * Runs MongoDB upserts that replace a whole document. An inserted document needs a deterministic `_id`, but a
 * replacement must not change the `_id` of a matched document. So the filter is tried first, and an id is added only if
 * nothing matches. No other command can run in between.
 */
import { collectionOf, isInTransaction, kindOf } from './commands.ts'
import { type Document, isDocument } from './documents.ts'
import { errorOf, nameOf } from './messages.ts'
import type { Mongod } from './mongod.ts'
import { fixesId, type Pins } from './repeatable-commands.ts'

const lacksId = ({ q, u, upsert }: Document): boolean =>
  upsert === true && isDocument(u) && !nameOf(u).startsWith('$') && !('_id' in u) && !fixesId(q)

/** Runs any command, and adds an `_id` to the replacing upserts that need one. */
export function askWithUpsertIds(mongod: Mongod, command: Document, pins: Pins): Document {
  if (kindOf(command) !== 'write') return mongod.ask(command)
  const isUpdate = nameOf(command) === 'update'
  const statements: Document[] = isUpdate
    ? (command['updates'] ?? [])
    : [{ ...command, q: command['query'] ?? {}, u: command['update'] }]
  if (!statements.some(lacksId)) return mongod.ask(command)
  if (statements.length > 1) return inTurn(command, part => askWithUpsertIds(mongod, part, pins))
  const statement = statements[0]!
  const u = { _id: pins.newId(), ...statement['u'] }
  const { lsid, txnNumber, startTransaction, $db } = command
  const isInOpenTransaction = isInTransaction(command) && startTransaction !== true
  const found = mongod.ask({
    find: collectionOf(command),
    filter: statement['q'],
    collation: statement['collation'],
    hint: statement['hint'],
    let: command['let'],
    limit: 1,
    singleBatch: true,
    ...(isInOpenTransaction && { lsid, txnNumber, autocommit: false }),
    $db,
  })
  // The error has aborted the transaction, so the write would only fail with NoSuchTransaction.
  if (isInOpenTransaction && errorOf(found) !== undefined) return found
  if (found['cursor']?.firstBatch.length > 0) return mongod.ask(command)
  return mongod.ask({ ...command, ...(isUpdate ? { updates: [{ ...statement, u }] } : { update: u }) })
}

/** Runs the statements of an `update` one by one, since each may change what the next one matches. */
function inTurn(command: Document, ask: (part: Document) => Document): Document {
  const total: Document = { n: 0, nModified: 0 }
  const isRetryable = command['txnNumber'] !== undefined && !isInTransaction(command)
  const stopsAtError = command['ordered'] !== false || isInTransaction(command)
  for (const [index, statement] of command['updates'].entries()) {
    const response = ask({
      ...command,
      updates: [statement],
      // The server recognizes a retried statement by this number.
      ...(isRetryable && { stmtIds: [index] }),
      ...(index > 0 && { startTransaction: undefined, readConcern: undefined }),
    })
    if (Number(response['ok']) !== 1) return response
    for (const field of ['n', 'nModified']) total[field] += Number(response[field])
    for (const field of ['upserted', 'writeErrors', 'retriedStmtIds'])
      for (const one of response[field] ?? []) (total[field] ??= []).push(isDocument(one) ? { ...one, index } : one)
    if (stopsAtError && errorOf(response) !== undefined) break
  }
  return { ...total, ok: 1 }
}
