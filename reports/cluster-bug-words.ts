/** What every report says about a cluster bug: a finding about the simulated servers in a trial of a user's code. */
import type { Finding } from '../checkers/contract.ts'
import type { Plan } from '../src/plan/plan.ts'

/** Reports print this instead of `FAIL`. */
export const NOT_YOUR_CODE = 'NOT YOUR CODE'

/** Returns a note for the report if this finding, or another one in the same run, is a cluster bug. */
export function clusterNoteOf(finding: Finding, findings: readonly Finding[], plan: Plan): string | undefined {
  if (finding.status !== 'bad') return undefined
  if (finding.isClusterBug === true) return `The simulated cluster broke a rule. ${adviceFor(plan)}`
  const bug = findings.find(({ status, isClusterBug }) => status === 'bad' && isClusterBug === true)
  return (
    bug && `The simulated cluster also broke a rule in this run, which may be the cause: ${bug.anomaly}: ${bug.title}`
  )
}

function adviceFor({ defects, served }: Plan): string {
  if (defects.length > 0) return `That is expected with the defect ${defects.join(', ')}, which this run switches on.`
  const what = served === undefined ? 'the token or file of the command, and your workload' : 'the run folder'
  return `Please report this to Kafka Trial, with ${what}.`
}
