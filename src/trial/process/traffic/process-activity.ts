/**
 * Tracks the fetches, heartbeats and errors of real processes. When a service makes no progress, this evidence
 * distinguishes a consumer that has stopped from a consumer that is backing off.
 */
import { isLoggedError, messageOf } from '../../../base/text/log-message.ts'
import { masked } from '../../../base/secrets/secrets.ts'
import type { Micros } from '../../../base/time.ts'

/** An error that occurs this often is more than the passing effect of a fault. */
const MIN_REPEATS = 3
/** At most this many different errors are kept, each with at most `MAX_LENGTH` characters. */
const MAX_SHAPES = 1_000
const MAX_LENGTH = 300
/** A repeated log line with one of these words proves no stall, but gives the service more time to recover. */
const WARNING_WORDS = /error|exception|fail|fatal/i

export interface RepeatedError {
  readonly text: string
  readonly times: number
  /** Whether the process has exited with this error. */
  readonly isExit: boolean
}

interface Occurrences {
  readonly text: string
  readonly isExit: boolean
  readonly times: Micros[]
}

/** Returns the shape of an error: its text without the times, ids and counts that differ between repetitions. */
const shapeOf = (text: string): string => text.replace(/[\da-f-]*\d[\da-f-]*/gi, '#')

export class ProcessActivity {
  /** Counts the lines that match `WARNING_WORDS` but are no errors, in the same way as this object counts errors. */
  private warnings: ProcessActivity | undefined
  private readonly now: () => Micros
  private lastFetchAt: Micros = -Infinity
  /** When a member of each group last joined it or sent a heartbeat. */
  private readonly lastHeartbeatAt = new Map<string, Micros>()
  private readonly errors = new Map<string, Occurrences>()
  /** The shapes of errors that do not count as evidence. It is undefined until the baseline has ended. */
  private ignoredShapes: Set<string> | undefined = undefined
  /** The shapes of the errors that only a line of output has shown. */
  private readonly loggedShapes = new Set<string>()

  constructor(now: () => Micros) {
    this.now = now
  }

  noteFetch(): void {
    this.lastFetchAt = this.now()
  }

  noteHeartbeat(group: string): void {
    this.lastHeartbeatAt.set(group, this.now())
  }

  noteLogLine(line: string): void {
    // The indented lines of a stack belong to the line before them.
    const message = messageOf(line)
    if (/^\S/.test(line) && isLoggedError(line)) this.loggedShapes.add(this.noteError(message))
    else if (/^\S/.test(message) && WARNING_WORDS.test(message)) {
      this.warnings ??= new ProcessActivity(this.now)
      this.warnings.loggedShapes.add(this.warnings.noteError(message))
    }
  }

  /** Records an error. @returns the shape of the error */
  noteError(text: string, isExit = false): string {
    const { errors } = this
    const short = masked(text).slice(0, MAX_LENGTH)
    const shape = shapeOf(short)
    if (!errors.has(shape)) errors.set(shape, { text: short, isExit, times: [] })
    errors.get(shape)!.times.push(this.now())
    if (errors.size > MAX_SHAPES) errors.delete(errors.keys().next().value!)
    return shape
  }

  /** Excludes from the evidence the errors of the baseline, and all log lines so far, which may be harmless. */
  beginExperiment(): void {
    this.ignoredShapes ??= new Set(this.errors.keys())
    for (const shape of this.loggedShapes) this.ignoredShapes.add(shape)
    this.loggedShapes.clear()
    this.warnings ??= new ProcessActivity(this.now)
    this.warnings.ignoredShapes = new Set([...(this.warnings.ignoredShapes ?? []), ...this.warnings.loggedShapes])
  }

  /** Whether a warning keeps recurring. That proves no stall, and only extends the wait for a recovery. */
  repeatsWarning(from: Micros, recently: Micros): boolean {
    return this.warnings?.repeatedError(from, recently) !== undefined
  }

  /**
   * Whether the consumers were active since this time. A member that backs off keeps sending heartbeats. Its program
   * may also fetch for other groups, as a Kafka Connect worker does, so fetches only count for a consumer without a
   * group.
   */
  hasConsumedSince(time: Micros, groups: Iterable<string>): boolean {
    const heartbeats = [...groups].flatMap(group => this.lastHeartbeatAt.get(group) ?? [])
    return heartbeats.length === 0 ? this.lastFetchAt >= time : heartbeats.every(at => at >= time)
  }

  /** Counts how often processes have exited with an error. */
  exitsSince(from: Micros): number {
    return [...this.errors.values()].flatMap(({ isExit, times }) => times.filter(at => isExit && at >= from)).length
  }

  /** Returns the error that has occurred most often since `from`, among those that still occurred after `recently`. */
  repeatedError(from: Micros, recently: Micros): RepeatedError | undefined {
    return [...this.errors]
      .filter(([shape, { times }]) => this.ignoredShapes?.has(shape) !== true && times.at(-1)! >= recently)
      .map(([, { text, isExit, times }]) => ({ text, isExit, times: times.filter(time => time >= from).length }))
      .filter(({ times }) => times >= MIN_REPEATS)
      .sort((a, b) => b.times - a.times)[0]
  }
}
