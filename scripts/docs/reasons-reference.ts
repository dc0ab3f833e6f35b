/** Writes the entries of the troubleshooting page: one for each code of an unknown verdict. */
import { REASON_CODES } from '../../checkers/catalogue/reason-codes.ts'

export const reasonsReference = (): string =>
  Object.entries(REASON_CODES)
    .map(([code, [meaning, ...remedies]]) => {
      const advice = remedies.length === 1 ? remedies : ['', ...remedies.map(remedy => `- ${remedy}`)]
      return [`### ${code}`, '', meaning, ...advice].join('\n')
    })
    .join('\n\n')
