/**
 * Holds back the further instances of a program until its first one has started. Otherwise all of them would migrate an
 * empty database at once, which only happens in a first deployment. Only the real process starts later, so a recording
 * needs nothing for this.
 */
import { type Micros, msToUs } from '../../base/time.ts'
import type { ServiceDefinition } from '../../service/definition/definition.ts'
import type { Instance } from './live-cluster.ts'
import { MAX_FAILED_STARTS, scaledTimeout, START_MS, STARTING_MS } from './wait-limits.ts'

/** A program may migrate while it reads or listens already. The next statement of that comes within this time. */
const MIGRATING_MS = 500
const MAX_WORDS = 10_000

export interface FirstInstance extends Pick<Instance, 'heardAt' | 'ends'> {
  /** It reads its topics, listens for requests, or has written its `ready` line. */
  readonly isReady: boolean
}

export const mayMigrate = ({ postgres, mysql, mongodb }: ServiceDefinition): boolean =>
  (postgres ?? mysql ?? mongodb) !== undefined

/** The start of one program. */
export class StartOrder {
  /** Whether the further instances may start. It never changes back. */
  isReleased = false
  /** A migration names new tables and columns, while a poll or a health check repeats its words. */
  private readonly words = new Set<string>()
  private newStatementAt: Micros | undefined = undefined
  private beganAt: Micros | undefined = undefined

  private readonly scaled: typeof scaledTimeout

  constructor(scaled = scaledTimeout) {
    this.scaled = scaled
  }

  /** The first instance sends these bytes to a database. */
  queries(bytes: Uint8Array, now: Micros): void {
    const { words } = this
    const known = words.size
    if (this.isReleased || known > MAX_WORDS) return
    for (const word of Buffer.from(bytes)
      .toString('latin1')
      .match(/[a-z_]{4,}/gi) ?? [])
      words.add(word)
    if (words.size > known) this.newStatementAt = now
  }

  /** @returns `isReleased` */
  update({ isReady, heardAt, ends }: FirstInstance, now: Micros): boolean {
    const beganAt = (this.beganAt ??= now)
    const hasPassed = (ms: number, since: Micros): boolean => now - since >= msToUs(this.scaled(ms))
    // Nothing says that a program will ever read or listen, so silence counts too.
    const hasStarted = isReady
      ? hasPassed(MIGRATING_MS, this.newStatementAt ?? -Infinity)
      : hasPassed(STARTING_MS, this.newStatementAt ?? Math.max(heardAt, beganAt))
    return (this.isReleased ||= hasStarted || ends >= MAX_FAILED_STARTS || hasPassed(START_MS / 2, beganAt))
  }
}
