/**
 * Tells a model which client makes a call, when the process of a client has ended, and when faults are active. These
 * events become operations of the table, so the search needs no rule for them.
 */
import type { Json, Operation, Process } from '../../src/history/operation.ts'
import { CLIENT_ENDED } from '../../src/history/history-recorder.ts'
import { identityOf, type Identity, isSame } from '../identity.ts'
import { type Call, describeCall, type Model, type Output } from './model.ts'
import type { OperationTable } from './operation-table.ts'

/** The process of events in the table; no client has this number. */
export const EVENT_PROCESS = Number.MIN_SAFE_INTEGER + 1

/** An operation of the nemesis for a fault that is over at once. */
export const INSTANT_FAULT = 'fault-instant'

const END = 'nemesis/client-ended'
const FAULTS = 'nemesis/faults'

type Affected = 'all' | readonly string[]

/** The value of an operation of the nemesis. A fault without `nodes` may hit any client. */
interface NemesisValue {
  readonly id?: Json
  readonly node?: string
  readonly nodes?: readonly string[]
}

export const usesEvents = ({ onClientEnd, onFaults }: Model): boolean => (onClientEnd ?? onFaults) !== undefined

/** The same model, with a function for each kind of event. */
export function withEvents(model: Model): Model {
  const isEvent = ({ f }: Call): boolean => f === END || f === FAULTS
  const after = (state: unknown, { f, value, client }: Call): unknown =>
    f === END ? model.onClientEnd!(state, client!) : model.onFaults!(state, value as Affected)
  const branches = (state: unknown, call: Call, output: Output): readonly unknown[] => {
    if (isEvent(call)) return [after(state, call)]
    if (model.branches !== undefined) return model.branches(state, call, output)
    const [isLegal, next] = model.step(state, call, output)
    return isLegal ? [next] : []
  }
  return Object.assign(Object.create(model) as Model, {
    functions: [...model.functions, END, FAULTS],
    branches,
    changes: (call: Call) => isEvent(call) || (model.changes?.(call) ?? true),
    describe: (call: Call, output: Output) => (isEvent(call) ? textOf(call) : describeCall(model, call, output)),
    // A copy of a built-in model has these, but they know nothing of events.
    withoutArgument: undefined,
    encoding: undefined,
    neededWrites: undefined,
    monitor: undefined,
    // Nor do hints.
    leaves: undefined,
    element: undefined,
  })
}

function textOf({ f, value, client }: Call): string {
  if (f === END) return `the process of ${client} has ended`
  const affected = value as Affected
  if (affected === 'all') return 'a fault is active'
  return affected.length === 0 ? 'all faults have ended' : `a fault hits only ${affected.join(', ')}`
}

export class ModelEvents {
  private readonly table: OperationTable
  private readonly model: Model
  /** By node: how many of its processes have ended. */
  private readonly ends = new Map<string, number>()
  /** By client: the keys that it has used. */
  private readonly keysOfClient = new Map<string, Map<Identity, Json>>()
  private readonly keys = new Map<Identity, Json>()
  /** By fault: the nodes that it hits. */
  private readonly activeFaults = new Map<Identity, Affected>()
  /** The clients that the active faults hit. */
  private affected: Affected = []

  constructor(table: OperationTable, model: Model) {
    this.table = table
    this.model = model
  }

  add(operation: Operation): void {
    const { index, process, type, node } = operation
    if (process === 'nemesis') return this.addNemesis(operation)
    const client = this.clientOf(process, node)
    if (type === 'invoke') this.useKey(this.table.keyOf(operation), client, index)
    this.table.add(operation, client)
    // Jepsen closes the client of such a process, and opens a new one.
    if (type === 'info' && node === undefined) this.addEnd(client, index)
  }

  /** A restarted process is another client, so the end of the old one cannot affect it. */
  private clientOf(process: Process, node: string | undefined): string {
    if (node === undefined) return `process ${process}`
    const ends = this.ends.get(node) ?? 0
    return ends === 0 ? node : `${node} (restart ${ends})`
  }

  private useKey(key: Json, client: string, index: number): void {
    const identity = identityOf(key)
    if (!this.keys.has(identity) && this.activeFaults.size > 0) this.addFaults(key, index)
    this.keys.set(identity, key)
    this.keysOfClient.set(client, (this.keysOfClient.get(client) ?? new Map<Identity, Json>()).set(identity, key))
  }

  private addNemesis(operation: Operation): void {
    const { index, process, f, value } = operation
    if (f === INSTANT_FAULT) {
      for (const phase of ['fault-start', 'fault-stop']) this.addNemesis({ ...operation, f: phase })
      return
    }
    const { node, nodes, id = null } = (value ?? {}) as NemesisValue
    if (f === CLIENT_ENDED && node !== undefined) {
      this.addEnd(this.clientOf(process, node), index)
      this.ends.set(node, (this.ends.get(node) ?? 0) + 1)
    } else if (f === 'fault-stop') this.activeFaults.delete(identityOf(id))
    else if (f === 'fault-start') this.activeFaults.set(identityOf(id), Array.isArray(nodes) ? nodes : 'all')
    // In Jepsen's histories, `start` may begin a partition or end a crash, so their faults never count as ended.
    else this.activeFaults.set(f, 'all')
    const active = [...this.activeFaults.values()]
    const affected = active.includes('all')
      ? 'all'
      : [...new Set(active.flat())].map(one => this.clientOf(process, one))
    if (isSame(affected, this.affected)) return
    this.affected = affected
    for (const key of this.keys.values()) this.addFaults(key, index)
  }

  /** A server notices the end at some later time, or never, so it is an operation of unknown outcome. */
  private addEnd(client: string, index: number): void {
    if (this.model.onClientEnd !== undefined)
      for (const key of this.keysOfClient.get(client)?.values() ?? [])
        this.table.addEvent(index, key, { f: END, value: null, client }, 'info')
    this.keysOfClient.delete(client)
  }

  private addFaults(key: Json, index: number): void {
    if (this.model.onFaults !== undefined) this.table.addEvent(index, key, { f: FAULTS, value: this.affected }, 'ok')
  }
}
