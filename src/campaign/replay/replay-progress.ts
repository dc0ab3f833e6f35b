/** Shows that a long replay is still working, and tells its failure before the story is made. */
import type { Finding } from '../../../checkers/contract.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { isInspected } from '../../base/runtime/debugging.ts'
import { timeSpan } from '../../base/text/words.ts'
import { usToMs } from '../../base/time.ts'
import type { Plan } from '../../plan/plan.ts'
import { shortTitle } from '../../replay/early-line.ts'
import { startHeartbeat } from '../subjects/core/heartbeat.ts'
import type { CampaignOutput } from '../subjects/core/output.ts'

/** A shorter replay prints only its result. */
const QUIET_MS = 3_000

/** The plan of a service's seed needs the baseline. @returns a function that ends the progress */
export function showBaseline(output: CampaignOutput): () => void {
  const began = performance.now()
  return startHeartbeat(virtualUs => {
    if (virtualUs !== undefined && performance.now() - began >= QUIET_MS)
      output.progress(`replaying seed: its baseline is at ${timeSpan(usToMs(virtualUs))} of virtual time`)
  })
}

export class ReplayProgress {
  readonly end: () => void
  private readonly began = performance.now()
  private readonly workload: Workload
  private readonly output: CampaignOutput
  private phase = ''
  private untold: string | undefined

  constructor(workload: Workload, output: CampaignOutput) {
    this.workload = workload
    this.output = output
    this.end = startHeartbeat(virtualUs => {
      if (this.isQuiet || virtualUs === undefined) return
      this.tell()
      output.progress(`replaying ${workload.name}: ${this.phase}at ${timeSpan(usToMs(virtualUs))} of virtual time`)
    })
  }

  found(finding: Finding, plan: Plan): void {
    this.phase = `a further run for the report of ${finding.anomaly} is `
    this.untold = `found ${finding.anomaly}: ${shortTitle(finding, plan, this.workload)}`
    if (!this.isQuiet) this.tell()
  }

  private get isQuiet(): boolean {
    return performance.now() - this.began < QUIET_MS || isInspected()
  }

  private tell(): void {
    if (this.untold !== undefined) this.output.warn(`replaying ${this.workload.name}: ${this.untold}`)
    this.untold = undefined
  }
}
