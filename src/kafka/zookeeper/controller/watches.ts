/** The watches of an active controller. Each only adds an event, whose handler reads ZooKeeper afresh. */
import type { WatchEvent } from '../ensemble/session.ts'
import type { ZooKeeperClient } from '../metadata/zookeeper-client.ts'
import type { EventManager, ControllerEventHandler } from './event-manager.ts'

/** Registering sets no watch yet: the next read of the path does. */
export class ControllerWatches {
  private readonly client: ZooKeeperClient
  private readonly events: EventManager
  private readonly parents = new Set<string>()
  private readonly znodes = new Set<string>()

  constructor(client: ZooKeeperClient, events: EventManager) {
    this.client = client
    this.events = events
  }

  onChildren(path: string, handle: ControllerEventHandler): void {
    this.parents.add(path)
    this.client.registerZNodeChildChangeHandler(path, () => this.events.put(handle))
  }

  on(type: WatchEvent['type'], path: string, handle: ControllerEventHandler): void {
    this.znodes.add(path)
    this.client.registerZNodeChangeHandler(path, fired => {
      if (fired === type) this.events.put(handle)
    })
  }

  remove(path: string): void {
    if (this.znodes.delete(path)) this.client.unregisterZNodeChangeHandler(path)
  }

  clear(): void {
    for (const path of this.parents) this.client.unregisterZNodeChildChangeHandler(path)
    this.parents.clear()
    for (const path of this.znodes) this.remove(path)
  }
}
