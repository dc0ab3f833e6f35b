/**
 * Refuses what the simulation cannot offer: with a sentence that names the package that needs it, and what to do
 * instead.
 */
import type { Incarnation } from '../incarnation.ts'

const PACKAGE = /node_modules\/((?:@[^/\\]+\/)?[^/\\]+)(?!.*node_modules\/)/

/**
 * The package, or else the file, that runs now. Its name is all that a reader needs: a stub replaces a package.
 */
function asker(): string {
  const frames = (new Error().stack ?? '').split('\n').slice(1)
  const frame = frames.find(line => /[/\\]/.test(line) && !line.includes('node:')) ?? ''
  const file = /\(?((?:file:\/\/)?\/[^()]*?|[A-Za-z]:[^()]*?):\d+:\d+\)?$/.exec(frame)?.[1] ?? 'The service'
  return PACKAGE.exec(file.replaceAll('\\', '/'))?.[1] ?? file.replace(/^file:\/\//, '')
}

export class RefusedError extends Error {
  override readonly name = 'RefusedError'
  readonly code = 'ERR_NOT_SIMULATED'
}

/** @throws RefusedError The service also logs its sentence, because libraries may catch the error. */
export function refuse(incarnation: Incarnation, what: string, instead = 'give a stub for that module'): never {
  incarnation.requireAlive()
  const sentence = `${asker()} asked for ${what}, which the simulation does not offer: ${instead}`
  incarnation.surroundings.wrote(sentence)
  throw new RefusedError(sentence)
}

/** A service that catches this error goes on without the work of the add-on, so the trial must know of it. */
export function refuseAddOn(incarnation: Incarnation, what: string): never {
  try {
    refuse(incarnation, what, 'give a stub for its package')
  } catch (error) {
    if (error instanceof RefusedError) incarnation.surroundings.refused?.(error.message)
    throw error
  }
}
