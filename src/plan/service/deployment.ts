/**
 * Decides whether the services of a plan have run before, so that their groups already have committed offsets. A first
 * deployment can lose records in ways that an established service cannot, so only a few plans test one. This file also
 * adds the machines on which scale-up faults start more instances.
 */
import fc from 'fast-check'
import type { ProgramDraft } from '../../config/workload.ts'
import type { Plan } from '../plan.ts'
import type { PlanBasis } from '../plan-basis.ts'
import { drawOne, rootOf } from '../seed-random.ts'
import { sparesOf } from './deploy-chains.ts'

/** The percentage of the plans with faults that test a first deployment. */
const FIRST_DEPLOYMENTS = 15

export const isFirstDeployment = (seed: string): boolean =>
  drawOne(fc.integer({ min: 0, max: 99 }), rootOf(`${seed}/deployment`).random) < FIRST_DEPLOYMENTS

export function withDeployment(plan: Plan, { seed, draft: { services = [], programs = [] } }: PlanBasis): Plan {
  const isCalm = plan.faults.length === 0
  const deployment = !isCalm && isFirstDeployment(seed) ? 'first' : 'running'
  const deployed: Plan = {
    ...plan,
    operations: plan.operations.map(operation =>
      operation.f === 'run' && services.includes(operation.client)
        ? { ...operation, deployment, ...(isCalm ? { waitsLong: true } : {}) }
        : operation,
    ),
    checksRecovery: true,
    timing: { ...plan.timing, warmsUp: true },
    swarm: [...plan.swarm, ...(deployment === 'first' ? ['first deployment'] : [])],
  }
  return [...new Set(sparesOf(plan.faults))].reduce((all, spare) => withSpare(all, spare, programs), deployed)
}

/** A spare machine runs what the first machine of its program runs. */
function withSpare(plan: Plan, host: string, programs: readonly ProgramDraft[]): Plan {
  const [model] = programs.find(({ spares }) => spares.includes(host))!.hosts
  const id = plan.operations.reduce((last, operation) => Math.max(last, operation.id), 0) + 1
  return {
    ...plan,
    clients: [...plan.clients, { ...plan.clients.find(client => client.host === model)!, host }],
    operations: plan.operations.flatMap(operation =>
      operation.f === 'run' && operation.client === model
        ? [operation, { ...operation, id, client: host, isSpare: true }]
        : [operation],
    ),
  }
}
