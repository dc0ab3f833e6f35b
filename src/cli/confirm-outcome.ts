/** The outcome of `trial confirm`, for the failure of a trial and for the failure of a user's cluster. */
import type { Outcome, OutcomeCase } from '../base/outcome.ts'
import type { ConfirmVerdict } from '../trial/confirm/confirm.ts'

/** A failure that real brokers did not show is not refuted, so its case does not count as passed. */
const STATUS = { seen: 'invalid', 'not seen': 'skipped', unknown: 'unknown' } as const

export function confirmOutcome(
  result: { readonly answer: ConfirmVerdict },
  confirmed: Omit<OutcomeCase, 'status'> & { readonly message: string },
): Outcome {
  return { summary: confirmed.message, cases: [{ ...confirmed, status: STATUS[result.answer] }], json: () => result }
}
