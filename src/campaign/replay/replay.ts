/** The replay behind `trial replay`, `trial client TOKEN`, `trial corpus run` and `replayToken`. */
import type { CampaignOutput } from '../subjects/core/output.ts'
import type { ReplayTarget } from './find-target.ts'
import type { Replayed, ReplaySettings } from './replayed.ts'
import { simulate } from './simulate.ts'

/** @throws TrialError for a token or settings that cannot be used */
export async function replay(
  target: ReplayTarget,
  settings: ReplaySettings,
  output: CampaignOutput,
): Promise<Replayed> {
  settings.signal?.throwIfAborted()
  if (target.kind === 'plan') {
    target.reproduction.workload.setup?.allow(settings.switches)
    return simulate(target.reproduction, settings, output)
  }
  // The runtime for real processes takes a while to load.
  const { replayLibrary, replayService } = await import('./real-processes.ts')
  const start = target.kind === 'library' ? replayLibrary : replayService
  const switches = { ...settings.switches, ...(target.isolate && { isolate: true }) }
  return start(target.token, { ...settings, switches }, output)
}
