/**
 * Names the injection points that one process of a user's workload passes: the instants before its requests to brokers
 * and its database transactions arrive, and before their responses do. It reports each to the nemesis, which may inject
 * a fault there, and in the baseline to the `PointSurvey`.
 */
import { isRegExp } from '../../src/base/runtime/built-ins.ts'
import { Future } from '../../src/base/task.ts'
import { type InjectionPoint, isOfStart, MAX_OCCURRENCES, pointName } from '../../src/config/injection-point.ts'
import { ApiKey, apiName } from '../../src/kafka/protocol/api-keys.ts'
import { batchPositions, isControlOf } from '../../src/kafka/protocol/records/record-batch.ts'
import type { NamedTopic } from '../../src/kafka/wire/tap/log-names.ts'
import { ConnectionTap, type Subscriber } from '../../src/kafka/wire/tap/tap.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { Connection, Network } from '../../src/simulator/api/network.ts'
import { afterDelay, FailingConnection } from './failing-connection.ts'
import { topicLookup } from './topic-lookup.ts'
import type { UserContext } from '../user/user-state.ts'

const TRANSACTION: InjectionPoint = { name: 'database COMMIT', kind: 'write', protocol: 'database' }
const COMMITS: readonly number[] = [ApiKey.OffsetCommit, ApiKey.TxnOffsetCommit, ApiKey.EndTxn, ApiKey.ShareAcknowledge]
/** Reads and writes are named by their topics. */
const UNNAMED: readonly number[] = [ApiKey.Produce, ApiKey.Fetch, ApiKey.ShareFetch, ApiKey.ApiVersions]

const hasData = (records: Uint8Array | null): boolean =>
  records !== null && batchPositions(records).some(at => !isControlOf(records, at))

export class ClientPoints {
  /** The environment of the process, with connections whose messages a fault can delay or drop. */
  readonly env: Env
  private readonly context: UserContext
  private readonly fedTopics: readonly string[]
  private readonly topics: ReturnType<typeof topicLookup>
  private readsInput = false
  /** The latest poll has returned records. */
  private hasRecords = false
  /** The number of polls that have returned records. */
  private batches = 0
  /** By request: the value of `batches` when it was last an injection point. */
  private readonly batchesAt = new Map<string, number>()
  /** How often each write has come since the latest records or the latest commit. */
  private readonly writes = new Map<string, number>()

  private constructor(context: UserContext) {
    const { env, allOperations, logEnds } = context
    this.context = context
    this.fedTopics = [...new Set(allOperations.flatMap(one => (one.f === 'send' ? one.topic : [])))]
    this.topics = topicLookup(logEnds)
    const network: Network = {
      listen: (port, accept) => env.network.listen(port, accept),
      resolves: host => env.network.resolves(host),
      connect: (host, port) => this.connect(host, port),
    }
    this.env = Object.create(env, { network: { value: network } }) as Env
  }

  /** Returns undefined in a run that does not use injection points. */
  static of(context: UserContext): ClientPoints | undefined {
    const { facts, runState } = context
    return facts.awaitedPoints || runState.given.pointSurvey !== undefined ? new ClientPoints(context) : undefined
  }

  reads(topics: readonly string[] | RegExp): void {
    this.readsInput ||= this.fedTopics.some(fed => (isRegExp(topics) ? fed.search(topics) >= 0 : topics.includes(fed)))
  }

  polled(records: number): void {
    this.hasRecords = records > 0
    if (!this.hasRecords) return
    this.batches++
    this.writes.clear()
  }

  /** @param begin sends the transaction to the database */
  transaction<T>(begin: () => Future<T>): Future<T> {
    if (this.isIdle(TRANSACTION)) return begin()
    const { env } = this.context
    const unlessHeld = (proceed: () => void): void => {
      const injected = env.injectedErrors?.take(['message'], '', 'dropped')
      if (injected === undefined) proceed()
      else afterDelay(env, injected, proceed)
    }
    const done = new Future<T>()
    const settle = (response: Future<T>): void => {
      try {
        done.complete(response.result())
      } catch (error) {
        done.fail(error)
      }
    }
    const responds = this.sends(TRANSACTION, null)
    unlessHeld(() => {
      const response = begin()
      response.onSettled(() => {
        responds()
        unlessHeld(() => settle(response))
      })
    })
    return done
  }

  private connect(host: string, port: number): Connection {
    const { env } = this.context
    const tap = new ConnectionTap().subscribe(undefined, this.subscriberFor(host))
    return new FailingConnection(env, env.network.connect(host, port), {
      request: frame => void tap.request(frame),
      response: frame => void tap.response(frame),
    })
  }

  private subscriberFor(peer: string): Subscriber {
    const topicOf = ({ name, topicId }: Partial<NamedTopic>): string =>
      name || (this.topics.nameOf(topicId ?? '') ?? '')
    const fetched = (name: string): void => this.pass('after', { name, kind: 'fetch', protocol: 'kafka' }, 1, peer)
    return {
      any: ({ apiKey, request, onResponse }) => {
        if (UNNAMED.includes(apiKey)) return
        const timeoutMs = 'sessionTimeoutMs' in request ? request.sessionTimeoutMs : undefined
        const kind = COMMITS.includes(apiKey) ? 'commit' : 'start'
        const point: InjectionPoint = { name: apiName(apiKey), kind, protocol: 'kafka', timeoutMs }
        const isAbort = apiKey === ApiKey.EndTxn && 'committed' in request && !request.committed
        if (kind === 'start' || !(isAbort || this.isIdle(point))) onResponse(this.sends(point, peer))
      },
      produce: ({ request: { topicData, acks, timeoutMs }, onResponse }) => {
        for (const topic of new Set(topicData.map(topicOf)))
          onResponse(this.sends({ name: `Produce ${topic}`, kind: 'write', protocol: 'kafka', acks, timeoutMs }, peer))
      },
      fetch: ({ request, onResponse }) => {
        this.reads(request.topics.map(({ topic: name, topicId }) => topicOf({ name, topicId })))
        onResponse(({ responses }) => {
          for (const { topic: name, topicId, partitions } of responses)
            if (partitions.some(({ records }) => hasData(records))) fetched(`Fetch ${topicOf({ name, topicId })}`)
        })
      },
      shareFetch: ({ onResponse }) =>
        onResponse(({ responses }) => {
          if (responses.some(one => one.partitions.some(({ records }) => hasData(records)))) fetched('ShareFetch')
        }),
    }
  }

  /** A loop that writes and commits after empty polls would use up the first occurrences before it has any work. */
  private isIdle({ name }: InjectionPoint): boolean {
    const hasNewRecords = this.batches > (this.batchesAt.get(name) ?? 0)
    this.batchesAt.set(name, this.batches)
    // A transaction that the process commits has records, whatever they came from.
    return this.readsInput && !this.hasRecords && !hasNewRecords && name !== 'EndTxn'
  }

  /** Passes the point before a request. @returns what passes the point before its response */
  private sends(point: InjectionPoint, peer: string | null): () => void {
    const occurrence = point.kind === 'write' ? (this.writes.get(point.name) ?? 0) + 1 : 1
    if (point.kind === 'write') this.writes.set(point.name, occurrence)
    if (point.kind === 'commit') this.writes.clear()
    this.pass('before', point, occurrence, peer)
    return () => this.pass('after', point, occurrence, peer)
  }

  private pass(phase: 'before' | 'after', point: InjectionPoint, occurrence: number, peer: string | null): void {
    const { env, runState, stop } = this.context
    const name = `${phase} ${point.name}`
    // Unlike the point of a service, the plain name stands for every occurrence, because the work may have no end.
    const occurrences = occurrence > 1 && occurrence <= MAX_OCCURRENCES ? [1, occurrence] : [1]
    const places = occurrences.map(one => ({ occurrence: one, feed: undefined }))
    // The requests with which a process leaves its group are no part of its work.
    if (!stop.isSettled) runState.given.pointSurvey?.add({ ...point, name }, places, env.now())
    const names = occurrences.map(one => pointName(name, one, undefined))
    env.observe({ kind: 'injection-point', names, isOfRecord: !isOfStart(point), peer })
  }
}
