/**
 * Checks ZooKeeper by what its sessions saw, and by nothing else. Writes must be linearizable. A read may be stale,
 * but not older than the session's last write, nor than anything the session has seen. A watch fires before the
 * response that shows the change.
 */
import { checkLinearizability } from '../../../../checkers/linearizability/check-linearizability.ts'
import type { Model } from '../../../../checkers/linearizability/model.ts'
import type { Json, Operation } from '../../../../src/history/operation.ts'
import type { Check, Request, Response, Write } from '../../../../src/kafka/zookeeper/ensemble/session.ts'
import { type Call, DIRECTORIES, isLost, type SessionRecord } from './random-sessions.ts'

export type Anomaly = 'not-linearizable' | 'unknown' | 'session-order' | 'lost-watch' | 'ephemeral-left'

type Znode = { readonly version: number; readonly data: string | null; readonly owner: number }
/** One directory; its znodes by path. */
type State = { readonly created: number; readonly nodes: Readonly<Record<string, Znode>> }
type Input = { readonly directory: string; readonly session: number; readonly request: Request | null }

/** The output of a write whose response was lost, when it can take effect no longer. */
const MAYBE = 'maybe'

function write(state: State, session: number, operation: Write | Check): [string, State] {
  const { nodes, created } = state
  if (operation.op === 'create') {
    const { mode, data } = operation
    const path = operation.path + (mode.endsWith('sequential') ? String(created).padStart(10, '0') : '')
    if (path in nodes) return ['NODEEXISTS', state]
    const node = { version: 0, data, owner: mode.startsWith('ephemeral') ? session : 0 }
    return [`OK ${path} 0`, { created: created + 1, nodes: { ...nodes, [path]: node } }]
  }
  const { [operation.path]: node, ...others } = nodes
  if (node === undefined) return ['NONODE', state]
  if (operation.version !== -1 && operation.version !== node.version) return ['BADVERSION', state]
  if (operation.op !== 'setData') return ['OK', operation.op === 'check' ? state : { created, nodes: others }]
  const next = { ...node, version: node.version + 1, data: operation.data }
  return [`OK ${next.version}`, { created, nodes: { ...nodes, [operation.path]: next } }]
}

/** The expected output, and the next state. A request of null is the end of the session. */
function execute(state: State, { session, request }: Input): [string, State] {
  if (request === null) {
    const kept = Object.entries(state.nodes).filter(([, { owner }]) => owner !== session)
    return ['', { ...state, nodes: Object.fromEntries(kept) }]
  }
  if ('watch' in request) {
    if (request.op === 'getChildren') return [`OK ${Object.keys(state.nodes).sort().map(nameOf)}`, state]
    const node = state.nodes[request.path]
    if (node === undefined) return ['NONODE', state]
    return [`OK ${node.version} ${node.owner} ${request.op === 'getData' ? node.data : undefined}`, state]
  }
  const outputs: string[] = []
  let next = state
  for (const operation of request.op === 'multi' ? request.operations : [request]) {
    const [output, after] = write(next, session, operation)
    if (!output.startsWith('OK')) return [`${output} at ${outputs.length}`, state]
    outputs.push(output)
    next = after
  }
  return [outputs.join(), next]
}

const nameOf = (path: string): string => path.slice(3)

function outputOf(request: Request, response: Response): string {
  const { code, stat, data, children } = response
  if ('watch' in request)
    return code !== 'OK' ? code : `OK ${children ?? `${stat!.version} ${stat!.ephemeralOwner} ${data}`}`
  const results = response.results ?? [response]
  if (code !== 'OK') return `${code} at ${results.findIndex(result => result.code !== 'OK')}`
  return results.map(one => ['OK', one.path, one.stat?.version].filter(part => part !== undefined).join(' ')).join()
}

const MODEL: Model<State> = {
  name: 'znodes',
  describes: 'a directory of znodes',
  functions: ['read', 'write'],
  init: { created: 0, nodes: {} },
  step: state => [false, state],
  branches(state, { value }, output) {
    const [expected, next] = execute(state, value as unknown as Input)
    if (output === MAYBE) return next === state ? [state] : [state, next]
    return output === undefined || output === expected ? [next] : []
  },
  hash: ({ created, nodes }) => {
    const texts = Object.entries(nodes).map(([path, node]) => `${path} ${node.version} ${node.data} ${node.owner}`)
    return `${created} ${texts.sort()}`
  },
  changes: ({ f }) => f === 'write',
  partition: ({ value }) => (value as unknown as Input).directory,
}

const directoryOf = (request: Request): string =>
  (request.op === 'multi' ? request.operations[0]! : request).path.slice(0, 2)

const isAnsweredWrite = ({ request, response }: Call): boolean => !('watch' in request) && !isLost(response!)

const hasEnded = ({ session }: SessionRecord): boolean => session.state === 'closed' || session.state === 'expired'

/** Each call is a process of its own, since a session has several at a time. */
function historyOf(records: readonly SessionRecord[]): Operation[] {
  const events: Omit<Operation, 'index'>[] = []
  const add = (input: Input, invoked: number, returned: number | undefined, output: string): void => {
    const f = input.request !== null && 'watch' in input.request ? 'read' : 'write'
    const process = events.length
    if (input.directory === '/') return
    events.push({ process, f, type: 'invoke', time: invoked, value: input as unknown as Json })
    if (returned !== undefined) events.push({ process, f, type: 'ok', time: returned, value: output })
  }
  for (const record of records) {
    const { calls } = record
    const session = record.session.id
    let barrier = 0
    for (const [at, call] of calls.entries()) {
      const { request, invoked, returned } = call
      const input = { directory: directoryOf(request), session, request }
      if (isAnsweredWrite(call)) barrier = invoked
      if (!isLost(call.response!)) add(input, barrier, returned, outputOf(request, call.response!))
      else if (call.isSent && !('watch' in request))
        add(input, invoked, calls.find((later, place) => place > at && isAnsweredWrite(later))?.returned, MAYBE)
    }
    if (hasEnded(record))
      for (const directory of DIRECTORIES) add({ directory, session, request: null }, barrier, undefined, '')
  }
  events.sort((a, b) => (a['time'] as number) - (b['time'] as number))
  return events.map((event, index) => ({ ...event, index }) as Operation)
}

/** What a response shows of a znode's data or children: the zxid of their last change, 0 if there is no znode. */
function shownBy({ request, response }: Call): { readonly subject: string; readonly zxid: number }[] {
  if (response!.code !== 'OK' && !('watch' in request && response!.code === 'NONODE')) return []
  if (request.op === 'getChildren') return [{ subject: `${request.path}/`, zxid: response!.stat?.pzxid ?? 0 }]
  if ('watch' in request) return [{ subject: request.path, zxid: response!.stat?.mzxid ?? 0 }]
  const operations = request.op === 'multi' ? request.operations : [request]
  return (response!.results ?? [response!]).flatMap(({ stat, path }, at) => {
    if (stat === undefined) return []
    const own = { subject: path ?? operations[at]!.path, zxid: stat.mzxid }
    return path === undefined ? [own] : [own, { subject: `${directoryOf(request)}/`, zxid: stat.mzxid }]
  })
}

/** @param changes the zxids at which anybody has seen each subject change */
function checkOrder({ delivered }: SessionRecord, changes: Map<string, Set<number>>, found: Set<Anomaly>): void {
  const watched = new Map<string, number>()
  let seen = 0
  let invoked = 0
  for (const item of delivered) {
    if ('type' in item) {
      if (item.type !== 'children-changed') watched.delete(item.path)
      if (item.type === 'children-changed' || item.type === 'deleted') watched.delete(`${item.path}/`)
      continue
    }
    if (item.invoked < invoked) found.add('session-order')
    invoked = item.invoked
    const { request } = item
    for (const { subject, zxid } of shownBy(item)) {
      const missed = zxid > 0 && [...changes.get(subject)!].some(change => zxid < change && change <= seen)
      if (missed || (!('watch' in request) && zxid < seen)) found.add('session-order')
      if ((watched.get(subject) ?? zxid) !== zxid) found.add('lost-watch')
      if ('watch' in request && request.watch && (zxid > 0 || request.op === 'exists')) watched.set(subject, zxid)
      seen = Math.max(seen, zxid)
    }
  }
}

/** @param owners the sessions that still own znodes, long after the last one has ended */
export function checkSessions(records: readonly SessionRecord[], owners: readonly number[]): Anomaly[] {
  const found = new Set<Anomaly>()
  const changes = new Map<string, Set<number>>()
  for (const { subject, zxid } of records.flatMap(({ calls }) => calls.flatMap(shownBy)))
    changes.set(subject, (changes.get(subject) ?? new Set<number>()).add(zxid))
  for (const record of records) checkOrder(record, changes, found)
  if (records.some(record => hasEnded(record) && owners.includes(record.session.id))) found.add('ephemeral-left')
  const { verdict } = checkLinearizability(historyOf(records), { model: MODEL, budget: 300_000 })
  if (verdict !== 'valid') found.add(verdict === 'invalid' ? 'not-linearizable' : 'unknown')
  return [...found]
}
