/**
 * Chooses the workloads of a campaign: those that are named, or else those of the config file, or else those that ship.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { OPTIONAL_WORKLOADS } from '../../../workloads/index.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { TrialError } from '../../base/trial-error.ts'
import { DEFECTS } from '../../catalogue/defects.ts'
import { KNOWN_ISSUES } from '../../catalogue/known-issues/known-issues.ts'
import type { LoadedConfig } from '../load-workloads.ts'
import { closest, oneOf } from '../suggest.ts'

/** Selects the config file's workloads, and all built-in workloads that are not optional. */
const ALL = 'all'

export interface ChosenWorkloads {
  readonly workloads: readonly Workload[]
  /** True if only the workloads of the config file run, because no workload was named. */
  readonly isOwn: boolean
  /** True if each was asked for by its name. */
  readonly areNamed?: true
}

/**
 * @param names arguments of the command
 * @param setting names with commas between them, of the environment or the config file
 * @throws TrialError('usage') for a name that no workload has
 */
export function chooseWorkloads(
  names: readonly string[],
  setting: string | undefined,
  { config, workloads: available }: LoadedConfig,
): ChosenWorkloads {
  const named = namesOf(names, setting)
  const all = available.filter(workload => workload.kind !== 'built-in' || !OPTIONAL_WORKLOADS.includes(workload))
  if (named.length === 0) {
    const own = config.workloads ?? []
    return { workloads: own.length > 0 ? own : all, isOwn: own.length > 0 }
  }
  const known = available.map(({ name }) => name)
  if (named.includes(ALL) && !known.includes(ALL)) return { workloads: all, isOwn: false }
  return {
    workloads: named.map(name => available[known.indexOf(nameAmong(known, name))]!),
    isOwn: false,
    areNamed: true,
  }
}

const namesOf = (names: readonly string[], setting = ''): readonly string[] =>
  names.length > 0 ? names : setting.split(/[\s,]+/).filter(name => name !== '')

/**
 * The built-in workloads run none of the user's code, so their pass must not be taken for that of a service.
 * @throws TrialError('usage') if they would run unasked in a project that has a Kafka client
 */
export async function refuseUntestedProject(
  names: readonly string[],
  setting: string | undefined,
  { file }: LoadedConfig,
): Promise<void> {
  if (file !== undefined || namesOf(names, setting).length > 0) return
  const { declaredClient } = await import('../../init/project/declared-client.ts')
  const manifest = declaredClient(process.cwd())
  if (manifest === undefined) return
  throw new TrialError(
    'usage',
    `${manifest} has a Kafka client, but this folder has no trial.config.ts, so none of your code would be tested`,
    `\`${trialCommand('init')}\` writes one. \`${trialCommand('run', ALL)}\` runs the built-in workloads, which test ` +
      'Kafka itself',
  )
}

function nameAmong(known: readonly string[], name: string): string {
  // In `--defect KIP-101 KAFKA-712` the second word is parsed as a workload, but meant as a defect.
  const ids = [...DEFECTS, ...KNOWN_ISSUES].map(({ id }) => id)
  const near = known.includes(name) || closest(name, known) !== undefined ? undefined : closest(name, ids)
  if (near === undefined) return oneOf('workload', name, known)
  throw new TrialError('usage', `there is no workload, defect or fix called '${name}'`, `did you mean '${near}'?`)
}
