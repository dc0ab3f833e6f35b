/** Provides `console` and the standard streams to a simulated service. Each output line goes to the trial's log. */
import * as realConsole from 'node:console'
import { Readable, Writable } from 'node:stream'
import { format, inspect, stripVTControlCharacters } from 'node:util'
import { inspector, isInspected } from '../../../../base/runtime/debugging.ts'
import { masked } from '../../../../base/secrets/secrets.ts'
import { formatTime } from '../../../../base/time.ts'
import type { Incarnation } from '../incarnation.ts'
import type { clocksOf } from '../../../../simulator/api/node/clock.ts'

type Done = (error?: Error | null) => void

export class OutputStream extends Writable {
  readonly fd: number
  readonly isTTY = false
  private readonly incarnation: Incarnation
  private rest = ''

  constructor(incarnation: Incarnation, fd: number) {
    super({ decodeStrings: false })
    this.incarnation = incarnation
    this.fd = fd
  }

  /** Bypasses the stream's buffer and logs each line at once, because the process may be killed at any moment. */
  override write(text: unknown, ...given: readonly unknown[]): boolean {
    this.take(typeof text === 'string' ? text : Buffer.from(text as Uint8Array).toString())
    const done = given.find(one => typeof one === 'function') as Done | undefined
    if (done !== undefined) process.nextTick(done)
    return true
  }

  override _write(text: string | Uint8Array, _encoding: string, done: Done): void {
    this.write(text)
    done()
  }

  /** Logs the last line if it lacks a newline. */
  flush(): void {
    if (this.rest !== '') this.take('\n')
  }

  private take(text: string): void {
    const { incarnation } = this
    if (incarnation.isOver) return
    const lines = (this.rest + text).split('\n')
    this.rest = lines.pop()!
    const { env, mounts, surroundings } = incarnation
    for (const line of lines) {
      // NestJS and others colour their output even without a terminal.
      const plain = line.includes('\u001B') ? stripVTControlCharacters(line) : line
      surroundings.wrote(plain)
      // A replay prints its lines after the run, which is too late for someone at a breakpoint.
      if (env.isTraced && isInspected())
        inspector()!.console.log(`${formatTime(env.peekNow())}  ${env.node}  ${masked(mounts.withHostPaths(plain))}`)
    }
  }
}

export type Output = ReturnType<typeof outputOf>

export function outputOf(incarnation: Incarnation, clocks: ReturnType<typeof clocksOf>) {
  const stdout = new OutputStream(incarnation, 1)
  const stderr = new OutputStream(incarnation, 2)
  // Standard input is empty.
  const stdin = Object.assign(Readable.from([]), { fd: 0 })
  const flush = (): void => {
    stdout.flush()
    stderr.flush()
  }
  return { stdout, stderr, stdin, flush, console: consoleOf(stdout, stderr, clocks.performance.now) }
}

type Given = readonly unknown[]

function consoleOf(stdout: OutputStream, stderr: OutputStream, now: () => number) {
  let indentation = ''
  const writer =
    (stream: Writable) =>
    (...given: Given): void => {
      const text = format(...given)
      stream.write(`${indentation}${indentation === '' ? text : text.replaceAll('\n', `\n${indentation}`)}\n`)
    }
  const log = writer(stdout)
  const error = writer(stderr)
  const group = (...given: Given): void => {
    if (given.length > 0) log(...given)
    indentation += '  '
  }
  const counts = new Map<string, number>()
  const timers = new Map<string, number>()
  const passed = (label: string, given: Given): void => {
    const since = timers.get(label)
    if (since !== undefined) log(`${label}: ${(now() - since).toFixed(3)}ms`, ...given)
  }
  return {
    log,
    info: log,
    debug: log,
    warn: error,
    error,
    trace: (...given: Given) => error(`Trace: ${format(...given)}`),
    table: (...given: Given) => new realConsole.Console(stdout, stderr).table(...(given as [unknown])),
    dir: (value: unknown, options?: object) => log(inspect(value, { customInspect: false, ...options })),
    dirxml: log,
    assert(condition?: unknown, ...given: Given) {
      if (!condition) error(given.length === 0 ? 'Assertion failed' : `Assertion failed: ${format(...given)}`)
    },
    count(label = 'default') {
      counts.set(label, (counts.get(label) ?? 0) + 1)
      log(`${label}: ${counts.get(label)}`)
    },
    countReset: (label = 'default') => void counts.delete(label),
    group,
    groupCollapsed: group,
    groupEnd: () => void (indentation = indentation.slice(2)),
    time: (label = 'default') => void timers.set(label, now()),
    timeLog: (label = 'default', ...given: Given) => passed(label, given),
    timeEnd(label = 'default') {
      passed(label, [])
      timers.delete(label)
    },
    timeStamp() {},
    profile() {},
    profileEnd() {},
    clear() {},
    Console: realConsole.Console,
  }
}
