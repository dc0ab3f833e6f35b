/** What ZooKeeper's frames carry, in words. */
import { count } from '../../../src/base/text/words.ts'
import { apiName } from '../../../src/kafka/protocol/api-keys.ts'
import { ZkKey } from '../../../src/kafka/protocol/zookeeper/keys.ts'
import type {
  QuorumRequest,
  Sync,
  ZkFrame,
  ZkRequestFrame,
  ZkResponseFrame,
} from '../../../src/kafka/protocol/zookeeper/messages.ts'
import { ANY_VERSION, type Check, type Write } from '../../../src/kafka/protocol/zookeeper/operations.ts'
import { changedPaths, type Txn, zxidText } from '../../../src/kafka/protocol/zookeeper/transactions.ts'

const MAX_OPERATIONS = 4

/** Frames that only keep things going, or say again what an observation says. */
export const ROUTINE_ZK_KEYS = [
  ZkKey.ZkPing,
  ZkKey.ZkRead,
  ZkKey.ZabPing,
  ZkKey.ZabVote,
  ZkKey.ZabRequest,
  ZkKey.ZabProposal,
  ZkKey.ZabAck,
  ZkKey.ZabCommit,
] as const
export const ROUTINE_ZK_APIS: readonly string[] = ROUTINE_ZK_KEYS.map(apiName)

const session = (id: number): string => `session 0x${id.toString(16)}`

export function zkFrameDetails(frame: ZkFrame): string {
  return frame.isResponse ? responseDetails(frame) : requestDetails(frame)
}

/** A znode that a read does not find is no failure. */
export function zkFrameErrors(frame: ZkFrame): string[] {
  if (!frame.isResponse) return []
  if (frame.apiKey === ZkKey.ZkConnect) return frame.body.timeoutMs === 0 ? ['SESSIONEXPIRED'] : []
  return frame.apiKey === ZkKey.ZkWrite && frame.body.response.code !== 'OK' ? [frame.body.response.code] : []
}

function requestDetails({ apiKey, body }: ZkRequestFrame): string {
  switch (apiKey) {
    case ZkKey.ZkConnect:
      return body.sessionId === 0 ? 'a new session' : `${session(body.sessionId)}, has seen ${zxidText(body.lastZxid)}`
    case ZkKey.ZkRead:
      return `${body.op} ${body.path}${body.watch ? ' with a watch' : ''}`
    case ZkKey.ZkWrite:
      return requestText(body)
    case ZkKey.ZkSetWatches:
      return count(body.data.length + body.exist.length + body.children.length, 'watch', 'watches')
    case ZkKey.ZkWatchEvent:
      return `${body.path} ${body.type}`
    case ZkKey.ZabVote:
      return `${body.state}, for zookeeper-${body.leader} (epoch ${body.epoch}, zxid ${zxidText(body.zxid)})`
    case ZkKey.ZabFollowerInfo:
      return `has accepted epoch ${body.acceptedEpoch}`
    case ZkKey.ZabLeaderInfo:
    case ZkKey.ZabNewLeader:
      return `epoch ${body.epoch}`
    case ZkKey.ZabAckEpoch:
      return `last zxid ${zxidText(body.lastZxid)}`
    case ZkKey.ZabSync:
      return syncText(body)
    case ZkKey.ZabRequest:
      return requestText(body.request)
    case ZkKey.ZabProposal:
      return `zxid ${zxidText(body.zxid)}, ${txnText(body)}`
    case ZkKey.ZabAck:
    case ZkKey.ZabCommit:
      return `zxid ${zxidText(body.zxid)}`
    case ZkKey.ZabRevalidate:
      return session(body.sessionId)
    default:
      return ''
  }
}

function responseDetails({ apiKey, body }: ZkResponseFrame): string {
  switch (apiKey) {
    case ZkKey.ZkConnect:
      return body.timeoutMs === 0 ? 'SESSIONEXPIRED' : session(body.sessionId)
    case ZkKey.ZkRead:
    case ZkKey.ZkWrite: {
      const { code, path, children, stat } = body.response
      if (code !== 'OK') return code
      if (children !== undefined) return count(children.length, 'child', 'children')
      return path ?? (stat === undefined ? '' : `version ${stat.version}`)
    }
    case ZkKey.ZabRevalidate:
      return `${session(body.sessionId)} ${body.isValid ? 'is alive' : 'has expired'}`
    default:
      return ''
  }
}

function syncText(sync: Sync): string {
  if (sync.mode === 'DIFF') return `DIFF of ${count(sync.txns.length, 'write')}`
  return sync.mode === 'TRUNC' ? `TRUNC to ${zxidText(sync.zxid)}` : `SNAP at ${zxidText(sync.snapshot.zxid)}`
}

function requestText(request: QuorumRequest['request']): string {
  if (request.op === 'multi') return `multi (${firstOf(request.operations.map(operationText))})`
  return 'path' in request ? operationText(request) : request.op
}

function operationText(operation: Write | Check): string {
  const { op, path } = operation
  if (operation.op === 'create') return `create ${path}${operation.mode === 'persistent' ? '' : ` (${operation.mode})`}`
  return `${op} ${path}${operation.version === ANY_VERSION ? '' : ` at version ${operation.version}`}`
}

function txnText(txn: Txn): string {
  const { body } = txn
  return body.type === 'error' ? `refused with ${body.code}` : `${body.type} ${firstOf(changedPaths(txn))}`.trim()
}

function firstOf(texts: readonly string[]): string {
  const more = texts.length - MAX_OPERATIONS
  return [...texts.slice(0, MAX_OPERATIONS), ...(more > 0 ? [`and ${more} more`] : [])].join(', ')
}
