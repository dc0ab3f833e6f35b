/**
 * Detects when a user's `check` reads a masked value of an HTTP call while a stored recording is replayed. Such a
 * recording lacks the values behind its fingerprints, and the secrets that the project no longer has. The check could
 * then pass a run that failed, so its verdict becomes unknown.
 */
import type { CheckResult } from '../../../../../checkers/contract.ts'
import { optionalKey, type Outside, OutsideKey, type ReadonlyOutside } from '../../../../../workloads/outside.ts'
import { SERVICE_CALLS } from '../../../../../workloads/user/scripts/service-calls.ts'
import { coded, untrusted } from '../../../../../checkers/verdict.ts'
import { MASK } from '../../secrets/masks.ts'

/** This key is set if the trial's calls come from a stored recording, so that their originals are not in memory. */
export const HAS_STORED_CALLS = optionalKey<true>('service-has-stored-calls')

const MISSING_VALUES = new OutsideKey('service-missing-values', () => new Set<string>())

export async function watchMissingValues(outside: Outside, check: () => Promise<void>): Promise<void> {
  if (HAS_STORED_CALLS.in(outside) !== true) return check()
  const missing = MISSING_VALUES.of(outside)
  const watched = <T extends object>(object: T): T =>
    new Proxy(object, {
      get(target, field) {
        const value: unknown = Reflect.get(target, field)
        if (typeof value === 'string' && MASK.test(value)) missing.add(`\`${String(field)}\``)
        return typeof value === 'object' && value !== null ? watched(value) : value
      },
    })
  const calls = SERVICE_CALLS.in(outside)
  SERVICE_CALLS.set(outside, calls.map(watched))
  await check()
  SERVICE_CALLS.set(outside, calls)
}

export function withMissingValues(result: CheckResult, outside: ReadonlyOutside): CheckResult {
  const missing = MISSING_VALUES.in(outside)
  if (missing.size === 0) return result
  const reason =
    `\`check\` reads ${[...missing].join(', ')} of an HTTP call, where the recording has only a mask. ` +
    'Replay the token instead, which runs the service again'
  return untrusted(result, coded('incomplete-recording', reason))
}
