/** `--fail-on-cluster-bug`, as `run`, `replay`, `merge` and `serve` have it. */
import { Option } from 'commander'
import type { TrialResult } from '../trial/trial-result.ts'
import { besideClusterBugs } from '../trial/attribution/cluster-bugs.ts'
import type { Verdict } from '../../checkers/contract.ts'
import { NOT_FAILING } from '../campaign/campaign-outcome.ts'
import type { CliOutput } from './output.ts'
import type { Switches } from '../config/switches.ts'
import { reasonLine } from '../../checkers/verdict.ts'

export const clusterBugOption = (): Option =>
  new Option('--fail-on-cluster-bug', 'fail when the simulated servers break a rule beside your own code, too')

/** The verdict that decides the exit code of a single run. Says so if that is not the verdict of the run. */
export function decidingVerdict(result: TrialResult, switches: Switches, output: CliOutput): Verdict {
  const beside = switches.failOnClusterBug ? undefined : besideClusterBugs(result)
  if (beside === undefined) return result.verdict
  output.line(`${beside.verdict}: ${reasonLine(beside) ?? 'nothing else was found'}; ${NOT_FAILING}`)
  return beside.verdict
}
