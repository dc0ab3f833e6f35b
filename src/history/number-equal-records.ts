/**
 * Makes records distinguishable that real clients sent with equal content: `hello` becomes `hello #1`, `hello #2`, ...,
 * in the order of the sends, because checkers need unique values in each partition.
 *
 * An offset tells which of them a reader got: the record that was acknowledged there; otherwise the next record sent
 * without getting an offset (no response, or acks=0); otherwise a second copy of one. So neither a lost record nor a
 * duplicate is hidden by its equals.
 */
import type { Json, Operation, Process } from './operation.ts'

/** One of several sends of equal content to one partition. `at`: the place of its invocation in the history. */
interface Send {
  readonly number: number
  readonly at: number
  offset: number | undefined
  hasFailed: boolean
}

/** Lists and objects as values stay as they are. */
type Content = string | number

/** Reads the history several times. Returns it unchanged if all records of each partition differ. */
export function numberEqualRecords(history: Iterable<Operation>): Iterable<Operation> {
  const repeated = findRepeated(history)
  if (repeated.size === 0) return history
  followSends(history, repeated)
  for (const groups of repeated.values()) for (const group of groups.values()) group.assignOffsets()
  return { [Symbol.iterator]: () => numbered(history, repeated) }
}

/** By partition and content. */
type Groups = ReadonlyMap<string, ReadonlyMap<Content, EqualRecords>>

/** All sends of one content to one partition, and where readers found it. */
class EqualRecords {
  readonly sends: Send[] = []
  /** By offset at which readers found the content: the place of the first such poll. */
  private readonly reads = new Map<number, number>()
  /** By offset: its records, in the order of their sends. There are several only if the log lost its end. */
  private readonly owners = new Map<number, Send[]>()

  send(at: number): Send {
    const send: Send = { number: this.sends.length + 1, at, offset: undefined, hasFailed: false }
    this.sends.push(send)
    return send
  }

  read(offset: number, at: number): void {
    if (!this.reads.has(offset)) this.reads.set(offset, at)
  }

  /** Finds the send for each offset at which the content was read. */
  assignOffsets(): void {
    for (const send of this.sends) if (send.offset !== undefined) this.own(send.offset, send)
    const acknowledged = this.sends.filter(({ offset }) => offset !== undefined).sort((a, b) => a.offset! - b.offset!)
    const open = this.sends.filter(({ offset, hasFailed }) => offset === undefined && !hasFailed)
    /** Open sends that lie before an acknowledged one, but whose record was not found there. */
    const passed: Send[] = []
    let next = 0
    let copied: Copy | undefined
    for (const offset of [...this.reads.keys()].sort((a, b) => a - b)) {
      const before = this.owners.get(offset)?.at(-1)
      if (before !== undefined) {
        while (next < open.length && open[next]!.number < before.number) passed.push(open[next++]!)
        continue
      }
      const readAt = this.reads.get(offset)!
      if (next < open.length && open[next]!.at < readAt) this.own(offset, open[next++]!)
      else if (passed.length > 0) this.own(offset, passed.shift()!)
      else {
        copied = copyAt(offset, copied, acknowledged)
        this.own(offset, acknowledged[copied.place] ?? this.sends[0]!)
      }
    }
  }

  /** The record that a poll at this place of the history got from the offset. */
  at(offset: number, place: number): Send {
    const owners = this.owners.get(offset)!
    return owners.findLast(({ at }) => at < place) ?? owners[0]!
  }

  private own(offset: number, send: Send): void {
    const owners = this.owners.get(offset)
    if (owners === undefined) this.owners.set(offset, [send])
    else owners.push(send)
  }
}

/** A record that lies a second time in the log. `place`: of its send among the acknowledged ones. */
interface Copy {
  readonly offset: number
  readonly place: number
}

/**
 * The original of a copy is the nearest acknowledged record. Copies that follow each other are those of a batch: their
 * originals follow each other, too. `acknowledged`: by offset.
 */
function copyAt(offset: number, before: Copy | undefined, acknowledged: readonly Send[]): Copy {
  if (before?.offset === offset - 1 && before.place + 1 < acknowledged.length)
    return { offset, place: before.place + 1 }
  let low = 0
  let high = acknowledged.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (acknowledged[middle]!.offset! < offset) low = middle + 1
    else high = middle
  }
  const distance = (place: number): number => Math.abs((acknowledged[place]?.offset ?? Infinity) - offset)
  return { offset, place: low > 0 && distance(low - 1) <= distance(low) ? low - 1 : low }
}

/** Counts contents first, so that the sends of all others need no memory. */
function findRepeated(history: Iterable<Operation>): Groups {
  const seen = new Map<string, Set<Content>>()
  const repeated = new Map<string, Map<Content, EqualRecords>>()
  for (const { type, value } of history) {
    if (type !== 'invoke') continue
    for (const [, key, sent] of sendsOf(value)) {
      const content = contentOf(sent)
      if (content === undefined) continue
      let contents = seen.get(key)
      if (contents === undefined) seen.set(key, (contents = new Set()))
      // A content that ends like a number must get one, too.
      if (!contents.has(content) && !NUMBERED.test(String(content))) contents.add(content)
      else {
        let groups = repeated.get(key)
        if (groups === undefined) repeated.set(key, (groups = new Map()))
        if (!groups.has(content)) groups.set(content, new EqualRecords())
      }
    }
  }
  return repeated
}

const NUMBERED = / #\d+$/

function followSends(history: Iterable<Operation>, repeated: Groups): void {
  const open = new Map<Process, (Send | undefined)[]>()
  let at = 0
  for (const { process, type, value } of history) {
    if (type === 'invoke')
      open.set(
        process,
        sendsOf(value).map(([, key, sent]) => groupOf(repeated, key, sent)?.send(at)),
      )
    else {
      const sends = open.get(process) ?? []
      open.delete(process)
      sendsOf(value).forEach(([, , sent], index) => {
        const send = sends[index]
        if (send === undefined) return
        send.offset = offsetOf(sent)
        send.hasFailed = type === 'fail'
      })
      forEachRead(value, (key, offset, read) => groupOf(repeated, key, read)?.read(offset, at))
    }
    at++
  }
}

function* numbered(history: Iterable<Operation>, repeated: Groups): Generator<Operation, void, undefined> {
  const open = new Map<Process, readonly (string | undefined)[]>()
  /** By group: how many of its sends were passed. */
  const passed = new Map<EqualRecords, number>()
  const nameOf = (key: string, sent: Json): string | undefined => {
    const group = groupOf(repeated, key, sent)
    if (group === undefined) return undefined
    const number = (passed.get(group) ?? 0) + 1
    passed.set(group, number)
    return named(sent, number)
  }
  let at = 0
  for (const operation of history) {
    const { process, type, value } = operation
    let names = open.get(process) ?? []
    if (type === 'invoke') {
      names = sendsOf(value).map(([, key, sent]) => nameOf(key, sent))
      open.set(process, names)
    } else open.delete(process)
    yield renamed(operation, names, (key, offset, read) => {
      const group = groupOf(repeated, key, read)
      return group === undefined ? read : named(read, group.at(offset, at).number)
    })
    at++
  }
}

const named = (value: Json, number: number): string => `${value as Content} #${number}`

/** `names`: of the operation's sends; undefined: the value stays as it is. */
function renamed(
  operation: Operation,
  names: readonly (string | undefined)[],
  nameOfRead: (key: string, offset: number, value: Json) => Json,
): Operation {
  const { value } = operation
  if (!Array.isArray(value)) return operation
  let send = 0
  const micros = (value as readonly Json[]).map((micro): Json => {
    if (isSend(micro)) {
      const [, key, sent] = micro
      const name = names[send++]
      return name === undefined ? micro : ['send', key, isPlaced(sent) ? [sent[0], name] : name]
    }
    if (!isPoll(micro)) return micro
    const polled: { [key: string]: Json } = {}
    for (const [key, records] of Object.entries(micro[1]))
      polled[key] = records.map(([offset, read]) => [offset, nameOfRead(key, offset, read)])
    return ['poll', polled]
  })
  return { ...operation, value: micros }
}

type SendMicro = readonly ['send', string, Json]
type PollMicro = readonly ['poll', { readonly [key: string]: readonly (readonly [number, Json])[] }]

const isSend = (micro: Json): micro is SendMicro => Array.isArray(micro) && micro[0] === 'send'
const isPoll = (micro: Json): micro is PollMicro =>
  Array.isArray(micro) && micro[0] === 'poll' && typeof micro[1] === 'object' && micro[1] !== null

/** `[offset, value]`, as in the completion of a send. */
const isPlaced = (sent: Json): sent is readonly [number | null, Json] =>
  Array.isArray(sent) && sent.length === 2 && (typeof sent[0] === 'number' || sent[0] === null)

const sendsOf = (value: Json): readonly SendMicro[] =>
  Array.isArray(value) ? (value as readonly Json[]).filter(isSend) : []

function forEachRead(value: Json, take: (key: string, offset: number, value: Json) => void): void {
  if (!Array.isArray(value)) return
  for (const micro of value as readonly Json[]) {
    if (!isPoll(micro)) continue
    for (const [key, records] of Object.entries(micro[1])) for (const [offset, read] of records) take(key, offset, read)
  }
}

const offsetOf = (sent: Json): number | undefined =>
  isPlaced(sent) && sent[0] !== null && sent[0] >= 0 ? sent[0] : undefined

const contentOf = (value: Json): Content | undefined =>
  typeof value === 'string' || typeof value === 'number' ? value : undefined

function groupOf(groups: Groups, key: string, value: Json): EqualRecords | undefined {
  const content = contentOf(value)
  return content === undefined ? undefined : groups.get(key)?.get(content)
}
