/** Classifies the MongoDB commands that a trial supports, and formats commands and results for reports. */
import { type Document, shown } from './documents.ts'
import { nameOf } from './messages.ts'

export type CommandKind = 'hello' | 'read' | 'write' | 'end' | 'schema' | 'catalog' | 'status'

const KINDS: { readonly [Kind in CommandKind]: string } = {
  hello: 'hello ismaster isMaster',
  read: 'find aggregate count distinct getMore',
  write: 'insert update delete findAndModify findandmodify',
  end: 'commitTransaction abortTransaction',
  schema: 'create createIndexes drop dropIndexes dropDatabase collMod renameCollection',
  catalog: 'listCollections listIndexes listDatabases killCursors',
  status: 'ping endSessions buildInfo buildinfo serverStatus dbStats connectionStatus logout',
}
const BY_NAME = new Map(
  Object.entries(KINDS).flatMap(([kind, names]) => names.split(' ').map(name => [name, kind as CommandKind])),
)

/** Returns undefined for unsupported commands, which are not deterministic or would affect later trials. */
export const kindOf = (command: Document): CommandKind | undefined => BY_NAME.get(nameOf(command))

export const isInTransaction = (command: Document): boolean => command['autocommit'] === false

/** Whether the last stage of the command's pipeline writes to a collection. */
export const isWritingPipeline = ({ pipeline }: Document): boolean =>
  Array.isArray(pipeline) && /^\$(?:merge|out)$/.test(nameOf(pipeline.at(-1) ?? {}))

/** Returns undefined for a command on a whole database. */
export function collectionOf(command: Document): string | undefined {
  const value: unknown = command['getMore'] === undefined ? command[nameOf(command)] : command['collection']
  return typeof value === 'string' ? value : undefined
}

/** The field with the statements of a write that may have several. */
export const statementsField = (command: Document): string | undefined =>
  ['documents', 'updates', 'deletes'].find(field => Array.isArray(command[field]))

const SHOWN = ['documents', 'filter', 'query', 'key', 'update', 'upsert', 'remove', 'pipeline', 'indexes', 'to']

/** Formats a command, for example as `update orders {_id: 7} {$inc: {total: 2}} upsert`. */
export function textOf(command: Document): string {
  const statements = ((command['updates'] ?? command['deletes'] ?? []) as Document[]).map(({ q, u, upsert }) =>
    [shown(q), ...(u === undefined ? [] : [shown(u)]), ...(upsert === true ? ['upsert'] : [])].join(' '),
  )
  const parts = SHOWN.flatMap(field => {
    const value: unknown = field === nameOf(command) ? undefined : command[field]
    if (value === undefined || typeof value === 'boolean') return value === true ? [field] : []
    return field === 'documents' && Array.isArray(value) ? value.map(idLast).map(shown).join(', ') : shown(value)
  })
  return [nameOf(command), collectionOf(command), ...parts, statements.join('; ')].filter(Boolean).join(' ')
}

/** Moves `_id` to the end, because reports shorten long commands and a generated id says least. */
const idLast = ({ _id, ...rest }: Document): Document => (_id === undefined ? rest : { ...rest, _id })

export const batchOf = ({ cursor }: Document): Document[] | undefined => cursor?.firstBatch ?? cursor?.nextBatch

/** Counts the documents that a command has returned or written. */
export const countOf = (response: Document): number =>
  Number(batchOf(response)?.length ?? response['values']?.length ?? (response['lastErrorObject'] ?? response).n ?? 0)

export function hasChanged(response: Document): boolean {
  // For a retried write that had already run, the server only repeats its response.
  if (response['retriedStmtId'] !== undefined || response['retriedStmtIds']?.length >= countOf(response)) return false
  if (response['nModified'] === undefined) return countOf(response) > 0
  return Number(response['nModified']) > 0 || response['upserted'] !== undefined
}

/** Whether an update has found documents that had its values already. `$setOnInsert` alone writes nothing to them. */
export function isEqualUpdate({ updates = [] }: Document, response: Document): boolean {
  const setsValues = ({ u }: Document): boolean => Object.keys(u ?? {}).some(operator => operator !== '$setOnInsert')
  return !hasChanged(response) && countOf(response) > 0 && Array.isArray(updates) && updates.some(setsValues)
}

const MAX_DOCUMENTS = 3

export function resultOf(response: Document): string {
  const count = countOf(response)
  const batch = batchOf(response) ?? (response['value'] === undefined ? undefined : [response['value'] ?? []].flat())
  if (batch !== undefined)
    return `${batch.length} found ${batch.slice(0, MAX_DOCUMENTS).map(idLast).map(shown).join(' ')}`.trim()
  if (response['retriedStmtIds'] !== undefined) return 'done before'
  if (response['nModified'] === undefined) return response['n'] === undefined ? 'ok' : `n: ${count}`
  const upserted = response['upserted']?.length ?? 0
  return `matched ${count - upserted}, modified ${Number(response['nModified'])}, upserted ${upserted}`
}
