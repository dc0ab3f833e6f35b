/** What the runtime of services and the time limits of the harness share with a debugger. */
import { channel } from 'node:diagnostics_channel'
import type * as Inspector from 'node:inspector'

/** Undefined if Node was built without the inspector. */
export const inspector = (): typeof Inspector | undefined =>
  process.features.inspector ? process.getBuiltinModule('node:inspector') : undefined

/** While a debugger may be attached, code that makes no progress may be waiting at a breakpoint. */
export const isInspected = (): boolean => inspector()?.url() !== undefined

export type RuntimeEvent =
  | { readonly kind: 'process-starts'; readonly isTraced: boolean }
  /** `column`: where the module's own code begins in the first line of its script. */
  | { readonly kind: 'module-compiled'; readonly file: string; readonly column: number }

/** Found by its name, because a config may load this package a second time. */
export const RUNTIME_EVENTS = channel('kafka-trial:runtime')

export const publishRuntimeEvent = (event: RuntimeEvent): void => RUNTIME_EVENTS.publish(event)
