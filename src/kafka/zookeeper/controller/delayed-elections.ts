/** Holds the response to ElectLeaders until this broker's own metadata shows the new leaders (DelayedElectLeader). */
import { type Millis, msToUs } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { ElectionResult } from './leader-elections.ts'

export class DelayedElections {
  private readonly env: Env
  private readonly image: () => MetadataImage
  private readonly checks = new Set<() => void>()

  constructor(env: Env, image: () => MetadataImage) {
    this.env = env
    this.image = image
  }

  add(results: readonly ElectionResult[], timeoutMs: Millis, respond: (results: ElectionResult[]) => void): void {
    const waiting = new Set(results.filter(({ leader }) => leader !== undefined))
    const finish = (): void => {
      timer.cancel()
      this.checks.delete(check)
      respond(results.map(one => (waiting.has(one) ? { ...one, errorCode: ErrorCode.REQUEST_TIMED_OUT } : one)))
    }
    const check = (): void => {
      for (const one of waiting)
        if (this.image().topicByName(one.topic)?.partitions.get(one.partition)?.leader === one.leader)
          waiting.delete(one)
      if (waiting.size === 0) finish()
    }
    const timer = this.env.timer(msToUs(Math.max(0, timeoutMs)), finish)
    this.checks.add(check)
    check()
  }

  metadataChanged(): void {
    for (const check of this.checks) check()
  }
}
