/** Remembers which calls of a client have caused its requests, so that a trace can show their lines. */
import { ApiKey } from '../../../../../kafka/protocol/api-keys.ts'
import type { Context } from '../machine/host.ts'

export class RequestCauses {
  /** Otherwise every commit comes from a call, also one that librdkafka repeats. */
  commitsByItself = false
  /** By API key, the context of the latest call. */
  private readonly latest = new Map<number, Context>()
  private unsentCommits = 0

  note(apiKey: number, context: Context): void {
    this.latest.set(apiKey, context)
  }

  /** @param hasOffsets a commit of the stored offsets sends nothing if there is no new one */
  noteCommit(context: Context, hasOffsets: boolean): void {
    this.note(ApiKey.OffsetCommit, context)
    this.unsentCommits = hasOffsets ? this.unsentCommits + 1 : Math.max(1, this.unsentCommits)
  }

  of(request: Buffer): Context | undefined {
    // The size of a request comes before its API key.
    const apiKey = request.length < 6 ? -1 : request.readInt16BE(4)
    if (apiKey === ApiKey.OffsetCommit && this.commitsByItself) {
      if (this.unsentCommits === 0) return undefined
      this.unsentCommits--
    }
    return this.latest.get(apiKey)
  }
}
