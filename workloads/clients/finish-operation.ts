/**
 * Completes a recorded commit or admin call. A definite failure has changed nothing (`fail`). After any other failure
 * the cluster may still have made the change (`info`).
 */
import type { OpenOperation } from '../contract.ts'

export function finish(
  invoked: OpenOperation,
  result:
    | { readonly ok: true }
    | { readonly ok: false; readonly error: string; readonly definite: boolean }
    | undefined,
): void {
  if (result === undefined) invoked.info('no answer')
  else if (result.ok) invoked.ok(null)
  else if (result.definite) invoked.fail(result.error)
  else invoked.info(result.error)
}
