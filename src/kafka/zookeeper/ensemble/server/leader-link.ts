/** A follower's connection to its leader, which ends when the leader is silent for too long (the socket of Learner). */
import { Signal, type Task } from '../../../../base/task.ts'
import type { Micros } from '../../../../base/time.ts'
import { ZOOKEEPER_QUORUM_PORT } from '../../../../config/zookeeper.ts'
import type { Env, Timer } from '../../../../simulator/api/env.ts'
import type { Connection } from '../../../../simulator/api/network.ts'
import type { ZkFrame } from '../../../protocol/zookeeper/messages.ts'

export class LeaderLink {
  readonly connection: Connection
  isRefused = false
  private readonly env: Env
  private readonly changed = new Signal()
  private readonly unread: { readonly frame: ZkFrame; readonly cause: number }[] = []
  private handle: ((frame: ZkFrame) => void) | undefined = undefined
  private isEnded = false
  private timeoutUs: Micros = 0
  private heardAt: Micros = 0
  private timer: Timer | undefined = undefined

  constructor(env: Env, host: string, timeoutUs: Micros) {
    this.env = env
    this.connection = env.network.connect(host, ZOOKEEPER_QUORUM_PORT)
    this.connection.onOpen = () => this.changed.notifyAll()
    this.connection.onClose = reason => {
      this.isRefused = reason === 'refused'
      this.close()
    }
    this.connection.onFrame = frame => {
      this.heardAt = env.now()
      if (this.handle !== undefined) return this.handle(frame as ZkFrame)
      this.unread.push({ frame: frame as ZkFrame, cause: env.cause })
      this.changed.notifyAll()
    }
    this.setTimeout(timeoutUs)
  }

  setTimeout(timeoutUs: Micros): void {
    this.timeoutUs = timeoutUs
    this.heardAt = this.env.now()
    this.timer?.cancel()
    if (!this.isEnded) this.checkSilence()
  }

  *opens(): Task<boolean> {
    while (!this.isEnded && !this.connection.isOpen) yield* this.changed.wait()
    return !this.isEnded
  }

  /** Undefined when the connection has ended, and all that came before is read. */
  *read(): Task<ZkFrame | undefined> {
    while (!this.isEnded && this.unread.length === 0) yield* this.changed.wait()
    const next = this.unread.shift()
    if (next !== undefined) this.env.cause = next.cause
    return next?.frame
  }

  /** Hands over all further frames as they come, and returns when the connection has ended. */
  *readAll(handle: (frame: ZkFrame) => void): Task<void> {
    while (this.unread.length > 0) handle((yield* this.read())!)
    this.handle = handle
    while (!this.isEnded) yield* this.changed.wait()
  }

  close(): void {
    this.isEnded = true
    this.timer?.cancel()
    this.connection.close()
    this.changed.notifyAll()
  }

  private checkSilence(): void {
    const left = this.heardAt + this.timeoutUs - this.env.now()
    if (left <= 0) this.close()
    else this.timer = this.env.timer(left, () => this.checkSilence())
  }
}
