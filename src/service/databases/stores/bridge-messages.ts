/** What a thread that runs trials exchanges with its bridge. Each folder, process and socket has an id. */
import type { MessagePort } from 'node:worker_threads'

export type Order =
  | { readonly kind: 'folder'; readonly id: number; readonly path: string }
  | {
      readonly kind: 'spawn'
      readonly id: number
      readonly folder: number
      readonly command: readonly string[]
      /** The user and group that it runs as. */
      readonly owner: { readonly uid: number; readonly gid: number } | undefined
      /** It gets this signal first, and SIGKILL only if it does not end. */
      readonly stopSignal: string | undefined
    }
  | { readonly kind: 'connect'; readonly id: number; readonly path: string }
  | { readonly kind: 'write'; readonly id: number; readonly bytes: Uint8Array }
  | { readonly kind: 'close'; readonly id: number }

export type Report =
  | { readonly kind: 'opened'; readonly id: number }
  | { readonly kind: 'data'; readonly id: number; readonly bytes: Uint8Array }
  /** `text`: the error of a socket, or the last output of a process. */
  | { readonly kind: 'ended'; readonly id: number; readonly text: string }

export interface BridgeData {
  readonly port: MessagePort
  /** Counts the reports. */
  readonly signal: Int32Array
}
