/** The replay behind `trial replay`, `trial client TOKEN`, `trial corpus run` and `replayToken`. */
import { isShipped } from '../../../workloads/index.ts'
import { guardThread } from '../subjects/core/loop-guard.ts'
import type { CampaignOutput } from '../subjects/core/output.ts'
import type { ReplayTarget } from './find-target.ts'
import type { Replayed, ReplaySettings } from './replayed.ts'
import { simulate } from './simulate.ts'
import { asService } from '../../../workloads/kinds.ts'

/** @throws TrialError for a token or settings that cannot be used */
export async function replay(
  target: ReplayTarget,
  settings: ReplaySettings,
  output: CampaignOutput,
): Promise<Replayed> {
  settings.signal?.throwIfAborted()
  if (target.kind === 'plan') {
    const { workload } = target.reproduction
    asService(workload)?.setup?.allow(settings.switches)
    const guard = isShipped(workload) ? undefined : guardThread()
    guard?.begins(`the replay of ${workload.name}`)
    const onFound = (anomaly: string) => guard?.begins(`the replay of ${workload.name}, which has found ${anomaly}`)
    return simulate(target.reproduction, { ...settings, onFound }, output).finally(guard?.end)
  }
  // The runtime for real processes takes a while to load.
  const { replayLibrary, replayService } = await import('./real-processes.ts')
  const start = target.kind === 'library' ? replayLibrary : replayService
  const switches = { ...settings.switches, ...(target.isolate && { isolate: true }) }
  return start(target.token, { ...settings, switches }, output)
}
