/**
 * Follows a queue of sequential znodes that every broker reads, and deletes those that are old
 * (ZkNodeChangeNotificationListener). Its position is in memory only, so a new process reads the whole queue.
 */
import { Signal, type Task } from '../../../base/task.ts'
import { ANY_VERSION } from '../ensemble/session.ts'
import type { KafkaZkClient } from './kafka-zk-client.ts'
import { ignoringKeeperErrors } from './zookeeper-client.ts'

export class NotificationListener {
  private readonly zk: KafkaZkClient
  private readonly root: string
  private readonly handle: (data: string) => Task<void>
  private readonly changed = new Signal()
  /** The name of the last handled notification. Names sort by their numbers. */
  private lastHandled = ''
  private isDue = true
  private isClosed = false

  constructor(zk: KafkaZkClient, root: string, handle: (data: string) => Task<void>) {
    this.zk = zk
    this.root = root
    this.handle = handle
  }

  start(): void {
    const { client, env } = this.zk
    const wake = (): void => {
      this.isDue = true
      this.changed.notifyAll()
    }
    client.registerStateChangeHandler(this.root, { afterInitializingSession: wake })
    client.registerZNodeChildChangeHandler(this.root, wake)
    env.spawn('change-notifications', this.run())
  }

  close(): void {
    this.isClosed = true
    this.zk.client.unregisterStateChangeHandler(this.root)
    this.zk.client.unregisterZNodeChildChangeHandler(this.root)
  }

  private *run(): Task<void> {
    for (;;) {
      while (!this.isDue) yield* this.changed.wait()
      if (this.isClosed) return
      this.isDue = false
      yield* ignoringKeeperErrors(this.processNotifications())
    }
  }

  private *processNotifications(): Task<void> {
    const { zk, root } = this
    const names = [...(yield* zk.getChildren(root))].sort()
    const now = zk.env.wallClock()
    for (const name of names) {
      if (name <= this.lastHandled) continue
      const data = (yield* zk.getData(`${root}/${name}`))?.data
      // As in Kafka, a notification whose handler fails, because the session expires, is not handled again.
      if (typeof data === 'string') yield* ignoringKeeperErrors(this.handle(data))
      this.lastHandled = name
    }
    for (const name of names) {
      const path = `${root}/${name}`
      const znode = yield* zk.getData(path)
      if (znode !== undefined && now - znode.stat.ctime > zk.client.settings.configNotificationExpiryMs)
        yield* zk.client.request({ op: 'delete', path, version: ANY_VERSION })
    }
  }
}
