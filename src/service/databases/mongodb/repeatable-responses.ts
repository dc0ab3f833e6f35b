/** Removes from MongoDB's responses what differs between runs: the server's times, ids, sizes and orderings. */
import { batchOf } from './commands.ts'
import type { Document } from './documents.ts'
import { nameOf } from './messages.ts'

const OF_CLUSTER = ['$clusterTime', 'operationTime', 'electionId', 'opTime', 'topologyVersion', 'commitQuorum']
/** Health checks run these commands, whose responses keep only the listed fields. */
const KEPT: Readonly<Record<string, readonly string[]>> = {
  buildinfo: ['version', 'versionArray', 'bits', 'maxBsonObjectSize'],
  serverstatus: ['version', 'process'],
  dbstats: ['db', 'collections', 'views', 'indexes'],
}
const DUPLICATE_KEY = 11_000
const SERVER_MADE = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|Timestamp\(\d+, \d+\)|\d{15,}/g

const byName = (a: Document, b: Document): number => (a['name'] < b['name'] ? -1 : 1)

export function repeatableResponse(command: Document, response: Document): Document {
  const name = nameOf(command)
  for (const field of OF_CLUSTER) delete response[field]
  for (const error of [response, ...(response['writeErrors'] ?? [])])
    if (typeof error.errmsg === 'string' && Number(error.code) !== DUPLICATE_KEY)
      error.errmsg = error.errmsg.replace(SERVER_MADE, '…')
  if (Number(response['ok']) !== 1) return response
  if (name === 'listCollections') for (const one of batchOf(response)!.sort(byName)) delete one['info']?.uuid
  if (name === 'listDatabases')
    return { databases: response['databases'].map((one: Document) => ({ name: one['name'] })).sort(byName), ok: 1 }
  const kept = KEPT[name.toLowerCase()]
  return kept === undefined ? response : Object.fromEntries([...kept, 'ok'].map(field => [field, response[field]]))
}

/** Builds the response to `hello`. It omits `topologyVersion`, so that drivers poll, and offers no compression. */
export function helloResponse(real: Document, command: Document, connectionId: number, now: Date): Document {
  const me = 'mongodb:27017'
  const limits = ['maxBsonObjectSize', 'maxMessageSizeBytes', 'maxWriteBatchSize', 'minWireVersion', 'maxWireVersion']
  return {
    helloOk: true,
    [nameOf(command) === 'hello' ? 'isWritablePrimary' : 'ismaster']: true,
    setName: 'rs0',
    hosts: [me],
    primary: me,
    me,
    secondary: false,
    ...Object.fromEntries(limits.map(field => [field, real[field]])),
    logicalSessionTimeoutMinutes: 30,
    localTime: now,
    connectionId,
    ok: 1,
  }
}
