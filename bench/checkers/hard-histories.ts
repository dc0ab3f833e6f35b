/**
 * Histories that are hard for a search, of clients that share one correct object. Delays are exponential, and one in
 * fifty is ten times as long. A crashed operation takes effect in half of the cases.
 */
import type { Json, Operation, OperationType } from '../../src/history/operation.ts'
import type { HistoryKind } from './history-kinds.ts'

export interface Shape {
  readonly kind: HistoryKind
  readonly seed: number
  readonly operations: number
  readonly clients: number
  /** The expected number of operations of unknown outcome. */
  readonly crashes?: number
  /** The number of different arguments. For a register, 0 makes them unique. */
  readonly values?: number
  readonly keys?: number
  /** After this share of the operations, one more client gets impossible results, while the others go on. */
  readonly wrongAt?: number | undefined
}

const REFUSED = Symbol('refused')

type Call = readonly [f: string, value: Json]
type Answered = readonly [f: string, value: Json, result: Json]

interface SharedObject {
  next(client: number): Call
  apply(f: string, value: any, client: number): Json | typeof REFUSED
  ended?(client: number, f: string, type: OperationType): void
  impossible(): readonly Answered[]
}

/** Xorshift. The published figures depend on its sequence. */
class Draws {
  private state: number

  constructor(seed: number) {
    this.state = Math.imul(seed + 1, 0x9e3779b1) | 1
    for (let i = 0; i < 8; i++) this.real()
  }

  real(): number {
    this.state ^= this.state << 13
    this.state ^= this.state >>> 17
    this.state ^= this.state << 5
    return (this.state >>> 0) / 2 ** 32
  }

  below(bound: number): number {
    return Math.floor(this.real() * bound)
  }
}

function register(draws: Draws, { values = 5 }: Shape, functions: number): SharedObject {
  let held: Json = null
  let written = 0
  return {
    next() {
      const calls: Call[] = [
        ['read', null],
        ['write', values === 0 ? ++written : draws.below(values)],
        ['cas', [draws.below(values), draws.below(values)]],
      ]
      return calls[draws.below(functions)]!
    },
    apply(f, value) {
      if (f === 'read') return held
      if (f === 'cas' && held !== value[0]) return REFUSED
      held = f === 'cas' ? value[1] : value
      return value
    },
    impossible: () => [
      ['write', -1, -1],
      ['write', -2, -2],
      ['read', null, -1],
    ],
  }
}

function counter(draws: Draws, { values = 5 }: Shape): SharedObject {
  let sum = 0
  return {
    next: () => (draws.below(2) === 1 ? ['add', 1 + draws.below(values)] : ['read', null]),
    apply(f, value) {
      if (f === 'read') return sum
      sum += value
      return value
    },
    impossible: () => [
      ['read', null, sum],
      ['read', null, sum - 1],
    ],
  }
}

function texts(draws: Draws, { keys = 10 }: Shape): SharedObject {
  const held = Array.from({ length: keys }, () => '')
  let written = 0
  return {
    next() {
      const choice = draws.below(20)
      const key = draws.below(keys)
      return choice < 9 ? ['get', [key, null]] : [choice < 19 ? 'append' : 'put', [key, `<${++written}>`]]
    },
    apply(f, [key, value]) {
      if (f === 'get') return [key, held[key]!]
      held[key] = (f === 'put' ? '' : held[key]!) + value
      return [key, value]
    },
    impossible: () => [
      ['put', [keys - 1, '<a>'], [keys - 1, '<a>']],
      ['put', [keys - 1, '<b>'], [keys - 1, '<b>']],
      ['get', [keys - 1, null], [keys - 1, '<a>']],
    ],
  }
}

function set(draws: Draws, { values = 20 }: Shape): SharedObject {
  const held = new Set<number>()
  return {
    next() {
      const choice = draws.below(10)
      return choice === 0 ? ['read', null] : [['add', 'remove', 'contains'][choice % 3]!, draws.below(values)]
    },
    apply(f, value) {
      if (f === 'read') return [...held]
      if (f === 'contains') return held.has(value)
      if (f === 'add') held.add(value)
      else held.delete(value)
      return value
    },
    impossible: () => [
      ['add', -1, -1],
      ['contains', -1, false],
    ],
  }
}

/** @param impossible n puts the element -n in, and -n takes it out */
function container(
  draws: Draws,
  [put, take]: readonly [string, string],
  placeToTake: (size: number) => number,
  impossible: readonly number[],
): SharedObject {
  const inside: number[] = []
  let written = 0
  return {
    next: () => (draws.below(100) < (inside.length < 10 ? 55 : 45) ? [put, ++written] : [take, null]),
    apply(f, value) {
      if (f === take) return inside.splice(placeToTake(inside.length), 1)[0] ?? null
      inside.push(value)
      return value
    },
    impossible: () => impossible.map(n => (n > 0 ? [put, -n, -n] : [take, null, n])),
  }
}

function mutex(_: Draws, { clients, crashes = 0 }: Shape): SharedObject {
  const NOBODY = -1
  let holder = NOBODY
  const mayHold: boolean[] = []
  return {
    next: client => [mayHold[client] ? 'release' : 'acquire', null],
    apply(f, _value, client) {
      if (holder !== (f === 'acquire' ? NOBODY : client)) return REFUSED
      holder = f === 'acquire' ? client : NOBODY
      return null
    },
    ended(client, f, type) {
      mayHold[client] = type === 'info' || (f === 'acquire' && type === 'ok')
    },
    impossible: () => Array.from({ length: crashes + clients + 2 }, () => ['acquire', null, null]),
  }
}

function bank(draws: Draws): SharedObject {
  const held = [10, 10, 10, 10]
  return {
    next() {
      const from = draws.below(4)
      if (draws.below(2) === 0) return ['read', null]
      return ['transfer', [from, (from + 1 + draws.below(3)) % 4, 1 + draws.below(5)]]
    },
    apply(f, value) {
      if (f === 'read') return [...held]
      const [from, to, amount] = value as [number, number, number]
      if (held[from]! < amount) return REFUSED
      held[from]! -= amount
      held[to]! += amount
      return value
    },
    impossible: () => [['read', null, held.with(0, held[0]! + 1)]],
  }
}

const OBJECTS: Record<HistoryKind, (draws: Draws, shape: Shape) => SharedObject> = {
  register: (draws, shape) => register(draws, shape, 2),
  cas: (draws, shape) => register(draws, shape, 3),
  counter,
  text: texts,
  set,
  queue: draws => container(draws, ['enqueue', 'dequeue'], () => 0, [1, 2, -2, -1]),
  bag: draws => container(draws, ['enqueue', 'dequeue'], size => draws.below(size), [1, -1, -1]),
  mutex,
  stack: draws => container(draws, ['push', 'pop'], size => size - 1, [1, 2, -1, -2]),
  bank,
}

export function hardHistory(shape: Shape): Operation[] {
  const { operations, clients, crashes = 0, wrongAt } = shape
  const draws = new Draws(shape.seed)
  const object = OBJECTS[shape.kind](draws, shape)
  const history: Operation[] = []
  const record = (process: number, type: OperationType, f: string, value: Json): void =>
    void history.push({ index: history.length, time: history.length, process, type, f, value })
  const delay = (): number => -Math.log(1 - draws.real()) * (draws.below(50) === 0 ? 10 : 1)
  let now = 0
  let begun = 0
  let processes = clients + 1

  // A client yields the time for which it waits.
  function* wrongClient(): Generator<number> {
    for (const [f, value, result] of object.impossible()) {
      record(clients, 'invoke', f, value)
      yield delay()
      record(clients, 'ok', f, result)
    }
  }

  function* correctClient(client: number): Generator<number> {
    let process = client
    while (begun < operations) {
      const [f, value] = object.next(client)
      const isCrashed = draws.below(operations) < crashes
      begun++
      if (wrongAt !== undefined && begun === Math.ceil(wrongAt * operations))
        running.push({ time: now, steps: wrongClient() })
      record(process, 'invoke', f, value)
      yield delay()
      const result = isCrashed && draws.below(2) === 0 ? REFUSED : object.apply(f, value, client)
      yield delay()
      const type = isCrashed ? 'info' : result === REFUSED ? 'fail' : 'ok'
      record(process, type, f, type === 'ok' ? (result as Json) : value)
      object.ended?.(client, f, type)
      if (isCrashed) process = processes++
      yield delay() / 2
    }
  }

  const running = Array.from({ length: clients }, (_, client) => ({ time: delay(), steps: correctClient(client) }))
  while (running.length > 0) {
    const first = running.reduce((a, b) => (b.time < a.time ? b : a))
    now = first.time
    const step = first.steps.next()
    if (step.done) running.splice(running.indexOf(first), 1)
    else first.time += step.value
  }
  return history
}

const KINDS = ['register', 'cas', 'counter', 'text', 'set', 'queue', 'mutex', 'stack', 'bank'] as const
const SIZES = {
  long: { operations: 50_000, clients: 5 },
  wide: { operations: 2_000, clients: 30 },
  crashed: { operations: 2_000, clients: 10, crashes: 100 },
}

/** By name. The texts have ten keys, and so get twice the clients. */
export const HARD_SHAPES: ReadonlyMap<string, Shape> = new Map(
  KINDS.flatMap((kind, i) =>
    Object.entries(SIZES).flatMap(([name, size], j): [string, Shape][] => {
      const shape = { ...size, kind, seed: 10 * i + j, clients: (kind === 'text' ? 2 : 1) * size.clients }
      return [
        [`${kind}-${name}-valid`, shape],
        [`${kind}-${name}-invalid`, { ...shape, wrongAt: 0.8 }],
      ]
    }),
  ),
)
