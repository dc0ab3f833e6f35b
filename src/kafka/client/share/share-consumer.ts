/**
 * The reference share consumer (KafkaShareConsumer, ShareConsumerImpl): a member of a share group. It holds acquired
 * records until it acknowledges them or their acquisition lock expires.
 *
 * A poll first accepts the records of the previous poll (implicit mode), or sends the application's acknowledgements
 * (explicit mode). When no record is buffered, it begins to fetch. A background task sends the requests and
 * handles the responses, like Kafka's network thread.
 *
 * Unlike Kafka, which rejects a batch that fails its CRC, this consumer releases it: another replica may lead at the
 * next delivery.
 */
import { msToUs } from '../../../base/time.ts'
import type { Micros, Millis } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { ShareConsumerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { PollingClient } from '../polling-client.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import { ClusterMetadata } from '../cluster-metadata.ts'
import { connectBrokers } from '../connect.ts'
import { Wakeup } from '../wakeup.ts'
import { ShareConsumeRequestManager } from './share-consume-request-manager.ts'
import { type AcquiredRecord, recordKey, ShareFetchBuffer } from './share-fetch-buffer.ts'
import { ShareMembership } from './share-member.ts'
import type { AcknowledgeOutcome, Acknowledgement, SharePollResult, ShareRecord } from './share-record.ts'
import { cutShort } from '../../../simulator/api/force.ts'

const MAX_IN_FLIGHT = 100

export class ShareConsumer {
  private readonly env: Env
  private readonly config: ShareConsumerConfig
  private readonly rpc: BrokerRpc
  /** Separate connections, so that a broker that throttles the fetches does not delay the heartbeats. */
  private readonly coordinatorRpc: BrokerRpc
  private readonly metadata: ClusterMetadata
  /** Wakes the application's call. */
  private readonly wakeup: Wakeup
  private readonly networkWakeup: Wakeup
  private readonly client: PollingClient
  private readonly member: ShareMembership
  private readonly requests: ShareConsumeRequestManager
  /** Records that a poll has returned and the application has not acknowledged yet. */
  private handedOut = new Map<string, AcquiredRecord>()
  /** The application's acknowledgements since its last poll or commit. */
  private readonly decided: (readonly [AcquiredRecord, Acknowledgement])[] = []
  private readonly buffer = new ShareFetchBuffer()
  /** Results that `onAcknowledged` has not got yet. */
  private readonly outcomes: AcknowledgeOutcome[] = []
  private readonly onAcknowledged: (outcome: AcknowledgeOutcome) => void
  private isClosed = false
  private polls = 0
  private error: string | undefined = undefined

  /** `onAcknowledged` runs in later calls of this consumer. */
  constructor(
    env: Env,
    config: ShareConsumerConfig,
    onAcknowledged: (outcome: AcknowledgeOutcome) => void = () => {},
    rpc?: BrokerRpc,
  ) {
    this.env = env
    this.config = config
    this.rpc = rpc ?? connectBrokers(env, config, MAX_IN_FLIGHT)
    this.coordinatorRpc = rpc ?? connectBrokers(env, config, MAX_IN_FLIGHT)
    this.metadata = new ClusterMetadata(env, this.rpc, config)
    this.wakeup = new Wakeup(env)
    this.networkWakeup = new Wakeup(env)
    this.onAcknowledged = onAcknowledged
    this.client = new PollingClient(this.rpc, this.networkWakeup)
    this.member = new ShareMembership(
      env,
      config,
      { rpc: this.rpc, coordinatorRpc: this.coordinatorRpc },
      this.metadata,
      {
        onChange: () => this.networkWakeup.wake(),
        onError: error => {
          this.error ??= error
          this.wakeup.wake()
        },
      },
    )
    this.requests = new ShareConsumeRequestManager({
      env,
      config,
      rpc: this.rpc,
      metadata: this.metadata,
      client: this.client,
      buffer: this.buffer,
      memberId: this.member.memberId,
      onAcknowledged: outcome => void this.outcomes.push(outcome),
    })
    this.metadata.onUpdate(() => this.networkWakeup.wake())
    this.metadata.start()
    env.spawn('share-network', this.runNetwork())
  }

  get memberId(): string {
    return this.member.memberId
  }

  subscribe(topics: readonly string[]): void {
    for (const topic of topics) this.metadata.add(topic)
    this.member.subscribe(topics)
  }

  /** Acknowledges a record that a poll returned. @throws TrialError for a record that is not held */
  acknowledge(record: ShareRecord, type: Acknowledgement): void {
    const key = recordKey(record)
    const held = this.handedOut.get(key)
    // Unreached: only code of users makes this mistake.
    if (held === undefined)
      throw new TrialError('usage', `The record at offset ${record.offset} is not held by this consumer.`)
    this.handedOut.delete(key)
    this.decided.push([held, type])
  }

  /** Polls so far. */
  get pollCount(): number {
    return this.polls
  }

  /**
   * Returns records, or none after `timeoutMs`. @throws TrialError in explicit mode while a record of the last poll
   * is not acknowledged
   */
  *poll(timeoutMs: Millis): Task<SharePollResult> {
    const deadline = this.env.now() + msToUs(timeoutMs)
    this.polls++
    this.acceptIfImplicit()
    // Unreached: only code of users makes this mistake.
    if (this.handedOut.size > 0)
      throw new TrialError('usage', 'All records of a poll must be acknowledged before the next one.')
    this.passOnDecided()
    // No fetch follows that could carry the acknowledgements, and their locks run out while the buffer is worked off.
    if (!this.buffer.isEmpty) this.requests.commit(this.env.now() + msToUs(this.config.defaultApiTimeoutMs))
    for (;;) {
      this.reportOutcomes()
      if (!this.buffer.isEmpty) return this.handOut()
      const { error } = this
      if (error !== undefined) {
        this.error = undefined
        return { records: [], unreadable: [], error }
      }
      if (this.requests.fetch()) this.networkWakeup.wake()
      if (this.env.now() >= deadline) return { records: [], unreadable: [] }
      yield* this.wakeup.waitUntil(deadline)
    }
  }

  /**
   * Sends the acknowledgements, in implicit mode of all returned records, and waits at most `timeoutMs` for the
   * results.
   */
  *commitSync(timeoutMs: Millis = this.config.defaultApiTimeoutMs): Task<void> {
    const deadline = this.env.now() + msToUs(cutShort(this.env, 'call-timeout', 'commitSync', timeoutMs))
    this.acceptIfImplicit()
    this.passOnDecided()
    this.requests.commit(deadline)
    yield* this.waitWhile(() => this.requests.isAcknowledging, deadline)
  }

  /**
   * Closes at once, without leaving the group. Brokers release the held records when the connections or the locks
   * end.
   */
  close(): void {
    this.isClosed = true
    this.networkWakeup.wake()
    this.member.close()
    this.metadata.close()
    this.rpc.close()
    this.coordinatorRpc.close()
  }

  /**
   * Sends the acknowledgements, releases the other records, leaves the group and closes; waits at most `timeoutMs`. In
   * implicit mode the records of the last poll are released, too: only a poll or a commit accepts them.
   */
  *shutDown(timeoutMs: Millis): Task<void> {
    const deadline = this.env.now() + msToUs(cutShort(this.env, 'call-timeout', 'close', timeoutMs))
    this.requests.closeSessions()
    this.passOnDecided()
    this.requests.commit(deadline)
    yield* this.waitWhile(() => this.requests.hasSessions || this.requests.isAcknowledging, deadline)
    yield* this.member.leave(deadline)
    this.close()
  }

  private *runNetwork(): Task<void> {
    while (!this.isClosed) {
      this.client.poll()
      const next = this.requests.sendRequests(this.member.assigned, this.polls)
      this.wakeup.wake()
      yield* this.networkWakeup.waitUntil(next)
    }
  }

  private *waitWhile(isWaiting: () => boolean, deadline: Micros): Task<void> {
    while (isWaiting() && this.env.now() < deadline) yield* this.wakeup.waitUntil(deadline)
    this.reportOutcomes()
  }

  private acceptIfImplicit(): void {
    if (this.config.shareAcknowledgementMode === 'implicit')
      for (const { record } of this.handedOut.values()) this.acknowledge(record, 'accept')
  }

  /** Gives the application's acknowledgements to the background task. */
  private passOnDecided(): void {
    for (const [{ session, of, record }, type] of this.decided.splice(0)) session.acknowledge(of, record.offset, type)
    this.networkWakeup.wake()
  }

  private reportOutcomes(): void {
    for (const outcome of this.outcomes.splice(0)) this.onAcknowledged(outcome)
  }

  private handOut(): SharePollResult {
    const { acquired, unreadable } = this.buffer.take(this.config.maxPollRecords)
    this.handedOut = acquired
    return { records: [...acquired.values()].map(({ record }) => record), unreadable }
  }
}
