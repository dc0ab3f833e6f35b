/**
 * Reads histories in EDN, as Jepsen and Knossos write them: one map after another, or all of them in one vector or
 * list; `#jepsen.history.Op{...}` is a map. Parses bytes, form after form. Values become JSON: keywords, large
 * integers, ratios and characters as described in `scalar-text.ts`; a set becomes `{"~#set": [...]}` with sorted
 * elements; a map with keys other than keywords, strings and integers becomes `{"~#cmap": [key, value, ...]}`; any
 * other tag becomes `{"~#tag": value}`.
 *
 * A string key and an integer key with the same text are one key ("0" and 0), because Jepsen's Kafka histories name
 * partitions by either. A map with both is rejected. `marksTextKeys` keeps them apart.
 *
 * We have our own parser because no EDN library for JavaScript reads synchronously form by form without holding the
 * whole text, reports the line of an error, and keeps large integers.
 *
 * Bytes in the code are ASCII: 0x22 ", 0x23 #, 0x28 (, 0x29 ), 0x2c comma, 0x3a :, 0x3b ;, 0x5b [, 0x5c \, 0x5d ],
 * 0x5f _, 0x7b {, 0x7d }.
 */
import { TrialError } from '../base/trial-error.ts'
import type { ByteSource } from './byte-source.ts'
import { NEED_MORE } from './byte-window.ts'
import { canonicalOrder } from './canonical-order.ts'
import { EdnTokens } from './edn-tokens.ts'
import { ListStack } from './list-stack.ts'
import { OperationFields, type ReadOperation, setOwn } from './operation-fields.ts'
import type { Json } from './operation.ts'
import { stringText, textKey } from './scalar-text.ts'
import { MAX_VALUE_DEPTH } from './validate.ts'

export class EdnParser extends EdnTokens {
  private readonly fields = new OperationFields()
  private readonly lists = new ListStack()
  private readonly marksTextKeys: boolean
  /** Closing bracket of the vector or list that holds the operations; 0 outside. */
  private closing = 0
  private started = false
  private ended = false

  constructor(source: ByteSource, chunk?: number, marksTextKeys = false) {
    super(source, chunk)
    this.marksTextKeys = marksTextKeys
  }

  get isClosed(): boolean {
    return this.ended
  }

  /** The next operation; undefined at the end. @throws TrialError('input') with the line */
  next(): ReadOperation | undefined {
    if (this.missing !== undefined) return undefined
    for (;;) {
      const start = this.at
      const line = this.line
      const last = this.drained
      try {
        const operation = this.topLevel()
        // A bracket around the operations was read; it is not parsed again.
        if (operation === null) continue
        this.parsed++
        return operation
      } catch (error) {
        if (error !== NEED_MORE) throw error
        if (last) {
          if (this.leaveOut(start, ':type')) return undefined
          throw this.wrong('it ends in the middle of an operation.')
        }
        this.line = line
        this.more(start)
      }
    }
  }

  /** The next operation; undefined at the end; null after a bracket around the operations. */
  private topLevel(): ReadOperation | null | undefined {
    const byte = this.skipBlank(0)
    if (byte === -1) {
      if (!this.drained) throw NEED_MORE
      const bracket = String.fromCharCode(this.closing)
      if (this.closing !== 0 && !this.leaveOpen(bracket)) throw this.wrong(`it ends before its closing '${bracket}'.`)
      return undefined
    }
    if (this.closing !== 0 && byte === this.closing) {
      this.at++
      this.closing = 0
      this.ended = true
      return null
    }
    this.refuseByteOrderMark()
    if (this.ended) throw this.wrong(`'${this.excerpt(this.at)}' follows the end of the history.`)
    if ((byte === 0x5b || byte === 0x28) && !this.started) {
      this.at++
      this.started = true
      this.closing = byte === 0x5b ? 0x5d : 0x29
      return null
    }
    this.started = true
    this.begun = this.line
    return this.operation()
  }

  private operation(): ReadOperation {
    if (this.bytes[this.at] === 0x23) {
      this.at++
      this.token()
      if (this.skipBlank(0) === -1) throw NEED_MORE
    }
    const { fields } = this
    if (this.bytes[this.at] !== 0x7b) throw this.wrong(`not an operation, a map is expected: ${this.excerpt(this.at)}`)
    this.at++
    fields.clear()
    this.lists.clear()
    for (;;) {
      const byte = this.need(1)
      if (byte === 0x7d) break
      const name = byte === 0x3a ? this.name() : byte === 0x22 ? this.string() : undefined
      if (name === undefined) throw this.wrong(`the fields of an operation are keywords: ${this.excerpt(this.at)}`)
      const value =
        this.need(1) === 0x3a && (name === 'type' || name === 'f' || name === 'process') ? this.name() : this.value(1)
      if (!fields.set(name, value)) throw this.wrong(`:${name} occurs twice.`)
    }
    this.at++
    return fields.build(this.begun)
  }

  /** The next byte of a form; -1 at the end of the window. Also skips comments and discarded forms. */
  private skipBlank(depth: number): number {
    for (;;) {
      const { bytes, end } = this
      for (; this.at < end; this.at++) {
        const byte = bytes[this.at]!
        if (byte === 10) this.line++
        else if (byte !== 32 && byte !== 0x2c && byte !== 13 && byte !== 9 && byte !== 12 && byte !== 11) break
      }
      if (this.at === end) return -1
      const byte = bytes[this.at]!
      if (byte === 0x3b) {
        const stop = bytes.indexOf(10, this.at)
        if (stop === -1 || stop >= end) {
          if (!this.drained) throw NEED_MORE
          this.at = end
        } else this.at = stop
      } else if (byte === 0x23) {
        if (this.at + 1 === end) throw NEED_MORE
        if (bytes[this.at + 1] !== 0x5f) return byte
        this.at += 2
        this.checkDepth(depth)
        this.need(depth + 1)
        this.value(depth + 1)
      } else return byte
    }
  }

  /**
   * The first byte of the next form or closing bracket, which must follow. Most bytes need no `skipBlank`: they begin
   * neither a blank, a comment nor a discarded form.
   */
  private need(depth: number): number {
    const next = this.bytes[this.at]!
    if (next > 0x23 && next !== 0x2c && next !== 0x3b) return next
    const byte = this.skipBlank(depth)
    if (byte === -1) throw NEED_MORE
    return byte
  }

  private value(depth: number): Json {
    const byte = this.need(depth)
    switch (byte) {
      case 0x22:
        return stringText(this.string())
      case 0x3a:
        return this.keyword()
      case 0x5b:
        return this.sequence(0x5d, depth)
      case 0x28:
        return this.sequence(0x29, depth)
      case 0x7b:
        return this.map(depth, '')
      case 0x23:
        return this.dispatch(depth)
      case 0x5c:
        return this.character()
      default:
        return this.integer(byte) ?? this.symbol()
    }
  }

  private sequence(closing: number, depth: number): Json[] {
    this.checkDepth(depth)
    this.at++
    const { lists } = this
    const base = lists.top
    while (this.need(depth) !== closing) lists.push(this.value(depth + 1))
    this.at++
    return lists.take(base)
  }

  /** `space`: the namespace of a map `#:space{...}`. */
  private map(depth: number, space: string): Json {
    this.checkDepth(depth)
    const start = this.at
    const line = this.line
    this.at++
    const object: { [key: string]: Json } = {}
    for (;;) {
      const byte = this.need(depth)
      if (byte === 0x7d) {
        this.at++
        return object
      }
      let key: string
      if (byte === 0x3a) key = qualified(this.keyword(), space)
      else if (byte === 0x22) key = this.marksTextKeys ? textKey(stringText(this.string())) : stringText(this.string())
      else {
        const number = this.integer(byte)
        if (number === undefined) {
          this.at = start
          this.line = line
          return this.complexMap(depth)
        }
        key = String(number)
      }
      if (Object.hasOwn(object, key)) throw this.wrong(`the key '${key}' occurs twice in one map.`)
      setOwn(object, key, this.value(depth + 1))
    }
  }

  private complexMap(depth: number): Json {
    this.at++
    const entries: (readonly [Json, Json])[] = []
    while (this.need(depth) !== 0x7d) {
      const key = this.value(depth + 1)
      if (this.need(depth) === 0x7d) throw this.wrong('a map has a key without a value.')
      entries.push([key, this.value(depth + 1)])
    }
    this.at++
    entries.sort(([a], [b]) => canonicalOrder(a, b))
    for (let i = 1; i < entries.length; i++)
      if (canonicalOrder(entries[i - 1]![0], entries[i]![0]) === 0) throw this.wrong('a key occurs twice in one map.')
    return { '~#cmap': entries.flat() }
  }

  /** `#{...}`, `#tag form`, `##NaN`, `#:space{...}`. */
  private dispatch(depth: number): Json {
    this.at++
    if (this.at === this.end) throw NEED_MORE
    const next = this.bytes[this.at]!
    if (next === 0x7b) {
      const elements = this.sequence(0x7d, depth).sort(canonicalOrder)
      for (let i = 1; i < elements.length; i++)
        if (canonicalOrder(elements[i - 1]!, elements[i]!) === 0)
          throw this.wrong('an element occurs twice in one set.')
      return { '~#set': elements }
    }
    if (next === 0x23) {
      this.at++
      const name = this.token()
      if (name !== 'NaN' && name !== 'Inf' && name !== '-Inf') throw this.wrong(`there is no ##${name}.`)
      return `~z${name}`
    }
    const tag = this.token()
    if (tag === '') throw this.wrong(`not EDN: #${this.excerpt(this.at)}`)
    this.checkDepth(depth)
    if (tag.startsWith(':') && this.need(depth) === 0x7b) return this.map(depth, tag.slice(1))
    const byte = this.need(depth)
    if (byte === 0x22 && tag === 'inst') return `~t${this.string()}`
    if (byte === 0x22 && tag === 'uuid') return `~u${this.string()}`
    return { [`~#${tag}`]: this.value(depth + 1) }
  }

  private checkDepth(depth: number): void {
    if (depth >= MAX_VALUE_DEPTH)
      throw new TrialError('input', `line ${this.line}: nested more than ${MAX_VALUE_DEPTH} levels deep.`)
  }
}

/** The key of a namespace map: the map's namespace applies to keywords without one; `:_/name` has none. */
function qualified(keyword: string, space: string): string {
  if (space === '') return keyword
  const name = keyword.startsWith('~:') ? keyword.slice(2) : keyword
  if (name.startsWith('_/')) return `~:${name.slice(2)}`
  return name.includes('/') ? `~:${name}` : `~:${space}/${name}`
}
