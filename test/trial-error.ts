/** Matches a `TrialError` by its code and by the values that it names, so that its sentence may be reworded. */
import { expect } from 'vitest'
import type { TrialErrorCode } from '../src/base/trial-error.ts'

/** For `toThrow` and `toEqual`. @param named texts that the message contains, in this order */
export function trialError(code: TrialErrorCode, ...named: readonly string[]): Error {
  const pattern = named.map(text => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('[^]*')
  return expect.objectContaining({ name: 'TrialError', code, message: expect.stringMatching(pattern) })
}
