/** Tokens and plan files of version 0.1.0 do not say which of their faults fired, so none of them has to fire. */
import type { Plan } from '../../plan/plan.ts'
import { type Release, RELEASES } from './releases.ts'

/** @param stored the field `unfired` of the token or plan file */
export function migratedUnfired(stored: readonly number[] | undefined, plan: Plan, release: Release | undefined) {
  const version = RELEASES.find(({ commit }) => commit === release)?.version
  return version === '0.1.0' ? plan.faults.map(({ id }) => id) : stored
}
