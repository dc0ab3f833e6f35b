/**
 * Builds the module for the client in the folder that its argument names. It is a process of its own, because the
 * compilers block their thread and need a gigabyte. It shows its progress on stderr, and a `BuildFailure` on stdout.
 */
import { existsSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { reasonOf } from '../../../../../base/files/write-file.ts'
import { takeLock } from './build-lock.ts'
import { compile, CompileError } from './compile.ts'
import { clientAt, type WrappingClient } from './installed.ts'
import { sourcesOf } from './sources.ts'

export interface BuildFailure {
  /** The compiler has refused the source. */
  readonly isOfSource: boolean
  readonly reason: string
}

async function build(client: WrappingClient): Promise<void> {
  const target = client.moduleFile
  const objects = join(dirname(target), 'objects')
  const subject = `librdkafka ${client.librdkafkaVersion}`
  mkdirSync(dirname(target), { recursive: true })
  const lock = await takeLock(`${target}.lock`, () => console.error(`waiting for another build of ${subject}`))
  let shown = -1
  const progress = (done: number, total: number): void => {
    const tenths = Math.floor((10 * done) / total)
    if (shown < 0) console.error(`compiling ${subject} to WebAssembly, which takes some minutes and is done only once`)
    else if (tenths > shown) console.error(`compiling ${subject}: ${10 * tenths}%`)
    shown = tenths
  }
  try {
    if (existsSync(target)) return
    await compile({ sources: sourcesOf(client.folder), compilers: client.compilers()!, objects, target, progress })
  } finally {
    await lock.release()
  }
}

await build(clientAt(process.argv[2]!)!).catch((error: unknown) => {
  const failure: BuildFailure = { isOfSource: error instanceof CompileError, reason: reasonOf(error).split('\n')[0]! }
  console.log(JSON.stringify(failure))
  process.exitCode = 1
})
