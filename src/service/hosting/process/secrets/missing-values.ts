/**
 * Detects when a user's `check` reads a masked value of an HTTP call while a stored recording is replayed. Such a
 * recording lacks the values behind its fingerprints, and the secrets that the project no longer has. The check could
 * then pass a run that failed, so its verdict becomes unknown.
 */
import type { ServiceCall } from '../../../../../workloads/user/scripts/service-calls.ts'
import { coded } from '../../../../../checkers/verdict.ts'
import { MASK } from '../../secrets/masks.ts'
import type { ServiceState } from '../../service-state.ts'
import type { UserCheckResult } from '../../../../../workloads/user/scripts/user-check.ts'

export async function withStoredCalls(
  { serviceCalls, hasStoredCalls }: Pick<ServiceState, 'serviceCalls' | 'hasStoredCalls'>,
  check: (calls: readonly ServiceCall[]) => Promise<UserCheckResult>,
): Promise<UserCheckResult> {
  if (!hasStoredCalls) return check(serviceCalls)
  const missing = new Set<string>()
  const watched = <T extends object>(object: T): T =>
    new Proxy(object, {
      get(target, field) {
        const value: unknown = Reflect.get(target, field)
        if (typeof value === 'string' && MASK.test(value)) missing.add(`\`${String(field)}\``)
        return typeof value === 'object' && value !== null ? watched(value) : value
      },
    })
  const result = await check(serviceCalls.map(watched))
  if (missing.size === 0) return result
  const reason =
    `\`check\` reads ${[...missing].join(', ')} of an HTTP call, where the recording has only a mask. ` +
    'Replay the token instead, which runs the service again'
  return { ...result, whyUntrusted: coded('incomplete-recording', reason) }
}
