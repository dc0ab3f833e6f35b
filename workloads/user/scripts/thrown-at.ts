/** Finds where users' code threw an error. */
import { types } from 'node:util'
import { pathBelow, userPlace } from './user-place.ts'

/**
 * `trial.config.ts:30:12`, relative to the current folder if the file is below it, otherwise only with the file's name;
 * undefined when no such place is known.
 */
export function thrownAt(error: unknown): string | undefined {
  const place = error instanceof Error || types.isNativeError(error) ? userPlace(error.stack ?? '') : undefined
  return place === undefined ? undefined : `${pathBelow(process.cwd(), place.path)}:${place.line}:${place.column}`
}
