/**
 * The controller's own operations on ZooKeeper (of KafkaZkClient): the election, and writes that are fenced by the
 * version of /controller_epoch.
 */
import type { Task } from '../../../base/task.ts'
import type { Check } from '../../protocol/zookeeper/operations.ts'
import { KafkaZkClient } from '../metadata/kafka-zk-client.ts'
import { CONTROLLER_EPOCH_PATH, CONTROLLER_PATH } from '../metadata/paths.ts'
import { ControllerEpochZNode, ControllerZNode } from '../metadata/zk-data.ts'
import { KeeperError, orThrow, type ZkResponse, type ZooKeeperClient } from '../metadata/zookeeper-client.ts'
import { ANY_VERSION, type Write } from '../ensemble/session.ts'
import type { ZkControllerContext } from './controller-context.ts'
import { ControllerMovedError } from './errors.ts'

export interface ControllerEpoch {
  readonly epoch: number
  readonly zkVersion: number
}

export function create(path: string, data: string | null = null): Write {
  return { op: 'create', path, data, mode: 'persistent' }
}

export class ControllerZkClient extends KafkaZkClient {
  private readonly context: ZkControllerContext

  constructor(client: ZooKeeperClient, context: ZkControllerContext) {
    super(client)
    this.context = context
  }

  /** -1 if there is no controller. */
  *readControllerId(): Task<number> {
    const znode = yield* this.getData(CONTROLLER_PATH)
    return znode === undefined ? -1 : ControllerZNode.decode(znode.data)
  }

  /** @throws ControllerMovedError if another broker was faster */
  *registerControllerAndIncrementEpoch(brokerId: number): Task<ControllerEpoch> {
    const before = (yield* this.readControllerEpoch()) ?? (yield* this.createControllerEpoch())
    const epoch = before.epoch + 1
    const data = ControllerZNode.encode(brokerId, this.env.wallClock())
    const response = yield* this.client.request({
      op: 'multi',
      operations: [
        { op: 'create', path: CONTROLLER_PATH, data, mode: 'ephemeral' },
        {
          op: 'setData',
          path: CONTROLLER_EPOCH_PATH,
          data: ControllerEpochZNode.encode(epoch),
          version: before.zkVersion,
        },
      ],
    })
    if (response.code !== 'NODEEXISTS' && response.code !== 'BADVERSION')
      return { epoch, zkVersion: orThrow(response, CONTROLLER_PATH).results![1]!.stat!.version }
    // The request may have met its own first attempt, whose response was lost.
    const current = (yield* this.readControllerId()) === brokerId ? yield* this.readControllerEpoch() : undefined
    if (current?.epoch !== epoch) throw new ControllerMovedError()
    return current
  }

  /**
   * Pipelines the writes, each in a multi behind a check of /controller_epoch.
   * @throws ControllerMovedError if a check fails; KeeperError if the session has ended
   */
  *fenced(writes: readonly (Write | Check)[], zkVersion = this.context.epochZkVersion): Task<ZkResponse[]> {
    if (writes.length === 0) return []
    const check = { op: 'check', path: CONTROLLER_EPOCH_PATH, version: zkVersion } as const
    const checks = this.env.defects.has('KAFKA-6082') ? [] : [check]
    yield* this.env.pause('controller-write')
    const responses = yield* this.client.requests(
      writes.map(write => ({ op: 'multi', operations: [...checks, write] })),
    )
    yield* this.env.pause('controller-written')
    return responses.map(({ code, results, wasRepeated }) => {
      if (results === undefined || results.length === 0) throw new KeeperError(code)
      const checked = checks.length === 0 ? 'OK' : results[0]!.code
      if (checked === 'BADVERSION') {
        this.env.observe({ kind: 'controller-write-fenced', epoch: this.context.epoch })
        throw new ControllerMovedError()
      }
      if (checked !== 'OK') throw new KeeperError(checked, CONTROLLER_EPOCH_PATH)
      return { ...results.at(-1)!, code, ...(wasRepeated && { wasRepeated }) }
    })
  }

  /** Fenced; a znode that is missing or has children is no error. */
  *deleteAll(paths: readonly string[], zkVersion?: number): Task<ZkResponse[]> {
    return yield* this.fenced(
      paths.map(path => ({ op: 'delete', path, version: ANY_VERSION })),
      zkVersion,
    )
  }

  /** Fenced, and not atomic. */
  *deleteTree(path: string): Task<void> {
    const listed = yield* this.client.request(this.client.read('getChildren', path))
    if (listed.code === 'NONODE') return
    for (const child of orThrow(listed, path).children!) yield* this.deleteTree(`${path}/${child}`)
    const [deleted] = yield* this.deleteAll([path])
    if (deleted!.code !== 'NONODE') orThrow(deleted!, path)
  }

  *childPaths(parent: string): Task<string[]> {
    return (yield* this.getChildren(parent)).map(child => `${parent}/${child}`)
  }

  private *readControllerEpoch(): Task<ControllerEpoch | undefined> {
    const znode = yield* this.getData(CONTROLLER_EPOCH_PATH)
    return znode && { epoch: ControllerEpochZNode.decode(znode.data), zkVersion: znode.stat.version }
  }

  private *createControllerEpoch(): Task<ControllerEpoch> {
    const { code } = yield* this.client.request(create(CONTROLLER_EPOCH_PATH, ControllerEpochZNode.encode(0)))
    if (code === 'OK') return { epoch: 0, zkVersion: 0 }
    const current = code === 'NODEEXISTS' ? yield* this.readControllerEpoch() : undefined
    if (current === undefined) throw new KeeperError(code, CONTROLLER_EPOCH_PATH)
    return current
  }
}
