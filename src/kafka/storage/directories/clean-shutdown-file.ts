/**
 * `.kafka_cleanshutdown`: the last file written by a clean shutdown, with the broker epoch (KIP-966, Kafka's
 * CleanShutdownFileHandler). If it exists, the next start skips recovery. The epoch proves to the controller that the
 * broker did not run in between.
 */
import type { Task } from '../../../base/task.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { CLEAN_SHUTDOWN_FILE } from '../file-names.ts'

export class CleanShutdownFile {
  private readonly env: Env
  private readonly directory: string
  private readonly path: string

  constructor(env: Env, directory: string) {
    this.env = env
    this.directory = directory
    this.path = `${directory}/${CLEAN_SHUTDOWN_FILE}`
  }

  /** Returns the broker epoch; -1 when the file is unreadable, undefined when it does not exist. */
  read(): number | undefined {
    if (!this.env.disk.exists(this.path)) return undefined
    const file = this.env.disk.open(this.path)
    const match = /"brokerEpoch":(-?\d+)/.exec(new TextDecoder().decode(file.read(0, file.size)))
    return match === null ? -1 : Number(match[1])
  }

  *write(brokerEpoch: number): Task<void> {
    const { disk } = this.env
    const file = disk.open(`${this.path}.tmp`)
    file.truncate(0)
    file.append(new TextEncoder().encode(JSON.stringify({ version: 0, brokerEpoch })))
    yield* file.fsync()
    disk.rename(`${this.path}.tmp`, this.path)
    yield* disk.syncDirectory(this.directory)
  }

  /**
   * Removes the file without making the removal durable. Used with `--defect KAFKA-10471`, after all logs are loaded.
   */
  forget(): void {
    this.env.disk.remove(this.path)
  }

  /**
   * Removes the file durably. If a machine crash restored the file, a torn log would be treated as clean. Kafka does
   * not sync the removal; it relies on the journal of the file system.
   */
  *remove(): Task<void> {
    this.env.disk.remove(this.path)
    yield* this.env.disk.syncDirectory(this.directory)
  }
}
