/**
 * A checkpoint file of a log directory with one offset per partition (Kafka's OffsetCheckpointFile): high watermarks,
 * recovery points, log start offsets or first dirty offsets. The key is the topic *name*, so an entry that outlives its
 * topic would apply to the next topic of that name. The deletion of a log therefore rewrites these files, except the
 * file of high watermarks, which is only written periodically.
 */
import type { Task } from '../../../base/task.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { CheckpointFile } from '../checkpoint-file.ts'

export class OffsetCheckpoint {
  private readonly file: CheckpointFile

  constructor(env: Env, directory: string, name: string) {
    this.file = new CheckpointFile(env, directory, name)
  }

  /** Offsets by `topic-partition`; empty when there is no intact file. */
  read(): Map<string, number> {
    const offsets = new Map<string, number>()
    for (const line of this.file.read() ?? []) {
      const [topic, partition, offset] = line.split(' ')
      offsets.set(`${topic}-${partition}`, Number(offset))
    }
    return offsets
  }

  write(entries: Iterable<{ readonly topic: string; readonly partition: number; readonly offset: number }>): void {
    const lines: string[] = []
    for (const { topic, partition, offset } of entries) lines.push(`${topic} ${partition} ${offset}`)
    this.file.write(lines)
  }

  flush(): Task<void> {
    return this.file.flush()
  }
}
