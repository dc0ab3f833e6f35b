/** The data of one trial: expiry in virtual time, snapshots, and the keys that are results. */
import type { Micros, Millis } from '../../../base/time.ts'
import type { RowWrite } from '../../row-writes.ts'
import { idsIn, type Trace } from '../../traces.ts'
import { effectsOfKey, matchesKey, patternOfKey } from './key-effects.ts'
import { CONTENTS, DUMP, FAR_MS, SWEEP } from './lua.ts'
import type { RedisProcess } from './redis-process.ts'
import { type Command, fromUtf8, itemsOf, textOf, textsOf } from './resp.ts'

/** Database, key, real expiry or -1, and the value as DUMP has it. */
export type RedisSnapshot = readonly (readonly string[])[]

const MOVES = /^(?:rename|copy|b?[ls]move|b?rpoplpush)/i
const OVERWRITES = /^(?:h?m?set|p?setex|getset)$/i
const EVENTS = 'notify-keyspace-events'

export class Keyspace {
  /** No key expires before this time. */
  soonest: Millis = Infinity
  /** The value of `notify-keyspace-events`. */
  events = ''
  private readonly process: RedisProcess
  private readonly results: readonly string[]
  /** A result that has expired was a side effect all the same. By database and key. */
  private readonly expired = new Map<string, readonly Trace[]>()

  constructor(process: RedisProcess, results: readonly string[]) {
    this.process = process
    this.results = results
  }

  /** What these commands write to results. */
  resultsOf(writes: readonly Command[], time: Micros): readonly RowWrite[] {
    return writes.flatMap(command => {
      const [name = '', key = '', second = ''] = command
      const keys = MOVES.test(name) ? [second] : /^mset/i.test(name) ? command.slice(1) : [key]
      const pattern = this.results.find(one => keys.some(word => matchesKey(fromUtf8(one), word)))
      if (pattern === undefined) return []
      const ids = idsIn(command.join())
      return [{ table: `key ${pattern}`, ids, hasChanged: true, overwrites: OVERWRITES.test(name), time }]
    })
  }

  /** Deletes the keys whose time is over. @returns whether there were any */
  expire(now: Millis): boolean {
    if (now <= this.soonest) return false
    const { process, events } = this
    for (const [name, effects] of this.contents(String(now))) this.expired.set(name, effects)
    // The server would call it `del`.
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

  /** As after a start of the server. */
  forgetSettings(): void {
    this.process.call(['config', 'set', EVENTS, (this.events = '')])
  }

  effects(): readonly Trace[] {
    return [...new Map([...this.expired, ...this.contents()]).values()].flat()
  }

  /** Each key as if a pattern for its sort were among the results. */
  all(): readonly Trace[] {
    return itemsOf(this.process.evaluate(CONTENTS, '*')).flatMap(one => {
      const [, key = '', type = ''] = textsOf(one)
      return effectsOfKey(patternOfKey(key), key, type, itemsOf(one)[3]!)
    })
  }

  private contents(...expiredAt: readonly string[]): ReadonlyMap<string, readonly Trace[]> {
    const found = new Map<string, readonly Trace[]>()
    for (const pattern of this.results)
      for (const one of itemsOf(this.process.evaluate(CONTENTS, fromUtf8(pattern), ...expiredAt))) {
        const [db, key = '', type = ''] = textsOf(one)
        if (!found.has(`${db} ${key}`)) found.set(`${db} ${key}`, effectsOfKey(pattern, key, type, itemsOf(one)[3]!))
      }
    return found
  }
}
