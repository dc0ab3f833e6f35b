/** Locates the folder for what is expensive to make, and can be made again. */
// oxlint-disable-next-line no-restricted-imports -- simulated code does not import this file
import { homedir } from 'node:os'
import { join } from 'node:path'

/** @throws when the user has no home folder */
export const cacheFolder = (): string => join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'kafka-trial')
