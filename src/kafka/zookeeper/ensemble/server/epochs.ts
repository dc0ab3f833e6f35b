/** The two epochs that a server must never forget, each in a file of its own (QuorumPeer). */
import type { Task } from '../../../../base/task.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import { epochOf } from '../../../protocol/zookeeper/transactions.ts'
import { CorruptDataError, DATA_DIRECTORY, readRecords, replaceFile } from './data-files.ts'

const ACCEPTED = `${DATA_DIRECTORY}/acceptedEpoch`
const CURRENT = `${DATA_DIRECTORY}/currentEpoch`

export class Epochs {
  /** The server follows no leader of an earlier epoch. */
  accepted: number
  /** The epoch of the last leader whose history the server has taken over. */
  current: number
  private readonly env: Env

  constructor(env: Env, lastZxid: number) {
    this.env = env
    // A crash between a synchronization and the write of the epoch leaves a log that is ahead of the file. Who has a
    // write of an epoch has all that its leader began with.
    this.current = Math.max(this.read(CURRENT), epochOf(lastZxid))
    this.accepted = Math.max(this.read(ACCEPTED), this.current)
  }

  *accept(epoch: number): Task<void> {
    yield* this.write(ACCEPTED, epoch)
    this.accepted = epoch
  }

  *enter(epoch: number): Task<void> {
    yield* this.write(CURRENT, epoch)
    this.current = epoch
  }

  private read(path: string): number {
    const { disk } = this.env
    if (!disk.exists(path)) return 0
    const [record] = readRecords<{ readonly epoch: number }>(disk.open(path))
    if (record === undefined) throw new CorruptDataError(`${path} holds no epoch`)
    return record.value.epoch
  }

  private *write(path: string, epoch: number): Task<void> {
    if (!this.env.defects.has('zab-without-stored-epoch')) yield* replaceFile(this.env.disk, path, { epoch })
  }
}
