/**
 * Throws the error that a service gets when it uses a feature that the simulation does not offer. The message names the
 * package or file that used the feature, and says what the user can do instead.
 */
import { relative } from 'node:path/posix'
import type { Incarnation } from '../incarnation.ts'
import { installedAt } from '../modules/module-packages.ts'
import { PROJECT } from '../mounts.ts'
import { serviceCalls } from '../stacks.ts'

/** Names the innermost package on the stack, which is what the user would stub, or else the project's file. */
function asker({ mounts }: Incarnation, except?: string): string {
  const owners = serviceCalls().map(({ file }) => installedAt(file)?.name ?? relative(PROJECT, mounts.seen(file)))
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
  throw refusal(incarnation, asker(incarnation), what, instead)
}

/**
 * A service that catches this error goes on without the work of the add-on, so the trial must know of it.
 * @param member such as `hash`; empty for the module itself
 * @throws RefusedError
 */
export function refuseAddOn(incarnation: Incarnation, name: string, member: string): never {
  const what = `the native add-on ${name}${member === '' ? '' : ` (${member})`}`
  const error = refusal(incarnation, asker(incarnation, name), what, 'give a stub for its package')
  incarnation.surroundings.refused?.(error.message)
  throw error
}
