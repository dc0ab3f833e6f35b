/** The ways in which the input of a trial cannot be generated. */
import { limitHint, limitText } from '../../../src/base/files/input-limits.ts'
import { TrialError } from '../../../src/base/trial-error.ts'

/** A function or an arbitrary of the definition has a mistake. */
export class GeneratorError extends TrialError {
  /** @param subject such as `a record of topic 'orders' for service 'billing'` */
  constructor(subject: string, problem: string, hint: string) {
    super('config', `${subject} cannot be generated: ${problem}`, hint)
  }
}

/**
 * A run, its history and its report each hold several copies of the generated values. This is no mistake of the
 * definition, because other seeds may give less.
 */
export class OversizedInput extends TrialError {
  constructor(owner: string) {
    const limit = `the generated-size limit of ${limitText('generated-size')}`
    super('input', `the values that ${owner} generates for this trial exceed ${limit}`, limitHint('generated-size'))
  }
}
