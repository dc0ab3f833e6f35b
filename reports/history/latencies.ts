/** Collects the data for the latency plot. It keeps only two numbers per operation, because a history may be long. */
import type { Operation } from '../../src/history/operation.ts'
import type { PageOperation } from '../page/page-data.ts'

interface FaultInterval {
  readonly text: string
  readonly from: number
  /** The end time, or null for a fault without an end, such as a connection reset. */
  readonly to: number | null
}

type Outcome = PageOperation['outcome']

export class Latencies {
  /** Alternating invocation times and latencies, by `f` and outcome. An operation that never completed has Infinity. */
  readonly points = new Map<string, Record<Outcome, number[]>>()
  readonly faults: FaultInterval[]
  readonly #open = new Map<Operation['process'], Operation>()
  readonly #started = new Map<string, FaultInterval>()

  constructor(operations: readonly PageOperation[] = [], faults: readonly FaultInterval[] = []) {
    for (const operation of operations) this.#addOperation(operation)
    this.faults = [...faults]
  }

  #addOperation({ f, outcome, from, to }: Pick<PageOperation, 'f' | 'outcome' | 'from' | 'to'>): void {
    if (!this.points.has(f)) this.points.set(f, { ok: [], info: [], fail: [] })
    this.points.get(f)![outcome].push(from, (to ?? Infinity) - from)
  }

  /** Adds the next event of the history. Call `finish` after the last one. */
  add(event: Operation): void {
    const { process, type, time } = event
    if (process === 'nemesis') return this.#addFault(event)
    const invoked = this.#open.get(process)
    if (type === 'invoke') this.#open.set(process, event)
    else if (invoked !== undefined) {
      this.#open.delete(process)
      this.#addOperation({ f: invoked.f, outcome: type, from: invoked.time, to: time })
    }
  }

  finish(): this {
    for (const { f, time } of this.#open.values()) this.#addOperation({ f, outcome: 'info', from: time, to: null })
    // In Jepsen's histories, a `start` without a `stop` may be the restart of a killed process, which is not a fault.
    for (const [key, fault] of this.#started) if (key.startsWith('fault-')) this.faults.push(fault)
    return this
  }

  /** Pairs `fault-start` and `fault-stop` by their id, and Jepsen's `start` and `stop` by the rest of their names. */
  #addFault({ f, value, time }: Operation): void {
    const [, ours = '', phase, name = ''] = /^(fault-)?(start|stop)(?:-(.+))?$/.exec(f) ?? []
    const { id = name, text } = (ours && value ? value : {}) as { id?: unknown; text?: unknown }
    const key = `${ours}${JSON.stringify(id)}`
    const started = this.#started.get(key)
    if (phase === 'start')
      this.#started.set(key, started ?? { text: typeof text === 'string' ? text : f, from: time, to: null })
    if (phase === 'stop' && this.#started.delete(key)) this.faults.push({ ...started!, to: time })
  }
}
