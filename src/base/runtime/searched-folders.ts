/** Tells `trial run --watch` of paths that a run depends on, but does not read through `node:fs`. */
import { channel } from 'node:diagnostics_channel'

/** Its messages are the folders in which a module was looked for. */
export const SEARCHED_FOLDERS = channel('kafka-trial:searched-folder')
