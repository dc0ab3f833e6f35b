/**
 * One administrative request about several items, retried until every item has a result or default.api.timeout.ms is
 * over (KafkaAdminClient's Call).
 *
 * As in Kafka, disconnects and timeouts are retried. An error code is the result of its item, unless the call
 * `retries` it. After an attempt without a response, or with an error that a controller also returns after it has
 * written, a change is never reported as a definite failure: TOPIC_ALREADY_EXISTS on a retry may refer to the topic
 * that the first attempt created. Items that exceed the client's quota are sent again after a backoff and the throttle
 * time, without a limit of retries (KIP-599, retryOnQuotaViolation).
 */
import type { Task } from '../../../base/task.ts'
import { msToUs, usToMs } from '../../../base/time.ts'
import type { Micros, Millis } from '../../../base/time.ts'
import type { AdminConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ErrorCode, errorName, refreshesMetadata } from '../../protocol/errors.ts'
import type { ApiName, KeyOf, RequestOf, ResponseOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import type { RetryRule } from './admin-retries.ts'
import { Backoff } from '../backoff.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'
import { Turns } from '../turns.ts'
import { cutShort } from '../../../simulator/api/force.ts'
import { apiName } from '../../protocol/api-keys.ts'

/** `definite`: certainly nothing was changed. */
export type AdminResult<T = null> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: string; readonly definite: boolean }

export interface AdminCall<Api extends ApiName, Item, Value> {
  readonly apiKey: KeyOf<Api>
  /** Newest version to use; absent: the newest that client and broker support. */
  readonly version?: number
  /**
   * The broker that serves this item, chosen anew for every attempt; undefined: none is known now. Items of one
   * broker share a request.
   */
  node(item: Item): BrokerNode | undefined
  request(items: readonly Item[], timeoutMs: Millis): Draft<RequestOf<KeyOf<Api>>>
  /** The part of the response about each item, with the item's name as in `nameOf`. */
  itemResults(
    response: ResponseOf<KeyOf<Api>>,
    items: readonly Item[],
  ): Iterable<{ readonly name: string; readonly errorCode: number; readonly value: Value }>
  /** An error of the whole request. */
  overallError?(response: ResponseOf<KeyOf<Api>>): number
  nameOf(item: Item): string
  /** True for calls that write; false for reads. */
  readonly isChange: boolean
  /** Looks up the brokers for items without a known broker. Returns the final errors, by `nameOf`. */
  locate?(items: readonly Item[], timeoutMs: Millis): Task<ReadonlyMap<string, number>>
  /** The broker is not responsible for this item, or did not respond. */
  mislocated?(item: Item): void
  /** For an item without a broker: the error in the metadata that ends the search, if there is one. */
  lookupError?(item: Item): number | undefined
  readonly retries: RetryRule
}

/** Errors after which a change may have happened, or may still happen. */
const UNCERTAIN: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.BROKER_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
])

const QUOTA_EXCEEDED = errorName(ErrorCode.THROTTLING_QUOTA_EXCEEDED)

interface Pending<Item, Value> {
  readonly item: Item
  readonly name: string
  attempts: number
  mayHaveHappened: boolean
  lastError: string
  result: AdminResult<Value> | undefined
}

export class AdminCaller {
  private readonly env: Env
  private readonly config: AdminConfig
  private readonly rpc: BrokerRpc
  private readonly metadata: ClusterMetadata
  private readonly backoff: Backoff

  constructor(env: Env, config: AdminConfig, rpc: BrokerRpc, metadata: ClusterMetadata) {
    this.env = env
    this.config = config
    this.rpc = rpc
    this.metadata = metadata
    this.backoff = new Backoff(env, 'admin-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
  }

  /** A result for each item, in order. */
  *run<Item, Value>(call: AdminCall<ApiName, Item, Value>, items: readonly Item[]): Task<AdminResult<Value>[]> {
    const limitMs = cutShort(this.env, 'call-timeout', apiName(call.apiKey), this.config.defaultApiTimeoutMs)
    const deadline = this.env.now() + msToUs(limitMs)
    const all: Pending<Item, Value>[] = items.map(item => ({
      item,
      name: call.nameOf(item),
      attempts: 0,
      mayHaveHappened: false,
      lastError: 'TIMEOUT',
      result: undefined,
    }))
    // With a backoff of 0, endless retries could stop the virtual clock. `turns` lets some time pass between them.
    const turns = new Turns(this.env)
    const { updateVersion } = this.metadata
    for (let round = 0; ; round++) {
      const open = all.filter(pending => pending.result === undefined)
      if (open.length === 0) break
      if (this.env.now() >= deadline) {
        for (const pending of open) this.fail(pending, pending.lastError)
        break
      }
      const lost = call.locate === undefined ? [] : open.filter(pending => call.node(pending.item) === undefined)
      if (call.locate !== undefined && lost.length > 0) {
        const timeoutMs = Math.max(1, Math.min(this.config.requestTimeoutMs, usToMs(deadline - this.env.now())))
        const errors = yield* call.locate(
          lost.map(({ item }) => item),
          timeoutMs,
        )
        for (const pending of lost) {
          const errorCode = errors.get(pending.name)
          if (errorCode !== undefined) this.fail(pending, errorName(errorCode))
        }
      }
      const groups = new Map<number, { node: BrokerNode; pending: Pending<Item, Value>[] }>()
      let lacksBroker = false
      for (const pending of open) {
        if (pending.result !== undefined) continue
        const node = call.node(pending.item)
        // A bootstrap server has a negative id. It does not replace known brokers that only throttle the client.
        if (node === undefined || (node.id < 0 && this.metadata.isThrottled)) {
          lacksBroker = true
          // Metadata from before the call may lack a topic that exists by now.
          const errorCode = this.metadata.updateVersion > updateVersion ? call.lookupError?.(pending.item) : undefined
          if (errorCode === undefined) this.metadata.requestUpdate()
          else this.fail(pending, errorName(errorCode))
          continue
        }
        const group = groups.get(node.id)
        if (group === undefined) groups.set(node.id, { node, pending: [pending] })
        else group.pending.push(pending)
      }
      for (const { node, pending } of groups.values()) yield* this.attempt(call, node, pending, deadline)
      const left = open.filter(pending => pending.result === undefined)
      const delay = Math.min(Math.max(this.backoff.delay(round, call.apiKey), turns.next()), deadline - this.env.now())
      if (left.length === 0 || delay <= 0) continue
      if (lacksBroker && this.metadata.isThrottled) yield* this.metadata.waitForBroker(delay)
      // Items that were never sent lack only a known broker, so new metadata ends the delay.
      else if (call.locate === undefined && left.every(pending => pending.attempts === 0))
        yield* this.metadata.nextUpdate(delay).wait()
      else yield* this.env.sleep(delay).wait()
    }
    return all.map(pending => pending.result!)
  }

  private *attempt<Item, Value>(
    call: AdminCall<ApiName, Item, Value>,
    node: BrokerNode,
    pending: readonly Pending<Item, Value>[],
    deadline: Micros,
  ): Task<void> {
    const timeoutMs = Math.max(1, Math.min(this.config.requestTimeoutMs, usToMs(deadline - this.env.now())))
    const request = call.request(
      pending.map(each => each.item),
      timeoutMs,
    )
    const result = yield* this.rpc
      .send(
        node.host,
        node.port,
        call.apiKey,
        request,
        call.version === undefined ? { timeoutMs } : { timeoutMs, version: call.version },
      )
      .wait()
    for (const each of pending) each.attempts++
    if (!result.ok) {
      for (const each of pending) {
        if (result.sent && call.isChange) each.mayHaveHappened = true
        call.mislocated?.(each.item)
        // An item that waited for a throttled broker until the end fails with the quota error
        // (KafkaAdminClient#maybeCompleteQuotaExceededException).
        if (result.sent || each.lastError !== QUOTA_EXCEEDED)
          each.lastError = result.reason === 'disconnected' ? 'DISCONNECTED' : 'TIMEOUT'
        // Unreached: the brokers of a KRaft cluster serve the versions that this client sends.
        if (result.reason === 'unsupported-version') this.fail(each, 'UNSUPPORTED_VERSION')
        else if (each.attempts > this.config.retries) this.fail(each, each.lastError)
      }
      this.metadata.requestUpdate()
      return
    }
    const overall = call.overallError?.(result.body) ?? ErrorCode.NONE
    if (overall !== ErrorCode.NONE) {
      for (const each of pending) this.handleError(call, each, overall)
      return
    }
    const byName = new Map(pending.map(each => [each.name, each]))
    for (const { name, errorCode, value } of call.itemResults(
      result.body,
      pending.map(({ item }) => item),
    )) {
      const each = byName.get(name)
      if (each === undefined) continue
      byName.delete(name)
      if (errorCode === ErrorCode.NONE) each.result = { ok: true, value }
      else this.handleError(call, each, errorCode)
    }
    for (const each of byName.values()) this.handleError(call, each, ErrorCode.UNKNOWN_SERVER_ERROR)
  }

  private handleError<Item, Value>(
    call: AdminCall<ApiName, Item, Value>,
    pending: Pending<Item, Value>,
    errorCode: number,
  ): void {
    if (call.isChange && UNCERTAIN.has(errorCode)) pending.mayHaveHappened = true
    if (errorCode === ErrorCode.NOT_COORDINATOR || errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE)
      call.mislocated?.(pending.item)
    if (refreshesMetadata(errorCode) || errorCode === ErrorCode.NOT_CONTROLLER) this.metadata.requestUpdate()
    pending.lastError = errorName(errorCode)
    if (pending.lastError === QUOTA_EXCEEDED) return
    if (!call.retries(errorCode) || pending.attempts > this.config.retries) this.fail(pending, pending.lastError)
  }

  private fail<Item, Value>(pending: Pending<Item, Value>, error: string): void {
    pending.result = { ok: false, error, definite: !pending.mayHaveHappened }
  }
}
