/**
 * Encodes and decodes the replay token for a failure of real processes. The token holds the experiments to run again,
 * and contains no command, path or secret. It is a prefix that names the format, followed by a compressed JSON array.
 * Earlier formats have fewer of its fields.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { asRunName } from '../../base/secrets/run-names.ts'
import * as z from 'zod/mini'
import { count, fits, wholeWithin } from '../../base/schema.ts'
import { TrialError } from '../../base/trial-error.ts'
import { EXPERIMENT_FAULTS } from '../../plan/sweep/fault-catalogue.ts'
import { METADATA_MODES } from '../../config/cluster.ts'
import { operationSchema } from '../plans/plan-schema.ts'
import { conditionsSchema } from '../../plan/conditions/named-conditions.ts'
import type { ProcessCandidate, InputBatch } from '../../plan/sweep/candidate.ts'
import { hasConditions } from '../../config/conditions.ts'
import { injectedResponseSchema } from '../../base/failure-response.ts'
import type { AimedFault } from '../../plan/sweep/experiment.ts'
import { migratedBatch } from '../migrations/token-r2.ts'
import { readServiceOperation, storeServiceOperation } from '../plans/stored-sends.ts'
import type { ReferenceFormat } from '../../service/hosting/secrets/secret-references.ts'
import type { PlanOperation } from '../../config/workload.ts'

/** The content of a token. */
export interface PinnedFailure extends ProcessCandidate {
  readonly workload: string
  readonly anomaly: string
}

/** Versions before r6 would send references to secrets as values, and those before r7 would not compare their rows. */
const PREFIXES: Readonly<Record<ReferenceFormat, string>> = { none: 'r5-', plain: 'r6-', rows: 'r7-' }
/** The limit for the decompressed content, since a damaged token could expand to any size. */
const MAX_BYTES = 20_000_000

const OPERATION_LISTS = ['records', 'trailers', 'probes', 'backlog'] as const
const operationsSchema = z.array(operationSchema)
const batchSchema = z.object({
  records: operationsSchema,
  targets: z.array(count),
  trailers: operationsSchema,
  probes: z.optional(operationsSchema),
  backlog: z.optional(operationsSchema),
  arrival: z.optional(z.literal('late-topics')),
})
const storedFaultSchema = z.tuple([
  z.enum(EXPERIMENT_FAULTS),
  z.string(),
  z.optional(z.string()),
  z.optional(injectedResponseSchema),
])
const tokenFieldsSchema = z.tuple(
  [
    z.string(),
    z.string(),
    wholeWithin(1),
    z.array(z.array(storedFaultSchema)),
    z.nullish(z.array(batchSchema)),
    z.optional(z.enum(METADATA_MODES)),
    z.optional(conditionsSchema),
    z.optional(z.string()),
  ],
  z.unknown(),
)

function readFault([name, point, sample, response]: z.infer<typeof storedFaultSchema>): AimedFault {
  let fault: AimedFault = { fault: name, point }
  if (sample) fault = { ...fault, sample: Number(sample) }
  if (response !== undefined) fault = { ...fault, response }
  return fault
}

const withOperations = (batch: InputBatch, convert: (operation: PlanOperation) => PlanOperation): InputBatch => ({
  ...batch,
  ...Object.fromEntries(OPERATION_LISTS.flatMap(name => (batch[name] ? [[name, batch[name].map(convert)]] : []))),
})

export function experimentToken(pinned: PinnedFailure, references: ReferenceFormat = 'none'): string {
  const { workload, anomaly, instances, experiments, input, metadata, conditions = {}, variant } = pinned
  const stored = experiments.map(experiment =>
    experiment.map(({ fault, point, sample, response }) =>
      response ? [fault, point, String(sample ?? ''), response] : [fault, point, ...(sample ? [String(sample)] : [])],
    ),
  )
  const batches = input?.map(batch => withOperations(batch, storeServiceOperation)) ?? null
  const fields: unknown[] = [workload, anomaly, instances, stored, batches, metadata ?? 'kraft', conditions]
  if (variant !== undefined) fields.push(variant)
  return asRunName(PREFIXES[references] + deflateRawSync(JSON.stringify(fields)).toString('base64url'))
}

/** Returns undefined, or throws, if the token is damaged. */
function decode(token: string): PinnedFailure | undefined {
  const bytes = inflateRawSync(Buffer.from(token.slice(PREFIXES.none.length), 'base64url'), {
    maxOutputLength: MAX_BYTES,
  })
  const fields: unknown = JSON.parse(bytes.toString(), (_, value: unknown) => migratedBatch(value))
  if (!fits(tokenFieldsSchema, fields)) return undefined
  const [workload, anomaly, instances, storedExperiments, input, metadata, conditions, variant] = fields as z.infer<
    typeof tokenFieldsSchema
  >
  const experiments = storedExperiments.map(experiment => experiment.map(readFault))
  let pinned: PinnedFailure = { workload, anomaly, instances, experiments }
  const batches = input as unknown as readonly InputBatch[] | null | undefined
  if (batches) pinned = { ...pinned, input: batches.map(batch => withOperations(batch, readServiceOperation)) }
  if (metadata === 'zookeeper') pinned = { ...pinned, metadata }
  if (hasConditions(conditions)) pinned = { ...pinned, conditions }
  if (variant !== undefined) pinned = { ...pinned, variant }
  return pinned
}

/** @throws TrialError('token') if the token is damaged */
export function readExperimentToken(token: string): PinnedFailure {
  try {
    const pinned = decode(token)
    if (pinned !== undefined) {
      asRunName(token)
      return pinned
    }
  } catch {
    // The error below says all that a user can act on.
  }
  throw new TrialError('token', 'this token of an experiment is damaged or cut off', 'copy it again, as one word')
}
