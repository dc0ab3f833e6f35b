/** Turns the random choices that fired in a run into a list, so that the plan can be shrunk choice by choice. */
import type { Plan } from './plan.ts'

export interface ExplicitChoice {
  /** Names the choice, such as `delay:FROM>TO:API:NTH` for the delay of one request. */
  readonly key: string
  /** What was chosen, such as the delay in microseconds. */
  readonly value: number
}

/**
 * Returns a plan in which the simulator replays these choices instead of generating them. If `latency` is `constant`,
 * network and fsync latencies are made constant too.
 */
export function withExplicitChoices(plan: Plan, fired: readonly ExplicitChoice[], latency: 'constant' | 'drawn'): Plan {
  return {
    ...plan,
    choices: { mode: 'explicit', fired: fired.map(({ key, value }) => ({ key, value })) },
    latency: latency === 'constant' ? { kind: 'constant', minUs: 600, maxUs: 600 } : plan.latency,
    fsync: latency === 'constant' ? { kind: 'constant', minUs: 500, maxUs: 500 } : plan.fsync,
  }
}
