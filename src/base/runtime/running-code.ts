/** Lets a watchdog ask which simulated process has the thread, while that process does not give it back. */
import { channel } from 'node:diagnostics_channel'

export interface RunningCode {
  /** Changes whenever virtual time advances or a module is loaded. */
  readonly progress: string
  /** The innermost line of the service's own source on the stack. */
  readonly line: { readonly path: string; readonly line: number } | undefined
}

export type RunningCodeListener = (code: RunningCode) => void

/** Its message is a `RunningCodeListener`. It is found by name, because a config may load this package twice. */
export const RUNNING_CODE = channel('kafka-trial:running-code')
