/** Known issues as JSON has them. Programs read the key `mend` there, which the code calls `fix`. */
import type { Finding } from '../../checkers/contract.ts'
import type { KnownCause } from '../../checkers/known-source.ts'

export const storedKnown = <T extends KnownCause>({ fix, ...others }: T): object => ({ ...others, mend: fix })

export function storedFinding(finding: Finding): object {
  const { known, suspected } = finding
  return {
    ...finding,
    ...(known && { known: storedKnown(known) }),
    ...(suspected && { suspected: { ...suspected, known: storedKnown(suspected.known) } }),
  }
}
