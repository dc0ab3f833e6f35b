/** Makes the token and the report of each cell that loses records or stops writes. */
import type { Finding } from '../../../checkers/contract.ts'
import { topicOfProbe } from '../../../checkers/probe/partition-answers.ts'
import type { CellEvidence, TopicAnswer } from '../../../reports/cluster/cluster-report.ts'
import { probe } from '../../../workloads/probe/probe.ts'
import { describeRun } from '../../replay/failure-report.ts'
import { prepareReport } from '../../replay/run-store/write-artifacts.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import { type FailurePlan, onlyTopic } from '../../campaign/subjects/cluster-config/failure-plan.ts'
import { findingOfHarm } from '../../campaign/subjects/cluster-config/topic-answers.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import { runAttributed } from '../../trial/attribution/attribute-findings.ts'
import { tokenOf } from '../../trial/input/resolve-token.ts'
import type { Digests } from '../../plan/digests.ts'
import type { CliOutput } from '../output.ts'

/** The plan of a probe has neither a recording nor input of the user, so it always has a token. */
export const wholeToken = (plan: Plan, digests: Digests, finding?: Finding): string => tokenOf(plan, digests, finding)!

export class CellReports {
  /** Undefined: nothing is written. */
  private readonly out: string | undefined
  private readonly output: CliOutput

  constructor(out: string | undefined, output: CliOutput) {
    this.out = out
    this.output = output
  }

  async of(
    { plan: whole, partitions }: FailurePlan,
    topic: string,
    answer: TopicAnswer,
  ): Promise<CellEvidence | undefined> {
    const harm = [answer.records, answer.writes].find(one => 'partition' in one)
    if (harm === undefined || !('partition' in harm)) return undefined
    const example = partitions.get(topic)![harm.partition]!.name ?? null
    // Without the other topics the timing differs a little. If the harm then does not show, the whole plan is reported.
    for (const plan of [onlyTopic(whole, topic), whole]) {
      const trace = new ColumnarTrace()
      const result = await runAttributed(plan, probe, { trace, checkers: ['black-box'] })
      const own = result.findings.filter(({ key }) => key !== undefined && topicOfProbe(key) === topic)
      const ofPartition = own.filter(({ key }) => key === partitionName(topic, harm.partition))
      const finding = findingOfHarm(ofPartition, harm.outcome) ?? findingOfHarm(own, harm.outcome)
      if (finding === undefined && plan !== whole) continue
      const token = wholeToken(plan, result.digests, finding)
      if (this.out === undefined) return { token, report: null, example }
      const run = describeRun({ plan, token, finding, checkers: ['black-box'] }, probe, result, trace)
      const { report, write } = prepareReport(run, this.out, { trace: false })
      return { token, report: this.output.attempt(write) ? report : null, example }
    }
    return undefined
  }
}
