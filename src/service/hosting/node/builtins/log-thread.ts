/**
 * Replaces the package `thread-stream`, with which pino runs its transports in a worker thread. In the simulation no
 * transport runs. The log lines go to the service's standard output instead, and so into the report.
 */
import { EventEmitter } from 'node:events'
import type { Output } from './output.ts'

export function threadStreamOf({ stdout }: Output): object {
  return class ThreadStream extends EventEmitter {
    readonly ready = true
    readonly writable = true
    closed = false

    constructor() {
      super()
      process.nextTick(() => this.emit('ready'))
    }

    write(text: string): boolean {
      return stdout.write(text)
    }

    flush(done?: () => void): void {
      if (done !== undefined) process.nextTick(done)
    }

    end(): void {
      if (this.closed) return
      this.closed = true
      for (const event of ['finish', 'close']) process.nextTick(() => this.emit(event))
    }

    flushSync(): void {}
    ref(): void {}
    unref(): void {}
  }
}
