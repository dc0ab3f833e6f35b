/**
 * Holds back the further instances of a program until its first instance has started. Otherwise all of them would
 * migrate an empty database at once, which only happens in a first deployment. Only the start of the real process is
 * delayed, so the recording is not affected.
 */
import { DATABASE_NAMES, DATABASES } from '../../config/databases.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import type { ServiceDefinition } from '../../service/definition/definition.ts'
import { withOwnDatabase } from '../../service/definition/own-databases.ts'
import type { Instance } from './instance-state.ts'
import { MAX_FAILED_STARTS, scaledTimeout, START_MS, STARTUP_SILENCE_MS } from './wait-limits.ts'

/** A program that is ready may still be migrating. The next statement of a migration comes within this time. */
const MIGRATING_MS = 500
/** At most this many different words of statements are kept. */
const MAX_WORDS = 10_000
/**
 * Matches the keywords that change a schema, because such statements are not classified as writes. The word is not
 * anchored at its start, since a byte of the message's length may look like a letter. A false match only delays a
 * start.
 */
const CHANGES_SCHEMA = /(?:create(?:Indexes)?|alter|drop|truncate|grant)$/i

/** The state of the instance that starts first. */
export interface FirstInstance extends Pick<Instance, 'lastActivityAt' | 'exitCount'> {
  /** Whether the instance reads its topics, listens for requests, or has written its `ready` line. */
  readonly isReady: boolean
}

/**
 * Whether the programs may migrate a database when they start. This is ruled out only if the definition migrates the
 * database itself, and the first run has shown a start without writes. Both are needed, because a framework such as
 * Hibernate may migrate in addition.
 */
export function mayMigrate(definition: ServiceDefinition, isStartReadOnly = false): boolean {
  const { services = {} } = definition
  const servers = DATABASE_NAMES.flatMap(name => (DATABASES[name].holds === 'keys' ? [] : (definition[name] ?? [])))
  if (servers.length === 0) return false
  const databases = [...servers, ...withOwnDatabase(definition)]
  const isMigrated =
    databases.some(one => typeof one === 'object' && [one.migrations ?? []].flat().length > 0) ||
    [definition, ...Object.values(services)].some(({ setup }) => setup !== undefined)
  return !(isMigrated && isStartReadOnly)
}

/** Decides when the further instances of one program may start. */
export class StartOrder {
  /** Whether the further instances may start. It never changes back. */
  isReleased = false
  /** Whether the first instance has changed rows before the others were released. */
  private hasWritten = false
  /** The words of all statements so far. A migration brings new words, while a poll or a health check repeats them. */
  private readonly words = new Set<string>()
  private newStatementAt: Micros | undefined = undefined
  private startedAt: Micros | undefined = undefined

  /** Stretches a time to suit the load of the machine. Tests replace it. */
  private readonly scaled: typeof scaledTimeout

  constructor(scaled = scaledTimeout) {
    this.scaled = scaled
  }

  /** Whether the first instance has started without creating tables or rows. */
  get isReadOnly(): boolean {
    const { isReleased, words } = this
    return (
      isReleased && !this.hasWritten && words.size <= MAX_WORDS && ![...words].some(word => CHANGES_SCHEMA.test(word))
    )
  }

  /** Notes the bytes that the first instance sends to a database. */
  noteStatement(bytes: Uint8Array, now: Micros, isWrite = false): void {
    this.hasWritten ||= isWrite && !this.isReleased
    const { words } = this
    const knownWords = words.size
    if (this.isReleased || knownWords > MAX_WORDS) return
    const text = Buffer.from(bytes).toString('latin1')
    for (const word of text.match(/[a-z_]{4,}/gi) ?? []) words.add(word)
    if (words.size > knownWords) this.newStatementAt = now
  }

  /** @returns whether the further instances may start now */
  update({ isReady, lastActivityAt, exitCount }: FirstInstance, now: Micros): boolean {
    const startedAt = (this.startedAt ??= now)
    const hasElapsed = (ms: number, since: Micros): boolean => now - since >= msToUs(this.scaled(ms))
    // A program may never read or listen, so it also counts as started once it has been silent for a while.
    const hasStarted = isReady
      ? hasElapsed(MIGRATING_MS, this.newStatementAt ?? -Infinity)
      : hasElapsed(STARTUP_SILENCE_MS, this.newStatementAt ?? Math.max(lastActivityAt, startedAt))
    return (this.isReleased ||= hasStarted || exitCount >= MAX_FAILED_STARTS || hasElapsed(START_MS / 2, startedAt))
  }
}
