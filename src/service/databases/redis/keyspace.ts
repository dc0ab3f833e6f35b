/**
 * Manages the Redis data of one trial. It expires keys in virtual time, takes snapshots, and reads the keys for the
 * checks.
 */
import type { Millis } from '../../../base/time.ts'
import { idsIn, type SideEffect } from '../../side-effects.ts'
import { effectsOfKey, matchesKey, patternOfKey, rowsOfKey, type StoredKey } from './key-effects.ts'
import { CONTENTS, DUMP, FAR_MS, SWEEP } from './lua.ts'
import type { RedisProcess } from './redis-process.ts'
import { type Command, fromUtf8, itemsOf, textOf, textsOf } from './resp.ts'
import type { PendingWrite } from '../../record/writes.ts'

/** Each entry has a database, a key, the server's expiry time or -1, and the value as DUMP returns it. */
export type RedisSnapshot = readonly (readonly string[])[]

const MOVES = /^(?:rename|copy|b?[ls]move|b?rpoplpush)/i
const OVERWRITES = /^(?:h?m?set|p?setex|getset)$/i
const DELETES = /^(?:[hx]?del|getdel|unlink|[lsz]rem|zremrange\w+|[lx]trim|b?[lrsz]m?pop(?:min|max)?)$/i
const EVENTS = 'notify-keyspace-events'

export class Keyspace {
  /** No key expires before this time. */
  soonest: Millis = Infinity
  /** The value of `notify-keyspace-events`. */
  events = ''
  private readonly process: RedisProcess
  private readonly results: readonly string[]
  /** Expired result keys, by database and key. They still count as side effects. */
  private readonly expired = new Map<string, StoredKey>()
  /** The other expired keys. Runs differ in length, so they are compared with their last value. */
  private readonly expiredUnlisted = new Map<string, StoredKey>()

  constructor(process: RedisProcess, results: readonly string[]) {
    this.process = process
    this.results = results
  }

  /** Notes a write that has taken effect. A lock that has expired, and was then taken and released, leaves nothing. */
  wrote(command: Command): PendingWrite {
    this.expiredUnlisted.delete(command[1] ?? '')
    return this.writeOf(command)
  }

  /** Describes a write command for `RowWrites`. */
  writeOf(command: Command): PendingWrite {
    const [name = '', key = '', second = ''] = command
    const keys = MOVES.test(name) ? [second] : /^mset/i.test(name) ? command.slice(1) : [key]
    const pattern = this.resultAmong(keys)
    return {
      table: `key ${pattern ?? patternOfKey(keys[0] ?? '')}`,
      ids: idsIn(command.join()),
      hasChanged: true,
      overwrites: OVERWRITES.test(name),
      isDelete: DELETES.test(name),
      isUndeclared: pattern === undefined,
    }
  }

  /** Deletes the keys whose time is over. @returns whether there were any */
  expire(now: Millis): boolean {
    if (now <= this.soonest) return false
    const { process, events } = this
    for (const [name, stored] of this.contents(String(now))) this.expired.set(name, stored)
    for (const stored of this.unlisted(String(now))) this.expiredUnlisted.set(stored.key, stored)
    // Turn notifications off, because the server would announce `del`. The `expired` events are published below.
    if (events !== '') process.call(['config', 'set', EVENTS, ''])
    const [soonest, gone] = itemsOf(process.evaluate(SWEEP, String(now)))
    this.soonest = Number(textOf(soonest)) || Infinity
    const messages = (/[xA]/.test(events) ? itemsOf(gone) : [])
      .map(textsOf)
      .flatMap(([db, key]) => [
        ...(events.includes('K') ? [['publish', `__keyspace@${db}__:${key}`, 'expired']] : []),
        ...(events.includes('E') ? [['publish', `__keyevent@${db}__:expired`, key!]] : []),
      ])
    if (events !== '') process.call(['config', 'set', EVENTS, events], ...messages)
    return itemsOf(gone).length > 0
  }

  snapshot(): RedisSnapshot {
    return itemsOf(this.process.evaluate(DUMP)).map(textsOf)
  }

  restore(snapshot: RedisSnapshot): void {
    const restores = snapshot.flatMap(([db, key, time, value]): Command[] => [
      ['select', db!],
      ['restore', key!, time === '-1' ? '0' : time!, value!, 'absttl'],
    ])
    this.process.call(['flushall', 'sync'], ...restores, ['select', '0'])
    this.soonest = snapshot.reduce(
      (least, [, , time]) => Math.min(least, time === '-1' ? least : +time! - FAR_MS),
      Infinity,
    )
  }

  /** Resets the settings that clients may have changed, as a restart would. */
  forgetSettings(): void {
    this.process.call(['config', 'set', EVENTS, (this.events = '')])
  }

  effects(): readonly SideEffect[] {
    return this.withExpired().flatMap(effectsOfKey)
  }

  rows(): readonly SideEffect[] {
    return this.withExpired().flatMap(rowsOfKey)
  }

  /** Returns the side effects of all keys, as if `results` had a pattern for each. */
  all(): readonly SideEffect[] {
    return this.read('*').flatMap(stored => effectsOfKey({ ...stored, pattern: patternOfKey(stored.key) }))
  }

  /** Returns the rows of the keys that `results` does not cover. */
  unlistedRows(): readonly SideEffect[] {
    const present = this.unlisted()
    const keys = new Set(present.map(({ key }) => key))
    return [...[...this.expiredUnlisted.values()].filter(({ key }) => !keys.has(key)), ...present].flatMap(rowsOfKey)
  }

  private unlisted(...expiredAt: readonly string[]): readonly StoredKey[] {
    return this.read('*', ...expiredAt)
      .filter(({ key }) => this.resultAmong([key]) === undefined)
      .map(stored => ({ ...stored, pattern: patternOfKey(stored.key) }))
  }

  private resultAmong(keys: readonly string[]): string | undefined {
    return this.results.find(pattern => keys.some(key => matchesKey(fromUtf8(pattern), key)))
  }

  private withExpired(): readonly StoredKey[] {
    return [...new Map([...this.expired, ...this.contents()]).values()]
  }

  private contents(...expiredAt: readonly string[]): ReadonlyMap<string, StoredKey> {
    const found = new Map<string, StoredKey>()
    for (const stored of this.results.flatMap(pattern => this.read(pattern, ...expiredAt))) {
      const name = `${stored.database} ${stored.key}`
      if (!found.has(name)) found.set(name, stored)
    }
    return found
  }

  private read(pattern: string, ...expiredAt: readonly string[]): readonly StoredKey[] {
    return itemsOf(this.process.evaluate(CONTENTS, fromUtf8(pattern), ...expiredAt)).map(one => {
      const [database = '', key = '', type = ''] = textsOf(one)
      return { pattern, database, key, type, content: itemsOf(one)[3]! }
    })
  }
}
