/**
 * Keeps a process of the command line for all tests of a worker, because loading and compiling take most of the time of
 * a command. The process is replaced when the environment differs, and after commands that have left state in it:
 * secrets, users' code, signal handlers, timers or sockets. So a result does not depend on the tests before it.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import type { Socket } from 'node:net'
import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import type { StoryStep } from '../../reports/story/story.ts'
import type { TimelineEvent } from '../../reports/trace/timeline/timeline.ts'
import type { RuleInput } from '../reports/story/checked-story.ts'
import { COMPILER_FLAGS } from '../setup/v8-flags.ts'

export const MAIN = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url))
/** Below the limit of a test, so that a test that fails shows what the process has printed. */
export const HANGS_AFTER_MS = 600_000

export interface Outcome {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** A replay prints these lines only if it takes long, which depends on the machine. */
export const withoutProgress = (stderr: string): string => stderr.replace(/^replaying \S+: .*\n/gm, '')

export interface CommandLine {
  readonly cwd: string
  readonly args: readonly string[]
}

interface SentStory {
  readonly story: readonly StoryStep[]
  /** The faults and the events of the story, by their index in the timeline. */
  readonly events: Readonly<Record<number, TimelineEvent>>
  readonly input: Omit<RuleInput, 'timeline'>
}

class WarmProcess {
  readonly env: NodeJS.ProcessEnv
  isReusable = true
  hasEnded = false
  private readonly child: ChildProcess
  private readonly output = { stdout: '', stderr: '' }
  /** The process sends one list for each command. */
  private readonly stories: SentStory[][] = []
  private onChange = (): void => {}

  constructor(env: NodeJS.ProcessEnv) {
    this.env = env
    const options = { env, execArgv: COMPILER_FLAGS, silent: true }
    this.child = fork(new URL('./warm-main.mjs', import.meta.url), [MAIN], options)
    this.child.stdin!.end()
    for (const name of ['stdout', 'stderr'] as const) {
      const pipe = (this.child[name] as Socket).unref().setEncoding('utf8')
      pipe.on('data', text => {
        this.output[name] += text
        this.onChange()
      })
    }
    this.child.on('message', stories => {
      this.stories.push(stories as SentStory[])
      this.onChange()
    })
    this.child.on('close', () => {
      this.hasEnded = true
      this.onChange()
    })
    // Only the timer in `until` keeps the caller's process alive.
    this.child.unref()
    this.child.channel?.unref()
  }

  /** The output comes through real pipes, so it includes what the command's threads and children print. */
  async run({ cwd, args }: CommandLine): Promise<Outcome> {
    const endMarker = randomUUID()
    Object.assign(this.output, { stdout: '', stderr: '' })
    this.child.send({ cwd, args, endMarker })
    await this.until(() => Object.values(this.output).every(text => text.split(endMarker).length === 3))
    const [stdout = '', result] = this.output.stdout.split(endMarker)
    const [stderr = ''] = withoutProgress(this.output.stderr).split(endMarker)
    if (result === undefined) return { code: this.child.exitCode, stdout, stderr }
    const { code, isReusable } = JSON.parse(result) as { code: number; isReusable: boolean }
    this.isReusable &&= isReusable
    await this.until(() => this.stories.length > 0)
    for (const { story, events, input } of this.stories.shift() ?? []) {
      const { assertRules } = await import('../reports/story/checked-story.ts')
      assertRules(story, { ...input, timeline: { events: Object.assign([], events) } })
    }
    return { code, stdout, stderr }
  }

  async end(): Promise<void> {
    if (this.child.connected) this.child.send('exit', () => {})
    await this.until(() => this.hasEnded)
  }

  private async until(isDone: () => boolean): Promise<void> {
    const timer = setTimeout(() => this.child.kill('SIGKILL'), HANGS_AFTER_MS)
    while (!this.hasEnded && !isDone()) await new Promise<void>(resolve => (this.onChange = resolve))
    clearTimeout(timer)
  }
}

let warm: WarmProcess | undefined
let lastOwner: symbol | undefined
let queue: Promise<unknown> = Promise.resolve()

/**
 * Runs the lines when earlier calls are done. The lines of one call share a process even if they leave state, and so
 * do consecutive calls with the same `owner`.
 */
export function runWarm(lines: readonly CommandLine[], env: NodeJS.ProcessEnv, owner?: symbol): Promise<Outcome[]> {
  const running = queue.then(async () => {
    const hasForeignState = warm?.isReusable === false && owner !== lastOwner
    if (hasForeignState || !isDeepStrictEqual(env, warm?.env)) await endWarmProcess()
    lastOwner = owner
    const outcomes: Outcome[] = []
    for (const line of lines) {
      if (warm === undefined || warm.hasEnded) warm = new WarmProcess(env)
      outcomes.push(await warm.run(line))
    }
    if (warm?.isReusable === false && owner === undefined) await endWarmProcess()
    return outcomes
  })
  queue = running.catch(() => {})
  return running
}

/** The process also ends with its parent, but then `time` does not count it. */
export async function endWarmProcess(): Promise<void> {
  await warm?.end()
}
