/** The token of a failure of real processes. It holds the experiments to run again, and no command, path or secret. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { TrialError } from '../../base/trial-error.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import { BASIC_FAULTS, EXPERIMENT_FAULTS } from '../../plan/sweep/fault-catalogue.ts'
import { METADATA_MODES, type MetadataMode } from '../../config/cluster.ts'
import type { Batch } from './batches.ts'
import { findWrongValue, isCount, isListOf, isOneOf, isOptional, isShaped } from '../../base/value-checks.ts'
import { isOperation } from '../../trial/input/plan-shape.ts'

export interface PinnedFailure {
  readonly workload: string
  readonly anomaly: string
  /** Of each program, at most. */
  readonly instances: number
  readonly experiments: readonly Experiment[]
  /** The generated records of the baseline and of these experiments. */
  readonly input?: readonly Batch[] | undefined
  /** Absent: KRaft. */
  readonly metadata?: MetadataMode | undefined
}

type TokenFields = [workload: string, anomaly: string, instances: number, experiments: string[][][], ...FieldsOfFormat2]
type FieldsOfFormat2 = [input?: Batch[] | null, metadata?: MetadataMode]

const PREFIX = 'r1-'
/** Format 2 adds generated input, further faults, and ZooKeeper mode. */
const PREFIX_2 = 'r2-'
const MAX_BYTES = 20_000_000

const isSends = isListOf(isOperation)
const isBatch = isShaped({
  records: isSends,
  targets: isListOf(isCount),
  trailers: isSends,
  probes: isOptional(isSends),
  arrival: isOneOf(undefined, 'backlog', 'late-topics'),
})
const isInput = isOptional(isListOf(isBatch))

export function experimentToken({ workload, anomaly, instances, experiments, input, metadata }: PinnedFailure): string {
  const content = [
    workload,
    anomaly,
    instances,
    experiments.map(experiment => experiment.map(({ fault, point }) => [fault, point])),
  ]
  const isBasic = experiments.flat().every(({ fault }) => BASIC_FAULTS.some(basic => basic === fault))
  const more = metadata === 'zookeeper' ? [input ?? null, metadata] : input === undefined ? [] : [input]
  const prefix = more.length === 0 && isBasic ? PREFIX : PREFIX_2
  return prefix + deflateRawSync(JSON.stringify([...content, ...more])).toString('base64url')
}

/** @throws TrialError('token') */
export function readExperimentToken(token: string): PinnedFailure {
  try {
    const bytes = inflateRawSync(Buffer.from(token.slice(PREFIX.length), 'base64url'), { maxOutputLength: MAX_BYTES })
    const [workload, anomaly, instances, all, input, metadata] = JSON.parse(bytes.toString()) as TokenFields
    const experiments = all.map(experiment =>
      experiment.map(([name, point]) => ({ fault: EXPERIMENT_FAULTS.find(one => one === name)!, point: point! })),
    )
    const texts = [workload, anomaly, ...experiments.flat().flatMap(({ fault, point }) => [fault, point])]
    if (
      texts.every(text => typeof text === 'string') &&
      Number.isInteger(instances) &&
      instances > 0 &&
      findWrongValue(input ?? undefined, isInput) === undefined &&
      isOneOf(undefined, ...METADATA_MODES)(metadata)
    )
      return { workload, anomaly, instances, experiments, ...(input && { input }), ...(metadata && { metadata }) }
  } catch {
    // The error below says all that a user can act on.
  }
  throw new TrialError('token', 'this token of an experiment is damaged or cut off', 'copy it again, as one word')
}
