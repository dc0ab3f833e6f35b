/**
 * Decides whether the services of a plan have run before. Most have: their groups have committed offsets. A first
 * deployment loses records in ways that a service in operation cannot, so only a few plans with faults are one.
 */
import fc from 'fast-check'
import type { Plan } from '../plan.ts'
import type { PlanBasis } from '../plan-basis.ts'
import { drawOne, rootOf } from '../seed-random.ts'

/** Percentage of the plans with faults. */
const FIRST_DEPLOYMENTS = 15

export const isFirstDeployment = (seed: string): boolean =>
  drawOne(fc.integer({ min: 0, max: 99 }), rootOf(`${seed}/deployment`).random) < FIRST_DEPLOYMENTS

export function withDeployment(plan: Plan, { seed, draft: { services = [] } }: PlanBasis): Plan {
  const isCalm = plan.faults.length === 0
  const deployment = !isCalm && isFirstDeployment(seed) ? 'first' : 'running'
  return {
    ...plan,
    operations: plan.operations.map(operation =>
      operation.f === 'run' && services.includes(operation.client)
        ? { ...operation, deployment, ...(isCalm ? { waitsLong: true } : {}) }
        : operation,
    ),
    timing: { ...plan.timing, warmsUp: true },
    swarm: [...plan.swarm, ...(deployment === 'first' ? ['first deployment'] : [])],
  }
}
