/** Flags that control how plans are generated. Each invalid value gives one sentence with a suggestion. */
import type { Command } from 'commander'
import { DEFECTS, type DefectId } from '../config/defects.ts'
import { KNOWN_ISSUES, type KnownIssueId } from '../config/known-issues/known-issues.ts'
import { MAX_BROKERS } from '../config/given-settings.ts'
import { ROUND_FAULTS } from '../service/injection/round.ts'
import { CLUSTER_FAMILIES, FAULT_FAMILIES, type FaultFamily } from '../nemesis/fault.ts'
import {
  ALL_FAMILIES,
  DEFAULT_GENERATE_OPTIONS,
  FAULT_RATES,
  type FaultRate,
  type GenerateOptions,
  hasClusterFamilies,
  PROFILE_NAMES,
} from '../plan/generate-options.ts'
import { TrialError } from '../base/trial-error.ts'
import { metadataMode, metadataOption } from './metadata-option.ts'
import { amongNames, ValueOption } from './value-option.ts'
import { duration, oneOf, wholeNumber } from './suggest.ts'

export interface GenerateFlags {
  readonly metadata?: string
  readonly nodes?: string
  readonly faults?: string
  readonly faultRate?: string
  readonly simTime?: string
  readonly ops?: string
  readonly configuration?: string
  readonly defect?: string[]
  readonly mend?: string[]
  readonly wire?: string
  readonly beyondBudget?: boolean
  readonly exotic?: boolean
}

export function withGenerateFlags(command: Command): Command {
  return command
    .addOption(metadataOption())
    .option('--nodes <N>', 'number of brokers; default: random, 3 to 5, and 3 for a service')
    .option(
      '--faults <LIST>',
      `families of faults: ${Object.keys(FAULT_FAMILIES).join(', ')}; all or none. A service with a command ` +
        `takes ${ROUND_FAULTS.join(', ')} instead, where crash hits a broker and kill the service; ` +
        'default: all, and the typical ones for a service with an entry',
    )
    .option('--fault-rate <RATE>', FAULT_RATES.join(', '), 'normal')
    .option('--sim-time <TIME>', 'length of the fault phase in virtual time, such as 10s; default: random, 3 to 9 s')
    .option('--ops <N>', 'client operations of each trial; default: random')
    .option(
      '--configuration <NAME>',
      `configuration that is fixed instead of random: ${PROFILE_NAMES.join(', ')}; default: any, and safe for ` +
        `a service`,
    )
    .addOption(
      new ValueOption(
        '--defect <ID...>',
        `enable historical defects of Kafka (see \`trial list defects\`)`,
        amongNames(DEFECTS.map(({ id }) => id)),
      ),
    )
    .addOption(fixOption(`correct known issues of Kafka (see \`trial list fixes\`)`))
    .option('--wire <FORM>', 'objects or bytes: bytes encodes and decodes every message', 'objects')
    .option('--beyond-budget', 'let faults exceed what the configuration survives')
    .option('--exotic', 'give services the random clusters, configurations and faults that test Kafka itself')
}

/** The flags hold the value as `mend`, its released name, under which campaign files store it. */
export const fixOption = (description: string): ValueOption =>
  new ValueOption('--fix, --mend <ID...>', description, amongNames(KNOWN_ISSUES.map(({ id }) => id)))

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

function families(text: string, hasServices: boolean): readonly FaultFamily[] {
  if (text === 'all') return hasServices ? ALL_FAMILIES : CLUSTER_FAMILIES
  if (text === 'none') return []
  const names = listed([text])
  if (names.length === 0)
    throw new TrialError(
      'usage',
      '--faults takes a list of families, all or none',
      `families: ${ALL_FAMILIES.join(', ')}`,
    )
  const chosen = new Set(names.map(name => oneOf('family of faults', name, ALL_FAMILIES)))
  return ALL_FAMILIES.filter(family => chosen.has(family))
}

/** @throws TrialError('usage') */
export function generateOptionsOf(flags: GenerateFlags, workload: string, hasServices = false): GenerateOptions {
  const chosen = families(flags.faults ?? 'all', hasServices)
  // Whoever asks for all faults, or for any configuration, gets more than a typical cluster has.
  const asksForAll = (flags.faults !== undefined && hasClusterFamilies(chosen)) || flags.configuration === 'any'
  return {
    ...DEFAULT_GENERATE_OPTIONS,
    workload,
    profile: oneOf('configuration', flags.configuration ?? 'any', PROFILE_NAMES),
    operations: flags.ops === undefined ? 0 : wholeNumber('--ops', flags.ops, 1, 60_000),
    chaosMs:
      flags.simTime === undefined ? 0 : within('--sim-time', duration('--sim-time', flags.simTime), 100, 3_600_000),
    families: chosen,
    faultRate: oneOf<FaultRate>('fault rate', flags.faultRate ?? 'normal', FAULT_RATES),
    defects: defectIds(flags.defect ?? []),
    mends: knownIssueIds(flags.mend ?? []),
    wire: oneOf('wire form', flags.wire ?? 'objects', ['objects', 'bytes'] as const),
    beyondBudget: flags.beyondBudget === true,
    brokers: flags.nodes === undefined ? 0 : wholeNumber('--nodes', flags.nodes, 1, MAX_BROKERS),
    ...(hasServices && (flags.exotic === true || asksForAll) ? { exotic: true } : {}),
    ...(flags.metadata === undefined ? {} : { metadata: metadataMode(String(flags.metadata)) }),
  }
}

function within(what: string, ms: number, min: number, max: number): number {
  if (ms < min || ms > max)
    throw new TrialError('usage', `${what} lies between ${min / 1000} s and ${max / 1000} s`, `for example ${what} 10s`)
  return ms
}
