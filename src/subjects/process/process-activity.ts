/** What real processes do apart from their records. It tells a consumer that has stopped from one that backs off. */
import { messageOf } from '../../base/log-message.ts'
import { masked } from '../../base/secrets/secrets.ts'
import type { Micros } from '../../base/time.ts'

/** An error that comes so often is no longer the echo of a fault. */
const MIN_REPEATS = 3
const MAX_SHAPES = 1_000
const MAX_LENGTH = 300
/** A program says no more about the meaning of a line than its words do. */
const NAMES_ERROR = /error|exception|fail|fatal/i

export interface RepeatedError {
  readonly text: string
  readonly times: number
  /** The process has ended with it. */
  readonly isExit: boolean
}

interface Occurrences {
  readonly text: string
  readonly isExit: boolean
  readonly times: Micros[]
}

/** Times, ids and counts differ between the repetitions of one error. */
const shapeOf = (text: string): string => text.replace(/[\da-f-]*\d[\da-f-]*/gi, '#')

export class ProcessActivity {
  private readonly now: () => Micros
  private fetchedAt: Micros = -Infinity
  /** By group, when a member last joined it or sent a heartbeat. */
  private readonly heardAt = new Map<string, Micros>()
  private readonly errors = new Map<string, Occurrences>()
  /** The shapes of errors that are no evidence. Undefined until the baseline has ended. */
  private usual: Set<string> | undefined = undefined
  /** The shapes of the errors that only a line of output has shown. */
  private readonly logged = new Set<string>()

  constructor(now: () => Micros) {
    this.now = now
  }

  fetches(): void {
    this.fetchedAt = this.now()
  }

  staysMember(group: string): void {
    this.heardAt.set(group, this.now())
  }

  logs(line: string): void {
    const message = messageOf(line)
    // The indented lines of a stack belong to the line before them.
    if (/^\S/.test(message) && NAMES_ERROR.test(message)) this.logged.add(this.fails(message))
  }

  /** @returns the shape of the error */
  fails(text: string, isExit = false): string {
    const { errors } = this
    const short = masked(text).slice(0, MAX_LENGTH)
    const shape = shapeOf(short)
    if (!errors.has(shape)) errors.set(shape, { text: short, isExit, times: [] })
    errors.get(shape)!.times.push(this.now())
    if (errors.size > MAX_SHAPES) errors.delete(errors.keys().next().value!)
    return shape
  }

  /** The errors of the baseline are usual. So is each earlier line, which may be periodic and no error at all. */
  beginExperiment(): void {
    this.usual ??= new Set(this.errors.keys())
    for (const shape of this.logged) this.usual.add(shape)
    this.logged.clear()
  }

  /**
   * A member that backs off keeps sending heartbeats. Its program may also fetch for other groups, as a worker of Kafka
   * Connect does, so fetches only count for a consumer without a group.
   */
  hasConsumedSince(time: Micros, groups: Iterable<string>): boolean {
    const heard = [...groups].flatMap(group => this.heardAt.get(group) ?? [])
    return heard.length === 0 ? this.fetchedAt >= time : heard.every(at => at >= time)
  }

  /** How often processes have ended with an error. */
  exitsSince(from: Micros): number {
    return [...this.errors.values()].flatMap(({ isExit, times }) => times.filter(at => isExit && at >= from)).length
  }

  /** The error that has come most often since `from`, and was still coming after `recently`. */
  repeatedError(from: Micros, recently: Micros): RepeatedError | undefined {
    return [...this.errors]
      .filter(([shape, { times }]) => this.usual?.has(shape) !== true && times.at(-1)! >= recently)
      .map(([, { text, isExit, times }]) => ({ text, isExit, times: times.filter(time => time >= from).length }))
      .filter(({ times }) => times >= MIN_REPEATS)
      .sort((a, b) => b.times - a.times)[0]
  }
}
