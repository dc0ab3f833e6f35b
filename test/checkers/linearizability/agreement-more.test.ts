/**
 * Compares all engines with the definition of linearizability on small histories, for every second family of histories.
 * The other families are in a second file; see `disagreement.ts`.
 */
// @module-tag guard
import { describe } from 'vitest'
import { HISTORIES, itAgrees } from './disagreement.ts'
import { FAMILIES } from './small-histories.ts'

describe('all engines agree with the definition', () => {
  itAgrees(
    FAMILIES.filter((_, i) => i % 2 === 1),
    Math.ceil(HISTORIES / FAMILIES.length),
  )
})
