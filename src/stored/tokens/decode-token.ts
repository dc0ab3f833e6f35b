/** Reads a token of format t5 to t7, whichever version wrote it. `resolveToken` also reads format t3, and checks the plan. */
import { type TokenContent, unpackToken } from './token.ts'
import { migratedPlan } from '../migrations/plan-1.ts'

/** @throws TrialError('token') with the problem */
export function decodeToken(text: string): TokenContent {
  const content = unpackToken(text)
  return { ...content, plan: migratedPlan(content.plan) }
}
