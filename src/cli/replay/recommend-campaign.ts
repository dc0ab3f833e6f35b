/** Recommends the whole campaign when a replay passes, because a change can spare one trial and leave the bug. */
import { damageIn } from '../../trial/users/damage-risks.ts'
import { isShipped } from '../../../workloads/index.ts'
import type { ReplayTarget } from '../../campaign/replay/find-target.ts'
import type { Replayed, ReplaySettings } from '../../campaign/replay/replayed.ts'
import type { Switches } from '../../config/switches.ts'
import { isPin } from '../../replay/replay-pin.ts'
import { configFlags } from '../../replay/reproduce-lines.ts'
import type { Reproduction } from '../../replay/reproduction.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { consentWords } from '../isolation-flags.ts'
import type { CliOutput } from '../output.ts'

const PROGRAMS = ['producer', 'consumer', 'outage', 'recovery'] as const

/** @param flags the switches as typed; those of the environment and the config file also apply to the campaign */
export function recommendCampaign(
  target: ReplayTarget,
  replayed: Replayed,
  { configFile, ownService, programs, fixes = [] }: ReplaySettings,
  flags: Switches,
  output: CliOutput,
): void {
  if (replayed.verdict !== 'valid' || replayed.failures.length > 0 || replayed.divergence !== undefined) return
  // The risk or the expected failure is still there, so nothing has been fixed.
  if (hasRisk(replayed) || replayed.result?.expected !== undefined) return
  if (target.kind === 'plan' && (fixes.length > 0 || !mayTestFix(target.reproduction, replayed))) return
  const isolate = target.kind === 'service' && (target.isolate === true || flags.isolate === true)
  const switches = [...(isolate ? ['--isolate'] : []), ...consentWords(flags)]
  const config = configFile === undefined ? [] : configFlags({ config: configFile })
  const ofPrograms = PROGRAMS.flatMap(name => (programs?.[name] === undefined ? [] : [`--${name}`, programs[name]]))
  const words =
    target.kind === 'library'
      ? ['client', ...ofPrograms, ...switches]
      : ownService === undefined
        ? ['run', replayed.workload, ...config, ...switches]
        : ['run', ...switches, ...ownService.words]
  output.note('One passing trial proves little: after a fix, run the whole campaign again.')
  output.note(`next: ${trialCommand(...words)}`)
}

/** A seed with its command does not say whether its trial once failed, so it counts too. */
function mayTestFix(reproduction: Reproduction, { likeness }: Replayed): boolean {
  if (reproduction.isGenerated === true) return !isShipped(reproduction.workload)
  const differs = likeness === 'other-code' || likeness === 'other-platform'
  return isPin(reproduction) && (reproduction.isReported !== undefined || differs)
}

export const hasRisk = ({ verdict, run }: Replayed): boolean =>
  verdict === 'valid' && run !== undefined && damageIn(run.result.results).length > 0
