/**
 * Gives the thread of the trials synchronous access to real processes and sockets. It sends orders to a worker thread
 * (bridge-thread.ts), and blocks until that thread reports.
 */
import { join } from 'node:path'
import { performance } from 'node:perf_hooks'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { PACKAGE } from '../../../base/package-folder.ts'
import { PULSE } from '../../../base/runtime/pulse.ts'
import type { BridgeData, Order, Report } from './bridge-messages.ts'

const THREAD = join(PACKAGE, 'dist/src/service/databases/stores/bridge-thread.js')
/** Waits are cut into slices, so that a suspension of the harness does not count as a server that hangs. */
const SLICE_MS = 500

/** A folder, process or socket of the bridge. */
export class Handle {
  isOpened = false
  /** The error or last output once it has ended, and undefined until then. */
  end: string | undefined = undefined
  onData: ((bytes: Uint8Array) => void) | undefined = undefined
  readonly id: number

  constructor(id: number) {
    this.id = id
  }
}

export class Bridge {
  private static own: Bridge | undefined
  private readonly port: MessagePort
  private readonly signal = new Int32Array(new SharedArrayBuffer(4))
  private readonly handles = new Map<number, Handle>()
  private ids = 0

  static get ofThread(): Bridge {
    return (Bridge.own ??= new Bridge())
  }

  private constructor() {
    const { port1, port2 } = new MessageChannel()
    const workerData: BridgeData = { port: port2, signal: this.signal }
    // Without a listener the port does not keep the harness alive.
    this.port = port1
    new Worker(THREAD, { workerData, transferList: [port2], execArgv: [] }).unref()
  }

  open(order: (id: number) => Order): Handle {
    const handle = new Handle(++this.ids)
    this.handles.set(handle.id, handle)
    this.send(order(handle.id))
    return handle
  }

  send(order: Order): void {
    this.port.postMessage(order)
  }

  /** Takes reports until the condition holds. @returns false after `ms` of real time */
  until(condition: () => boolean, ms: number): boolean {
    for (let left = ms; ;) {
      const count = Atomics.load(this.signal, 0)
      for (let got; (got = receiveMessageOnPort(this.port)) !== undefined;) this.take(got.message as Report)
      if (condition()) return true
      if (left <= 0) return false
      const began = performance.now()
      const slice = Math.min(left, SLICE_MS)
      const hasTimedOut = Atomics.wait(this.signal, 0, count, slice) === 'timed-out'
      // Only slow responses count as waiting for a server, so a check that queries in an endless loop is still stopped.
      if (hasTimedOut) PULSE.publish(undefined)
      left -= hasTimedOut ? slice : Math.min(performance.now() - began, slice)
    }
  }

  private take(report: Report): void {
    const handle = this.handles.get(report.id)
    if (handle === undefined) return
    if (report.kind === 'opened') handle.isOpened = true
    else if (report.kind === 'data') handle.onData?.(report.bytes)
    else {
      handle.end = report.text
      this.handles.delete(report.id)
    }
  }
}
