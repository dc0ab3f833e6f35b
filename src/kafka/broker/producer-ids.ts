/**
 * Allocates producer ids from blocks that the controller assigns (Kafka: RPCProducerIdManager). An id is never used
 * twice in a cluster. The next block is requested when 90 % of the current block are used. Without a block, the
 * producer gets a retriable error.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import type { ControllerChannel } from '../controller/controller-channel.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'

const PREFETCH_PERCENT = 90
const RETRY_BACKOFF_MS = 50

interface Block {
  readonly start: number
  readonly length: number
}

export class ProducerIds {
  private readonly env: Env
  private readonly brokerId: number
  private readonly brokerEpoch: () => number
  private readonly channel: Pick<ControllerChannel, 'send'>
  private current: Block = { start: 0, length: 0 }
  private used = 0
  private following: Block | undefined = undefined
  private isRequesting = false
  /** Last id of the newest block. */
  private highest = -1

  constructor(env: Env, o: { brokerId: number; brokerEpoch: () => number; channel: Pick<ControllerChannel, 'send'> }) {
    this.env = env
    this.brokerId = o.brokerId
    this.brokerEpoch = o.brokerEpoch
    this.channel = o.channel
  }

  /** Returns a new id, or undefined when no block is available yet. */
  next(): number | undefined {
    if (this.used === this.current.length) {
      if (this.following === undefined) {
        this.request()
        return undefined
      }
      this.current = this.following
      this.following = undefined
      this.used = 0
    }
    const id = this.current.start + this.used++
    if (this.used * 100 >= this.current.length * PREFETCH_PERCENT) this.request()
    return id
  }

  private request(): void {
    if (this.isRequesting || this.following !== undefined) return
    this.isRequesting = true
    this.env.spawn('allocate-producer-ids', this.allocate())
  }

  private *allocate(): Task<void> {
    const reply = yield* this.channel
      .send(ApiKey.AllocateProducerIds, { brokerId: this.brokerId, brokerEpoch: this.brokerEpoch() })
      .wait()
    const response = reply.ok ? reply.body : undefined
    if (response !== undefined && response.errorCode === ErrorCode.NONE && this.isNew(response.producerIdStart)) {
      this.following = { start: response.producerIdStart, length: response.producerIdLen }
      this.highest = response.producerIdStart + response.producerIdLen - 1
    } else {
      yield* this.env.sleep(msToUs(RETRY_BACKOFF_MS)).wait()
    }
    this.isRequesting = false
  }

  /**
   * Each block must start above the previous block. This rejects a repeated old response. With `--defect KAFKA-20031`,
   * a block may begin with the last id of the previous block.
   */
  private isNew(start: number): boolean {
    if (this.env.defects.has('KAFKA-20031') && start === this.highest) return true
    return start > this.highest
  }
}
