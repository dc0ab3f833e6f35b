/** Says why a lock that two operations took has not kept them apart. */
import type { Cause } from '../../../checkers/catalogue/mistakes.ts'
import { isAcknowledged, executionIndexOf, type UserRequest } from '../../chain/effects.ts'
import type { Trail } from '../../chain/trails.ts'
import { directRequests, lineOf } from './suspicion.ts'

export interface Guarded {
  readonly trail: Trail
  /** A name such as `add 1 of client-2`. */
  readonly name: string
  readonly read: UserRequest
  readonly write: UserRequest
}

/** The locks of Redis, PostgreSQL and MySQL. Each pattern captures the name of the lock. */
const TAKES_IN_REDIS = /^SET (\S+) .* NX\b|^SETNX (\S+)|^EVAL \S+ (\S*(?:lock|mutex|lease)\S*)/i
const TAKES_IN_SQL = /(?:advisory_(?:xact_)?lock|GET_LOCK)\(([^)]*)/i
const RELEASES = /^(?:DEL|UNLINK|EVAL \S+) (\S+)|(?:advisory_unlock|RELEASE_LOCK)\(([^)]*)/i
const REFUSED = /^(?:nil|0)$|":"?(?:false|f|0)"?\}$/

const nameIn = (pattern: RegExp, { given }: UserRequest) => pattern.exec(given)?.slice(1).find(Boolean)
export const lockOf = (request: UserRequest): string | undefined =>
  nameIn(TAKES_IN_REDIS, request) ?? nameIn(TAKES_IN_SQL, request)

function holdOf(guarded: Guarded) {
  const requests = directRequests(guarded.trail)
  const tries = requests.filter(one => one.index < guarded.read.index && lockOf(one) !== undefined)
  const take = tries.find(one => isAcknowledged(one) && !REFUSED.test(one.got)) ?? tries.at(-1)
  if (take === undefined) return undefined
  const release = requests.find(one => one.index > take.index && nameIn(RELEASES, one) === lockOf(take))
  return { ...guarded, take, release }
}

/** Returns undefined unless both operations have asked for the same lock before their reads. */
export function lostLock(
  one: Guarded,
  other: Guarded,
): (Pick<Cause, 'text' | 'fix'> & { at: UserRequest }) | undefined {
  const holds = [holdOf(one) ?? [], holdOf(other) ?? []]
    .flat()
    .sort((a, b) => executionIndexOf(a.take) - executionIndexOf(b.take))
  const [first, second] = holds
  if (first === undefined || second === undefined || lockOf(first.take) !== lockOf(second.take)) return undefined
  const [refused, alsoRefused] = holds.filter(({ take }) => !isAcknowledged(take) || REFUSED.test(take.got))
  // A script may report its success with nil or 0.
  if (alsoRefused !== undefined) return undefined
  if (refused !== undefined) {
    const fix = 'Check the result of the request for the lock, and go on only if it has succeeded.'
    return { text: `${refused.name} went on although it had not got its lock.`, fix, at: refused.take }
  }
  const { release, write } = first
  if (release !== undefined && executionIndexOf(release) < (second.take.ran ?? second.take.ended!)) {
    if (release.index > write.settled) return undefined
    const text = `${first.name} released its lock before its write${lineOf(write)} had ended.`
    return { text, fix: 'Await the work, and its commit, before the lock is released.', at: release }
  }
  const text = `${second.name} got the same lock while ${first.name} had neither finished nor released it.`
  const fix =
    'A lock can expire, end with its connection or transaction, or be removed by another client. Let the write ' +
    'itself check a version or a fencing token, or change the value in one statement.'
  return { text, fix, at: first.take }
}
