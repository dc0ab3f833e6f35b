/** The standard trial in both metadata modes. Each pair runs back to back, so that both meet the same machine. */
import { produceConsume } from '../workloads/produce-consume.ts'
import type { Plan } from '../src/plan/plan.ts'
import { runPlan } from '../src/trial/run-plan.ts'
import { STANDARD, standardTrial, withZooKeeper } from './standard-trial.ts'

class Totals {
  processorSeconds = 0
  events = 0
  readonly verdicts = new Set<string>()

  add(runs: readonly ReturnType<typeof timed>[]): void {
    this.processorSeconds += Math.min(...runs.map(({ seconds }) => seconds))
    this.events += runs[0]!.result.digests.eventCount
    this.verdicts.add(runs[0]!.result.verdict)
  }

  toJSON(): object {
    const { processorSeconds, events, verdicts } = this
    return { processorSeconds: Number(processorSeconds.toFixed(2)), events, verdict: [...verdicts].join(', ') }
  }
}

function timed(plan: Plan) {
  const from = process.cpuUsage()
  const result = runPlan(plan, produceConsume)
  return { result, seconds: process.cpuUsage(from).user / 1e6 }
}

/** The fastest of `rounds` runs of each plan counts. `speed`: that of ZooKeeper mode, relative to KRaft. */
export function benchZooKeeper(schedules: number, rounds: number): object {
  const [kraft, zookeeper] = [new Totals(), new Totals()]
  const plans = Array.from({ length: schedules }, (_, firstMinute) => standardTrial({ ...STANDARD, firstMinute }))
  const pairOf = (plan: Plan) => [timed(plan), timed(withZooKeeper(plan))] as const
  // Until the code of both modes is compiled.
  plans.slice(0, 4).forEach(pairOf)
  for (const plan of plans) {
    const pairs = Array.from({ length: rounds }, () => pairOf(plan))
    kraft.add(pairs.map(([first]) => first))
    zookeeper.add(pairs.map(([, second]) => second))
  }
  return { speed: Number((kraft.processorSeconds / zookeeper.processorSeconds).toFixed(2)), kraft, zookeeper }
}
