/**
 * Generates tiny histories from a model of a correct log with two partitions: concurrent producers, failures, timeouts,
 * transactions, assigned and subscribed readers of both isolation levels, retention and final readers. Two of three
 * histories then get one random change, which may or may not make them invalid.
 */
import { below, draw32 } from '../../../src/base/random.ts'
import type { Json, Operation, OperationType } from '../../../src/history/operation.ts'
import { KEYS, type TinyHistory } from './log-definition.ts'

type Pair = [offset: number, value: number]
type Send = ['send', string, number | Pair]
type Polled = { [key: string]: Pair[] }
type Extra = { [field: string]: Json }
type Draft = { process: number; type: OperationType; f: string; value: Json } & Extra
type Client = Generator<void, void>

/** A marker has no value. */
interface Slot {
  readonly value?: number
  readonly writer: { state: 'open' | 'committed' | 'aborted' }
}

class Model {
  readonly drafts: Draft[] = []
  readonly logs = Object.fromEntries(KEYS.map(key => [key, [] as Slot[]]))
  readonly logStart = Object.fromEntries(KEYS.map(key => [key, 0]))
  readonly isolation: TinyHistory['isolation']
  readonly drain: TinyHistory['drain']
  values = 0
  private readonly hasRebalances: boolean
  private readonly committed = Object.fromEntries(KEYS.map(key => [key, 0]))
  /** Requests that timed out and are still on their way. */
  private readonly late: Client[] = []
  private readonly seed: number
  private draws = 0
  private processes = 0

  constructor(seed: number) {
    this.seed = seed
    this.isolation = this.pick(['read_committed', 'read_committed', 'read_uncommitted'] as const)
    this.drain = this.pick(['marked', 'marked', 'declared', 'none'] as const)
    this.hasRebalances = this.below(3) === 0
    const producers = this.some(3, () => this.producer())
    this.run([...producers, ...this.some(2, () => this.pick([this.assigned, this.subscriber]).call(this, false))])
    if (this.below(6) === 0) this.logStart['x'] = this.below(this.logs['x']!.length + 1)
    if (this.drain === 'none') return
    if (this.below(2) === 0) this.run(this.late.splice(0))
    const finals = this.some(2, () => this.assigned(true))
    if (this.below(3) === 0) finals.push(...KEYS.map(key => this.subscriber(true, key)))
    if (this.below(2) === 0) this.run(finals)
    else for (const final of finals) this.run([final, ...this.late.splice(0, this.below(2))])
  }

  below(bound: number): number {
    return below(draw32(this.seed, 102, this.draws++), bound)
  }

  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)]!
  }

  private some(most: number, make: () => Client): Client[] {
    return Array.from({ length: 1 + this.below(most) }, make)
  }

  private run(clients: Client[]): void {
    while (clients.length > 0) {
      const at = this.below(clients.length)
      if (clients[at]!.next().done) clients.splice(at, 1)
    }
  }

  private *producer(): Client {
    const producer = `p${this.processes++}`
    const f = this.pick(['send', 'txn'])
    for (let left = 1 + this.below(2); left > 0 && this.values < 5; left--) {
      const sends = Array.from({ length: f === 'txn' ? 1 + this.below(2) : 1 }, (): Send => {
        return ['send', this.pick(['x', 'x', 'y']), ++this.values]
      })
      const call = { process: this.processes++, f, producer }
      const type = this.pick(['ok', 'ok', 'ok', 'ok', 'info', 'fail'] as const)
      const commits = type === 'ok' || (type === 'info' && this.below(3) > 0)
      const results: Send[] = []
      this.drafts.push({ ...call, type: 'invoke', value: sends })
      yield
      const write = this.write(f, sends, commits, results)
      if (type === 'info' && f === 'send' && this.below(2) === 0) this.late.push(write)
      else yield* write
      this.drafts.push({ ...call, type, value: type === 'ok' ? results : sends })
      yield
    }
  }

  private *write(f: string, sends: readonly Send[], commits: boolean, results: Send[]): Client {
    if (f === 'send' && !commits) return
    const writer: Slot['writer'] = { state: f === 'txn' ? 'open' : 'committed' }
    for (const [, key, value] of sends) {
      results.push(['send', key, [this.logs[key]!.push({ value: value as number, writer }) - 1, value as number]])
      yield
    }
    if (f === 'send') return
    writer.state = commits ? 'committed' : 'aborted'
    for (const key of new Set(sends.map(send => send[1]))) this.logs[key]!.push({ writer })
  }

  /** Moves the positions over at most `most` records of each partition, and returns these. */
  private fetch(positions: { [key: string]: number }, extra: Extra, most: number): Polled {
    const isCommitted = (extra['isolation'] ?? this.isolation) === 'read_committed'
    const polled: Polled = {}
    for (const key of Object.keys(positions)) {
      for (
        let slot;
        (slot = this.logs[key]![positions[key]!]) && (polled[key]?.length ?? 0) < most;
        positions[key]!++
      ) {
        if (isCommitted && slot.writer.state === 'open') break
        if (slot.value !== undefined && !(isCommitted && slot.writer.state === 'aborted'))
          (polled[key] ??= []).push([positions[key]!, slot.value])
      }
    }
    return polled
  }

  /** Returns true if the poll succeeded and was empty. */
  private *poll(process: number, positions: { [key: string]: number }, extra: Extra): Generator<void, boolean> {
    this.drafts.push({ process, type: 'invoke', f: 'poll', value: [['poll']], ...extra })
    yield
    const polled = this.below(20) === 0 ? undefined : this.fetch(positions, extra, 1 + this.below(3))
    yield
    const value = polled === undefined ? [['poll']] : [['poll', polled]]
    this.drafts.push({ process, type: polled === undefined ? 'fail' : 'ok', f: 'poll', value, ...extra })
    return polled !== undefined && Object.keys(polled).length === 0
  }

  private begin(f: string, value: Json): number {
    const process = this.processes++
    this.drafts.push({ process, type: 'invoke', f, value }, { process, type: 'ok', f, value })
    return process
  }

  private marks(isFinal: boolean): Extra {
    return isFinal && this.drain === 'marked' ? { drain: true } : {}
  }

  private *assigned(isFinal: boolean): Client {
    for (let wait = isFinal ? 0 : this.below(8); wait > 0; wait--) yield
    const start = isFinal || this.below(4) > 0 ? 'earliest' : this.below(3)
    const process = this.begin('assign', Object.fromEntries(KEYS.map(key => [key, start])))
    const positions = Object.fromEntries(KEYS.map(key => [key, start === 'earliest' ? this.logStart[key]! : start]))
    const extra = this.marks(isFinal)
    if (this.isolation === 'read_committed' && this.below(5) === 0) extra['isolation'] = 'read_uncommitted'
    if (isFinal) while (!(yield* this.poll(process, positions, extra)));
    else for (let left = 1 + this.below(3); left > 0; left--) yield* this.poll(process, positions, extra)
  }

  /** A final subscriber owns one partition, and reads it from its start. */
  private *subscriber(isFinal: boolean, own = 'x'): Client {
    for (let wait = isFinal ? 0 : this.below(8); wait > 0; wait--) yield
    const process = this.begin('subscribe', KEYS)
    let positions = isFinal ? { [own]: this.logStart[own]! } : { ...this.committed }
    if (isFinal) while (!(yield* this.poll(process, positions, this.marks(true))));
    for (let left = isFinal ? 0 : 2 + this.below(2); left > 0; left--) {
      const isMoved = this.below(3) === 0
      if (isMoved) positions = { ...this.committed }
      const rebalances = isMoved ? [{ keys: KEYS }] : []
      yield* this.poll(process, positions, this.hasRebalances ? { rebalances } : {})
      if (this.below(2) === 0) Object.assign(this.committed, positions)
    }
  }
}

const pollsOf = ({ drafts }: Model): Draft[] => drafts.filter(({ f, type }) => f === 'poll' && type === 'ok')
const writesOf = ({ drafts }: Model): Draft[] => drafts.filter(({ producer, type }) => producer && type !== 'invoke')
const polledBy = ({ value }: Draft): Polled => (value as [['poll', Polled]])[0][1]
const listsOf = (polls: readonly Draft[], key?: string): Pair[][] =>
  polls
    .flatMap(poll => (key === undefined ? KEYS : [key]).map(one => polledBy(poll)[one] ?? []))
    .filter(list => list.length > 0)
const acknowledgedOf = (model: Model, key: string): Pair[] =>
  writesOf(model).flatMap(({ type, value }) =>
    type === 'ok' ? (value as Send[]).filter(send => send[1] === key).map(send => send[2] as Pair) : [],
  )
const someList = (model: Model): Pair[] => model.pick(listsOf(pollsOf(model))) ?? []

function remove(lists: readonly Pair[][], isGone: (pair: Pair) => boolean): void {
  for (const list of lists) list.splice(0, list.length, ...list.filter(pair => !isGone(pair)))
}

/** The lists of one reader, from the partition with most records. */
function someReader(model: Model): Pair[][] {
  const process = model.pick(pollsOf(model))?.process
  return listsOf(
    pollsOf(model).filter(poll => poll.process === process),
    'x',
  )
}

const CHANGES: { readonly [name: string]: (model: Model) => void } = {
  'a poll lacks a record': model => {
    const list = someList(model)
    list.splice(model.below(list.length + 1) - 1, 1)
  },
  'a poll returns another value': model => void someList(model)[0]?.splice(1, 1, 1 + model.below(model.values + 1)),
  'a poll returns another offset': model => void someList(model)[0]?.splice(0, 1, model.below(6)),
  'a poll is reversed': model => void someList(model).reverse(),
  'a poll returns one more record': model => {
    const offset = model.below(model.logs['x']!.length + 1)
    const value = model.logs['x']![offset]?.value
    const poll = model.pick(pollsOf(model))
    if (value !== undefined && poll !== undefined) (polledBy(poll)['x'] ??= []).unshift([offset, value])
  },
  'a reader lacks the tail': model => {
    const end = model.below(3)
    remove(someReader(model), ([offset]) => offset >= end)
  },
  'a reader lacks the prefix': model => {
    const start = 1 + model.below(3)
    remove(someReader(model), ([offset]) => offset < start)
  },
  'a record vanishes': model => {
    const polls = pollsOf(model)
    const gone = 1 + model.below(model.values)
    remove(listsOf(polls.slice(model.below(polls.length + 1) >> 1)), ([, value]) => value === gone)
  },
  'two offsets are swapped everywhere': model => {
    const lists = listsOf(pollsOf(model), 'x')
    const a = model.below(2)
    const b = a + 1 + model.below(2)
    for (const pair of [...lists.flat(), ...acknowledgedOf(model, 'x')])
      pair[0] = pair[0] === a ? b : pair[0] === b ? a : pair[0]
    // Each reader still gets its records in the order of their offsets.
    for (const process of new Set(pollsOf(model).map(poll => poll.process))) {
      const own = listsOf(
        pollsOf(model).filter(poll => poll.process === process),
        'x',
      )
      const sorted = own.flat().sort((one, other) => one[0] - other[0])
      for (const list of own) list.splice(0, list.length, ...sorted.splice(0, list.length))
    }
  },
  'an acknowledgement has another offset': model =>
    void model.pick(acknowledgedOf(model, 'x'))?.splice(0, 1, model.below(6)),
  'a write has another outcome': model => {
    const write = model.pick(writesOf(model))
    const sends = model.drafts.find(({ process }) => process === write.process)!.value as Send[]
    write.type = write.type === 'fail' ? 'ok' : 'fail'
    write.value = write.type === 'fail' ? sends : sends.map(([f, key, value]) => [f, key, [model.below(6), value]])
  },
}

/** `change`: the name of the random change; undefined: the history is as the model produced it. */
export function tinyHistory(seed: number): TinyHistory & { readonly change: string | undefined } {
  const model = new Model(seed)
  const change = model.below(3) === 0 ? undefined : model.pick(Object.keys(CHANGES))
  if (change !== undefined) CHANGES[change]!(model)
  const { isolation, drain, logStart } = model
  const operations = model.drafts.map((draft, index): Operation => ({ ...draft, index, time: index }))
  return { operations, isolation, drain, logStart, change }
}
