/** Answers the calls of WASI that librdkafka makes, and those of codecs.c. It gets no files and no environment. */
import { COMPRESSION_TYPES } from '../../../../../base/compression-type.ts'
import { compress, CompressionError, expand } from '../../../../../kafka/protocol/compression/compress.ts'
import type { Host } from './host.ts'
import type { Memory } from './memory.ts'

const SUCCESS = 0
const EBADF = 8
export const ENOSYS = 52
const REAL_TIME = 0
/** librdkafka reads the time 0 as "never", and subtracts intervals from the time. */
const UPTIME_US = 86_400_000_000

export function wasiCalls(host: Host, memory: Memory) {
  return {
    clock_time_get(clock: number, _precision: bigint, at: number): number {
      const us = clock === REAL_TIME ? host.wallClock() * 1_000 : host.now() + UPTIME_US
      memory.setLong(at, BigInt(Math.floor(us)) * 1_000n)
      return SUCCESS
    },
    random_get(at: number, size: number): number {
      for (let index = 0; index < size; index++) memory.bytes[at + index] = host.draw()
      return SUCCESS
    },
    environ_sizes_get(countAt: number, sizeAt: number): number {
      memory.setInt(countAt, 0)
      memory.setInt(sizeAt, 0)
      return SUCCESS
    },
    fd_prestat_get: (): number => EBADF,
    fd_write(_fd: number, at: number, count: number, sizeAt: number): number {
      const pieces = Array.from({ length: count }, (_, index) => memory.ints(at + 8 * index, 2))
      const bytes = Buffer.concat(pieces.map(([start, size]) => memory.bytes.subarray(start, start! + size!)))
      host.write(bytes.toString())
      memory.setInt(sizeAt, bytes.length)
      return SUCCESS
    },
  }
}

export function codecCalls(memory: Memory) {
  const put = (bytes: Uint8Array, sizeAt: number): number => {
    memory.setInt(sizeAt, bytes.length)
    return memory.put(bytes)
  }
  return {
    compress: (codec: number, at: number, size: number, sizeAt: number): number =>
      put(compress(COMPRESSION_TYPES[codec]!, memory.copy(at, size)!), sizeAt),
    expand(codec: number, at: number, size: number, sizeAt: number): number {
      try {
        return put(expand(codec, memory.copy(at, size)!), sizeAt)
      } catch (error) {
        if (error instanceof CompressionError) return 0
        throw error
      }
    },
    base64: (to: number, from: number, size: number): number =>
      memory.bytes.write(`${memory.copy(from, size)!.toString('base64')}\0`, to) - 1,
  }
}
