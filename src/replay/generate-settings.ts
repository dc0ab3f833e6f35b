/** Reads the settings that control how plans are generated. An invalid value gives one sentence with a suggestion. */
import type { Workload } from '../../workloads/contract.ts'
import { MAX_OPERATIONS } from '../config/workload.ts'
import { conditionsOf } from '../plan/conditions/named-conditions.ts'
import { DEFECTS, type DefectId } from '../catalogue/defects.ts'
import { KNOWN_ISSUES, type KnownIssueId } from '../catalogue/known-issues/known-issues.ts'
import { MAX_BROKERS } from '../config/given-settings.ts'
import { CLUSTER_FAMILIES } from '../nemesis/fault.ts'
import {
  ALL_FAMILIES,
  CONFIGURATIONS,
  DEFAULT_GENERATE_OPTIONS,
  FAULT_RATES,
  type FaultRate,
  type GenerateOptions,
  hasClusterFamilies,
} from '../plan/generate-options.ts'
import { SIMULATED_FAULT_NAMES, faultNamed } from '../plan/sweep/fault-catalogue.ts'
import { scenarioOf, type ScenarioStep } from '../plan/sweep/scenario.ts'
import { TrialError } from '../base/trial-error.ts'
import { duration, oneOf, wholeNumber } from '../base/setting-values.ts'
import { METADATA_MODES } from '../config/cluster.ts'

export interface GenerateFlags {
  readonly metadata?: string
  readonly brokers?: string
  readonly faults?: string
  readonly scenario?: string | readonly ScenarioStep[]
  readonly conditions?: string
  readonly variant?: string
  readonly faultRate?: string
  readonly simTime?: string
  readonly ops?: string
  readonly configuration?: string
  readonly defect?: string[]
  readonly fix?: string[]
  readonly wire?: string
  readonly beyondBudget?: boolean
  readonly exotic?: boolean
}

const listed = (values: readonly string[]): string[] =>
  values
    .flatMap(value => value.split(','))
    .map(value => value.trim())
    .filter(value => value !== '')

export function defectIds(values: readonly string[]): DefectId[] {
  return listed(values).map(value =>
    oneOf(
      'defect',
      value,
      DEFECTS.map(({ id }) => id as DefectId),
    ),
  )
}

export function knownIssueIds(values: readonly string[]): KnownIssueId[] {
  return listed(values).map(value =>
    oneOf(
      'fix',
      value,
      KNOWN_ISSUES.map(({ id }) => id as KnownIssueId),
    ),
  )
}

/** A name that is both a family and a fault of the sweep means the family. */
function faultsOf(text: string, hasServices: boolean): Pick<GenerateOptions, 'families' | 'experiments'> {
  if (text === 'all') return { families: hasServices ? ALL_FAMILIES : CLUSTER_FAMILIES }
  if (text === 'none') return { families: [] }
  const names = listed([text])
  if (names.length === 0)
    throw new TrialError(
      'usage',
      '--faults takes a list of families, all or none',
      `families: ${ALL_FAMILIES.join(', ')}`,
    )
  const known = [...new Set<string>([...ALL_FAMILIES, ...SIMULATED_FAULT_NAMES])]
  const chosen = new Set(names.map(name => oneOf('family of faults', name, known)))
  const families = ALL_FAMILIES.filter(family => chosen.delete(family))
  const experiments = SIMULATED_FAULT_NAMES.filter(name => chosen.has(name)).map(faultNamed)
  return { families, ...(experiments.length > 0 && { experiments }) }
}

/** A user's workload gets only the settings of Kafka that give its `requires`, unless the user names others. */
export const withDefaultConfiguration = (flags: GenerateFlags, workloads: readonly Workload[]): GenerateFlags =>
  flags.configuration === undefined && workloads.some(one => one.kind === 'script' && one.needsCleanElections)
    ? { ...flags, configuration: 'required' }
    : flags

/** @throws TrialError('usage') */
export function generateOptionsOf(flags: GenerateFlags, workload: string, hasServices = false): GenerateOptions {
  const chosen = faultsOf(flags.faults ?? 'all', hasServices)
  // Whoever asks for all faults, or for any configuration, gets more than a typical cluster has.
  const asksForAll =
    (flags.faults !== undefined && hasClusterFamilies(chosen.families)) || flags.configuration === 'any'
  const configuration = oneOf('configuration', flags.configuration ?? 'any', CONFIGURATIONS)
  return {
    ...DEFAULT_GENERATE_OPTIONS,
    workload,
    ...(configuration === 'required' ? { givesRequired: true } : { profile: configuration }),
    operations: flags.ops === undefined ? 0 : wholeNumber('--ops', flags.ops, 1, MAX_OPERATIONS),
    chaosMs:
      flags.simTime === undefined ? 0 : within('--sim-time', duration('--sim-time', flags.simTime), 100, 3_600_000),
    ...chosen,
    ...(flags.scenario !== undefined && { scenario: scenarioOf(flags.scenario) }),
    ...(flags.conditions !== undefined && { conditions: conditionsOf(flags.conditions) }),
    ...(flags.variant !== undefined && { variant: flags.variant }),
    faultRate: oneOf<FaultRate>('fault rate', flags.faultRate ?? 'normal', FAULT_RATES),
    defects: defectIds(flags.defect ?? []),
    fixes: knownIssueIds(flags.fix ?? []),
    wire: oneOf('wire form', flags.wire ?? 'objects', ['objects', 'bytes'] as const),
    beyondBudget: flags.beyondBudget === true,
    brokers: flags.brokers === undefined ? 0 : wholeNumber('--brokers', flags.brokers, 1, MAX_BROKERS),
    ...(hasServices && (flags.exotic === true || asksForAll) ? { exotic: true } : {}),
    ...(flags.metadata === undefined
      ? {}
      : { metadata: oneOf('metadata mode', String(flags.metadata), METADATA_MODES) }),
  }
}

function within(what: string, ms: number, min: number, max: number): number {
  if (ms < min || ms > max)
    throw new TrialError('usage', `${what} lies between ${min / 1000} s and ${max / 1000} s`, `for example ${what} 10s`)
  return ms
}
