/**
 * Defines the messages between a thread that runs trials and its bridge thread, which owns the real database servers
 * and sockets. An `Order` goes to the bridge, and a `Report` comes back. Each folder, process and socket has an id.
 */
import type { MessagePort } from 'node:worker_threads'

export type Order =
  | { readonly kind: 'folder'; readonly id: number; readonly path: string }
  | {
      readonly kind: 'spawn'
      readonly id: number
      readonly folder: number
      readonly command: readonly string[]
      /** The user and group that the process runs as. */
      readonly owner: { readonly uid: number; readonly gid: number } | undefined
      /** The process gets this signal first, and SIGKILL only if it does not end. */
      readonly stopSignal: string | undefined
    }
  | { readonly kind: 'connect'; readonly id: number; readonly path: string }
  | { readonly kind: 'write'; readonly id: number; readonly bytes: Uint8Array }
  | { readonly kind: 'close'; readonly id: number }

export type Report =
  | { readonly kind: 'opened'; readonly id: number }
  | { readonly kind: 'data'; readonly id: number; readonly bytes: Uint8Array }
  /** `text` is the error of a socket, or the last output of a process. */
  | { readonly kind: 'ended'; readonly id: number; readonly text: string }

export interface BridgeData {
  readonly port: MessagePort
  /** A shared counter of the reports, on which the thread of the trials blocks with `Atomics.wait`. */
  readonly signal: Int32Array
}
