/**
 * Encodes and decodes the replay token for a failure of real processes. The token holds the experiments to run again,
 * and contains no command, path or secret. It is a prefix that names the format, followed by a compressed JSON array.
 * Earlier formats have fewer of its fields.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { TrialError } from '../../../base/trial-error.ts'
import { EXPERIMENT_FAULTS } from '../../../plan/sweep/fault-catalogue.ts'
import { METADATA_MODES, type MetadataMode } from '../../../config/cluster.ts'
import type { Batch } from './input-batches.ts'
import { findWrongValue, isCount, isListOf, isOneOf, isOptional, isShaped } from '../../../base/value-checks.ts'
import { isOperation } from '../../../trial/input/plan-shape.ts'
import { isConditions } from '../../../plan/conditions/named-conditions.ts'
import type { Candidate } from './shrink-candidates.ts'
import { type Conditions, hasConditions } from '../../../config/conditions.ts'
import { type InjectedResponse, isInjectedResponse } from '../../../base/failure-response.ts'
import type { AimedFault } from '../../../plan/sweep/experiment.ts'

/** The content of a token. */
export interface PinnedFailure extends Candidate {
  readonly workload: string
  readonly anomaly: string
}

/** In format 2, a backlog is a batch of its own. */
type StoredBatch = Batch | (Omit<Batch, 'arrival'> & { readonly arrival: 'backlog' })
type StoredFault = [fault: string, point: string, sample?: string, response?: InjectedResponse]
type TokenFields = [workload: string, anomaly: string, instances: number, experiments: StoredFault[][], ...LaterFields]
type LaterFields = [input?: StoredBatch[] | null, metadata?: MetadataMode, conditions?: Conditions, variant?: string]

const PREFIX = 'r5-'
/** The limit for the decompressed content, since a damaged token could expand to any size. */
const MAX_BYTES = 20_000_000

const isOperations = isListOf(isOperation)
const isBatch = isShaped({
  records: isOperations,
  targets: isListOf(isCount),
  trailers: isOperations,
  probes: isOptional(isOperations),
  backlog: isOptional(isOperations),
  arrival: isOneOf(undefined, 'backlog', 'late-topics'),
})
const isInput = isOptional(isListOf(isBatch))

const readBatch = (stored: StoredBatch): Batch =>
  stored.arrival === 'backlog'
    ? { records: [], targets: [], trailers: stored.trailers, backlog: stored.records }
    : stored

function readFault([name, point, sample, response]: StoredFault): AimedFault {
  let fault: AimedFault = { fault: EXPERIMENT_FAULTS.find(one => one === name)!, point }
  if (sample) fault = { ...fault, sample: Number(sample) }
  if (response !== undefined) fault = { ...fault, response }
  return fault
}

export function experimentToken(pinned: PinnedFailure): string {
  const { workload, anomaly, instances, experiments, input, metadata, conditions = {}, variant } = pinned
  const stored = experiments.map(experiment =>
    experiment.map(({ fault, point, sample, response }) =>
      response ? [fault, point, String(sample ?? ''), response] : [fault, point, ...(sample ? [String(sample)] : [])],
    ),
  )
  const fields: unknown[] = [workload, anomaly, instances, stored, input ?? null, metadata ?? 'kraft', conditions]
  if (variant !== undefined) fields.push(variant)
  return PREFIX + deflateRawSync(JSON.stringify(fields)).toString('base64url')
}

/** Returns undefined, or throws, if the token is damaged. */
function decode(token: string): PinnedFailure | undefined {
  const bytes = inflateRawSync(Buffer.from(token.slice(PREFIX.length), 'base64url'), { maxOutputLength: MAX_BYTES })
  const fields = JSON.parse(bytes.toString()) as TokenFields
  const [workload, anomaly, instances, storedExperiments, input, metadata, conditions, variant] = fields
  const experiments = storedExperiments.map(experiment => experiment.map(readFault))
  const texts = [workload, anomaly, ...experiments.flat().flatMap(({ fault, point }) => [fault, point])]
  const isWellFormed =
    texts.every(text => typeof text === 'string') &&
    (variant === undefined || typeof variant === 'string') &&
    experiments.flat().every(({ response }) => isOptional(isInjectedResponse)(response)) &&
    Number.isInteger(instances) &&
    instances > 0 &&
    findWrongValue(input ?? undefined, isInput) === undefined &&
    findWrongValue(conditions, isOptional(isConditions)) === undefined &&
    isOneOf(undefined, ...METADATA_MODES)(metadata)
  if (!isWellFormed) return undefined
  let pinned: PinnedFailure = { workload, anomaly, instances, experiments }
  if (input) pinned = { ...pinned, input: input.map(readBatch) }
  if (metadata === 'zookeeper') pinned = { ...pinned, metadata }
  if (hasConditions(conditions)) pinned = { ...pinned, conditions }
  if (variant !== undefined) pinned = { ...pinned, variant }
  return pinned
}

/** @throws TrialError('token') if the token is damaged */
export function readExperimentToken(token: string): PinnedFailure {
  try {
    const pinned = decode(token)
    if (pinned !== undefined) return pinned
  } catch {
    // The error below says all that a user can act on.
  }
  throw new TrialError('token', 'this token of an experiment is damaged or cut off', 'copy it again, as one word')
}
