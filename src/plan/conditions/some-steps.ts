/** Helpers for the conditions that change some of the input records or requests, or that need an admin client. */
import { draw32 } from '../../base/random.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { brokersOf } from '../../config/cluster.ts'
import type { ConditionName, ServiceFacts } from '../../config/conditions.ts'
import { type InputOperation, isInputOperation, isSentInput, isSingleSend } from '../../config/input.ts'
import { type PlanOperation, SERVICE_OPERATOR_HOST } from '../../config/workload.ts'
import type { Plan } from '../plan.ts'
import { withChanged } from './added-records.ts'

const ONE_IN = 4
const MOST = 12
/** The delay of a late repeat, which lets other input arrive between the original and the repeat. */
const LATER_US = msToUs(2_000)

/**
 * Picks a quarter of the steps, rounded up and at most `MOST`. A step's rank depends only on the seed and its id, so
 * the ranking is stable when shrinking removes other steps.
 */
export function someOf<T extends PlanOperation>(steps: readonly T[], { rootKey }: Plan, purpose: string): readonly T[] {
  const rank = ({ id }: T): number => draw32(rootKey, purpose, id)
  return steps.toSorted((a, b) => rank(a) - rank(b)).slice(0, Math.min(MOST, Math.ceil(steps.length / ONE_IN)))
}

/** Half of the repeats follow at once, and the others later. */
export const repeated = (step: InputOperation): InputOperation => ({
  ...step,
  repeatsAfterUs: (step.id % 2) * LATER_US,
})

export function withRepeats(plan: Plan, mayRepeat: (step: InputOperation) => boolean): Plan {
  const steps = someOf(plan.operations.filter(isSentInput).filter(mayRepeat), plan, 'repeated')
  return withChanged(plan, steps.map(repeated))
}

export const endOfInput = ({ operations }: Plan): Micros =>
  operations.filter(isInputOperation).reduce((last, { at }) => Math.max(last, at), 0)

/** Moves steps to one time. One producer sends the single records, so they keep their order. */
export function together(steps: readonly InputOperation[], at: Micros): readonly InputOperation[] {
  const singles = steps.filter(isSingleSend)
  return steps.map(step => ({ ...step, at, ...(isSingleSend(step) && { client: singles[0]!.client }) }))
}

export function withOperator(plan: Plan): Plan {
  if (plan.clients.some(({ host }) => host === SERVICE_OPERATOR_HOST)) return plan
  const config = { bootstrapServers: brokersOf(plan.cluster).map(({ host }) => host), requestTimeoutMs: 5_000 }
  return { ...plan, clients: [...plan.clients, { host: SERVICE_OPERATOR_HOST, kind: 'admin', config }] }
}

export const whyNoFeeds = ({ feeds }: ServiceFacts): string | undefined =>
  feeds.length === 0 ? 'it has no feeds' : undefined

export const whyNoTransactions = (service: ServiceFacts): string | undefined =>
  service.lacksTransactions === true ? 'the settings of its `cluster` allow no transactions' : whyNoFeeds(service)

/** A service that only forwards records has no state to deduplicate with, so downstream consumers must do that. */
export const whyRepeatsPass = ({ onlyForwards, conditions }: ServiceFacts, name: ConditionName): string | undefined =>
  onlyForwards === true && !(name in conditions.bounds) ? 'it has no database, and only writes to topics' : undefined
