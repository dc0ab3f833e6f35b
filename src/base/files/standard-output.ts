/**
 * Keeps standard output for the results of a command, which programs may parse. Whatever users' code prints there goes
 * to standard error instead. This includes worker threads, whose output passes through the stream of the main thread.
 * It holds for every reporter, because a config file may print before it has named its reporters.
 */

type Write = NodeJS.WriteStream['write']

let original: Write | undefined

export function reserveStandardOutput(): void {
  original ??= process.stdout.write
  process.stdout.write = (...given: unknown[]): boolean => {
    Reflect.apply(process.stderr.write, process.stderr, given)
    // Otherwise the writer would wait for a `drain` of the wrong stream.
    return true
  }
}

export function releaseStandardOutput(): void {
  if (original !== undefined) process.stdout.write = original
  original = undefined
}

/** Reaches standard output also while it is reserved. */
export function writeToStream(stream: NodeJS.WriteStream, content: string | Uint8Array, onWritten?: () => void): void {
  const write = (stream === process.stdout && original) || stream.write
  Reflect.apply(write, stream, onWritten === undefined ? [content] : [content, onWritten])
}

/** Waits until the readers of standard output and error have taken everything, however slow they are. */
export const flushOutput = (): Promise<unknown> =>
  Promise.all(
    [process.stdout, process.stderr].map(stream => new Promise<void>(done => writeToStream(stream, '', done))),
  )
