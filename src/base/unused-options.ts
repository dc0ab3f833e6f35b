/** Tells the user about options that were given and cannot act. Every command and `runTrials` report them here. */
import { TrialError } from './trial-error.ts'

export interface UnusedOptions {
  /** Long flags, as the help spells them. */
  readonly flags: readonly string[]
  /** Continues a sentence that begins with the flag, such as `is for real brokers`. */
  readonly why: string
  readonly hint?: string
  /** True: an error instead of a warning. Only for options that no release has accepted in this situation. */
  readonly isRefused?: boolean
}

/**
 * @param given the flags of this call. Defaults, profiles and variables may be meant for other calls.
 * @param rules `false` stands for a rule that does not apply. The first rule that names a flag explains it.
 * @returns the warnings
 * @throws TrialError('usage') for a refused option
 */
export function checkOptions(given: readonly string[], rules: readonly (UnusedOptions | false)[]): string[] {
  return given.flatMap(flag => {
    const naming = rules.filter(rule => rule !== false).filter(({ flags }) => flags.includes(flag))
    const refusal = naming.find(({ isRefused }) => isRefused === true)
    if (refusal !== undefined) throw new TrialError('usage', `${flag} ${refusal.why}`, refusal.hint)
    return naming
      .slice(0, 1)
      .map(({ why, hint }) => `warning: ${flag} has no effect: it ${why}${hint ? `; ${hint}` : ''}`)
  })
}
