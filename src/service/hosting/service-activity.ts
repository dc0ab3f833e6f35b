/**
 * Tracks what each process of the services logged last, and why it ended. A trial uses this to wait for programs that
 * are restarting, and to name the likely cause when the services have processed nothing.
 */

import { CLEAN_EXIT } from '../../base/exit-reason.ts'
import { isLoggedError, messageOf } from '../../base/text/log-message.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { pathBelow } from '../../../workloads/user/scripts/user-place.ts'
import { Crashes } from './crashes.ts'
import { ServiceConnections } from './service-connections.ts'
import { refusedText } from '../refused-connections.ts'
import { shortened } from '../../base/text/shortened.ts'
import type { LoggedError } from '../record/service-record.ts'
import type { Assumption } from '../../../checkers/assumptions.ts'

/** After an uptime of this length a process has recovered from its last failure. */
const RECOVERED_US = msToUs(10_000)
/** Longer than a supervisor waits before it starts a process again: after this time it has given up. */
const GIVEN_UP_US = msToUs(5_000)
/**
 * Matches the continuation lines of a stack or a printed object, but not a line of JSON or one that begins `[Nest]`.
 */
const CONTINUES = /^(?:\s|[{}[\]](?![\w"])|$)/
const LONGEST_LINE = 300
/** This limit is higher than the number of records in a run without faults. */
const MAX_LOGGED_ERRORS = 2_000
/** A line of a stack, also inside the JSON of a logger. */
const FRAME = /\bat (?:[^()\n]*? \()?(?:async )?(?:file:\/\/)?((?:[A-Z]:)?[/\\][^():\n]+):(\d+):\d+/g

interface Process {
  readonly program: string
  latestLine: string | undefined
  /** All lines so far look like continuation lines, so `latestLine` is simply the last of them. */
  isIndented: boolean
  /** The latest line that came with a stack, and the first place of the user's code in that stack. */
  latestError: { readonly line: string; readonly place: string } | undefined
  /** How often the process has ended by itself. */
  ends: number
  /** Why it ended the last time, and what it had logged last. */
  end: string | undefined
  startedAt: Micros
  /** When the process last ended with an error, although it was expected to run. */
  failedAt: Micros | undefined
  isDown: boolean
  withHostPaths?: ((text: string) => string) | undefined
}

interface EndOfProcess {
  /** The reason reads like `exit code 1`. */
  readonly reason: string
  readonly time: Micros
  /** True if the process is expected to run, and false if it may stay down. */
  readonly isMissed: boolean
}

export class ServiceActivity {
  /**
   * Describes the first refused call of a native add-on. From then on, the run differs from what would really happen.
   */
  refusal: string | undefined = undefined
  /** The first request in an API version that the cluster does not serve. The client may only have been probing. */
  unsupported: string | undefined = undefined
  /** The state of the server for which MySQL has denied statements, such as `PERFORMANCE_SCHEMA`. */
  readonly denied = new Set<string>()
  /** What the models of the databases have taken for granted in this run, by its code. */
  readonly assumed = new Map<Assumption['code'], Assumption['subject']>()
  readonly crashes = new Crashes()
  readonly connections = new ServiceConnections()
  /** Holds the first `MAX_LOGGED_ERRORS` errors. */
  readonly loggedErrors: LoggedError[] = []
  /** The processes by host. */
  private readonly processes = new Map<string, Process>()
  /** Programs that did not run when the services had to stop, because each of their processes had failed. */
  private failed: readonly string[] | undefined = undefined
  private readonly failedStarts = new Map<string, number>()

  starts(host: string, program: string, time: Micros): void {
    this.processes.set(host, {
      ends: 0,
      end: undefined,
      failedAt: undefined,
      ...this.processes.get(host),
      program,
      latestLine: undefined,
      isIndented: true,
      latestError: undefined,
      startedAt: time,
      isDown: false,
    })
  }

  /** Says how the paths that a process sees become the user's, in its output and in the reason for its end. */
  namesFiles(host: string, withHostPaths: Process['withHostPaths']): void {
    const process = this.processes.get(host)
    if (process !== undefined) process.withHostPaths = withHostPaths
  }

  /** Records output of a process. Files in stack traces are named relative to `root`. */
  writes(host: string, output: string, root = '', time: Micros = 0): void {
    const process = this.processes.get(host)
    if (process === undefined) return
    const text = process.withHostPaths?.(output) ?? output
    const lines = text.split('\n')
    const first = lines.find(one => !CONTINUES.test(one))
    process.isIndented &&= first === undefined
    const line = process.isIndented ? lines.findLast(one => /\w/.test(one)) : first
    this.crashes.logs(host, process.program, text, time)
    if (line !== undefined) process.latestLine = shortened(messageOf(line.trim()), LONGEST_LINE)
    if (line !== undefined && this.loggedErrors.length < MAX_LOGGED_ERRORS && isLoggedError(line.trim()))
      this.loggedErrors.push({ text: process.latestLine!, time })
    const place = placeIn(text, root)
    if (place !== undefined) process.latestError = { line: process.latestLine ?? '', place }
  }

  ends(host: string, { reason, time, isMissed }: EndOfProcess): void {
    const process = this.processes.get(host)
    if (process === undefined) return
    this.crashes.ends(host, process.program, reason, time)
    process.ends++
    process.isDown = true
    process.failedAt = isMissed && reason !== CLEAN_EXIT ? time : undefined
    // After an uncaught error, the reason has that error behind its first comma.
    const [what, uncaught] = (process.withHostPaths?.(reason) ?? reason).split(/, (.*)/s)
    const { latestLine = 'it logged nothing', latestError } = process
    const isLocated = latestError?.line === latestLine
    const earlier = latestError === undefined || uncaught !== undefined ? '' : `; before that: ${located(latestError)}`
    process.end = `${what}: ${uncaught ?? latestLine}${isLocated ? ` (${latestError.place})` : earlier}`
  }

  /** Forgets a host whose instance was removed, so that it does not count towards the health of its program. */
  leaves(host: string): void {
    this.processes.delete(host)
  }

  /** Counts a start that failed although no fault was active, and returns the number of such starts on this host. */
  failsToStart(host: string): number {
    const count = (this.failedStarts.get(host) ?? 0) + 1
    this.failedStarts.set(host, count)
    return count
  }

  /** True while a failed program is about to be restarted, or has been restarted only recently. */
  isRecovering(now: Micros): boolean {
    return this.failing(now).some(processes =>
      processes.some(({ isDown, failedAt }) => !isDown || now - failedAt! < GIVEN_UP_US),
    )
  }

  /** Notes which programs have failed. Call this before the processes are told to stop, since all of them end then. */
  concludes(now: Micros): void {
    this.crashes.concludedAt ??= now
    this.failed ??= this.failing(now).map(([process]) => process!.program)
  }

  /** Replaces `concludes` if the services are known to have done their work, so that no program counts as failed. */
  finishes(now: Micros): void {
    this.failed = []
    this.concludes(now)
  }

  get failedPrograms(): readonly string[] {
    return this.failed ?? []
  }

  /** Lists the programs whose processes have all failed recently. Each is given as the list of its processes. */
  private failing(now: Micros): readonly (readonly Process[])[] {
    const hasFailed = ({ isDown, failedAt, startedAt }: Process): boolean =>
      failedAt !== undefined && (isDown || now - startedAt < RECOVERED_US)
    const all = [...this.processes.values()]
    return [...new Set(all.map(({ program }) => program))]
      .map(name => all.filter(({ program }) => program === name))
      .filter(processes => processes.every(hasFailed))
  }

  /** What the services did last, in one sentence for each program. */
  get lastOutput(): string {
    const byProgram = new Map<string, Process>()
    for (const process of this.processes.values())
      if (process.ends >= (byProgram.get(process.program)?.ends ?? 0)) byProgram.set(process.program, process)
    const sentences = [...byProgram].flatMap(([program, process]) => {
      const refused = this.connections.refused.filter(one => one.program === program)
      return [wordsOf(process), ...(refused.length > 0 ? [refusedText(refused)] : [])]
    })
    return sentences.join('; ')
  }
}

function placeIn(text: string, root: string): string | undefined {
  if (!text.includes(' at ')) return undefined
  const frame = [...text.matchAll(FRAME)].find(([, path]) => path!.startsWith(root) && !path!.includes('node_modules'))
  return frame === undefined ? undefined : `${pathBelow(root, frame[1]!)}:${frame[2]}`
}

const located = ({ line, place }: NonNullable<Process['latestError']>): string => `${line} (${place})`

function wordsOf({ program, latestLine, latestError, ends, end, isDown }: Process): string {
  if (end !== undefined) {
    const since = isDown || latestLine === undefined ? '' : `; started again, it logged last: ${latestLine}`
    const ended = ends === 1 ? `${program} ended` : `an instance of ${program} ended ${ends} times, at last`
    return `${ended} with ${end}${since}`
  }
  if (latestError !== undefined && latestError.line === latestLine)
    return `${program} ran, and logged last: ${located(latestError)}`
  return latestLine === undefined
    ? `${program} ran, and logged nothing`
    : `${program} ran, and logged last: ${latestLine}`
}
