/**
 * Holds back the further instances of a program until its first instance has started. Otherwise all of them would
 * migrate an empty database at once, which only happens in a first deployment. Only the start of the real process is
 * delayed, so the recording is not affected.
 */
import { type Micros, msToUs } from '../../base/time.ts'
import type { ServiceDefinition } from '../../service/definition/definition.ts'
import type { Instance } from './live-cluster.ts'
import { MAX_FAILED_STARTS, scaledTimeout, START_MS, STARTING_MS } from './wait-limits.ts'

/** A program that is ready may still be migrating. The next statement of a migration comes within this time. */
const MIGRATING_MS = 500
const MAX_WORDS = 10_000

export interface FirstInstance extends Pick<Instance, 'heardAt' | 'ends'> {
  /** Whether the instance reads its topics, listens for requests, or has written its `ready` line. */
  readonly isReady: boolean
}

export const mayMigrate = ({ postgres, mysql, mongodb }: ServiceDefinition): boolean =>
  (postgres ?? mysql ?? mongodb) !== undefined

/** Decides when the further instances of one program may start. */
export class StartOrder {
  /** Whether the further instances may start. It never changes back. */
  isReleased = false
  /** The words of all statements so far. A migration brings new words, while a poll or a health check repeats them. */
  private readonly words = new Set<string>()
  private newStatementAt: Micros | undefined = undefined
  private beganAt: Micros | undefined = undefined

  private readonly scaled: typeof scaledTimeout

  constructor(scaled = scaledTimeout) {
    this.scaled = scaled
  }

  /** Notes the bytes that the first instance sends to a database. */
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

  /** @returns whether the further instances may start now */
  update({ isReady, heardAt, ends }: FirstInstance, now: Micros): boolean {
    const beganAt = (this.beganAt ??= now)
    const hasPassed = (ms: number, since: Micros): boolean => now - since >= msToUs(this.scaled(ms))
    // A program may never read or listen, so it also counts as started once it has been silent for a while.
    const hasStarted = isReady
      ? hasPassed(MIGRATING_MS, this.newStatementAt ?? -Infinity)
      : hasPassed(STARTING_MS, this.newStatementAt ?? Math.max(heardAt, beganAt))
    return (this.isReleased ||= hasStarted || ends >= MAX_FAILED_STARTS || hasPassed(START_MS / 2, beganAt))
  }
}
