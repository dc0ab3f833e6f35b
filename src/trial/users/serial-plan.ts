/** The plan of a service's reference run. The sender's script decides which steps it sends, and when. */
import type { SerialRunOptions } from '../../../workloads/contract.ts'
import { groupBy } from '../../base/group-by.ts'
import { msToUs } from '../../base/time.ts'
import { isSentInput } from '../../config/input.ts'
import type { Plan } from '../../plan/plan.ts'
import { withMovedInput } from '../../plan/service/moved-input.ts'

/** The longest time that the sender waits for the service to start, and for one step. */
const START_US = msToUs(40_000)
const STEP_US = msToUs(9_000)

/** All steps stay in the plan, also the ones that are not sent, because each may have seeded rows. */
export const serialSteps = ({ operations }: Plan, sender: string) =>
  operations.filter(isSentInput).map(step => ({ ...step, client: sender, at: 0 }))

export function serialPlan(baseline: Plan, trial: Plan, options: SerialRunOptions): Plan {
  const { input, sender, variant, lastsUs, addedSteps = [] } = options
  const source = input === 'trial' ? { ...trial, operations: [...trial.operations, ...addedSteps] } : baseline
  const steps = serialSteps(source, sender)
  const nextId = steps.reduce((last, { id }) => Math.max(last, id), 0) + 1
  const programs = groupBy(
    baseline.operations.filter(operation => operation.f === 'run'),
    ({ script }) => script,
  )
  const starts = [...programs.values()].map((all, at) => ({ ...all[variant % all.length]!, id: nextId + at }))
  const model = baseline.clients.find(({ kind }) => kind === 'producer') ?? baseline.clients[0]!
  const running = baseline.clients.filter(({ host }) => starts.some(({ client }) => client === host))
  const plan: Plan = {
    ...baseline,
    redraw: variant,
    topics: baseline.topics.map(topic => {
      const { partitions } = source.topics.find(({ name }) => name === topic.name) ?? topic
      return { ...topic, partitions }
    }),
    clients: [...running, { ...model, host: sender }],
    operations: [...starts, ...steps],
    timing: { ...baseline.timing, chaosUs: START_US + lastsUs + steps.length * STEP_US },
  }
  return withMovedInput(plan, options.move)
}
