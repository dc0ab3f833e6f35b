/**
 * Throws the error that a service gets when it uses a feature that the simulation does not offer. The message names the
 * package or file that used the feature, and says what the user can do instead.
 */
import type { Incarnation } from '../incarnation.ts'

const PACKAGE = /node_modules\/((?:@[^/\\]+\/)?[^/\\]+)(?!.*node_modules\/)/

/** Returns the package of a stack frame, which is what the user would stub, or else the file. */
function ownerOf(frame: string): string {
  const file = /\(?((?:file:\/\/)?\/[^()]*?|[A-Za-z]:[^()]*?):\d+:\d+\)?$/.exec(frame)?.[1] ?? 'The service'
  return PACKAGE.exec(file.replaceAll('\\', '/'))?.[1] ?? file.replace(/^file:\/\//, '')
}

/** Names the innermost package or file on the stack, skipping the package `except`. */
function asker(except?: string): string {
  const frames = (new Error().stack ?? '').split('\n').slice(1)
  const owners = frames.filter(line => /[/\\]/.test(line) && !line.includes('node:')).map(ownerOf)
  return owners.find(owner => owner !== except) ?? 'The service'
}

class RefusedError extends Error {
  override readonly name = 'RefusedError'
  readonly code = 'ERR_NOT_SIMULATED'
}

/** Creates the error, and also logs its message, because a library may swallow the error. */
function refusal(incarnation: Incarnation, who: string, what: string, instead: string): RefusedError {
  incarnation.requireAlive()
  const sentence = `${who} asked for ${what}, which the simulation does not offer: ${instead}`
  incarnation.surroundings.wrote(sentence)
  return new RefusedError(sentence)
}

/** @throws RefusedError */
export function refuse(incarnation: Incarnation, what: string, instead = 'give a stub for that module'): never {
  throw refusal(incarnation, asker(), what, instead)
}

/**
 * A service that catches this error goes on without the work of the add-on, so the trial must know of it.
 * @param member such as `hash`; empty for the module itself
 * @throws RefusedError
 */
export function refuseAddOn(incarnation: Incarnation, name: string, member: string): never {
  const what = `the native add-on ${name}${member === '' ? '' : ` (${member})`}`
  const error = refusal(incarnation, asker(name), what, 'give a stub for its package')
  incarnation.surroundings.refused?.(error.message)
  throw error
}
