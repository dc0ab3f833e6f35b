/** The token of a failure of `trial client`. It holds the experiments to run again, and no command. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import * as z from 'zod/mini'
import { count, fits, text } from '../../../../base/schema.ts'
import { isLibraryToken } from '../../../../base/names/token-form.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import { METADATA_MODES, type MetadataMode } from '../../../../config/cluster.ts'
import type { Conditions } from '../../../../config/conditions.ts'
import { conditionsSchema } from '../../../../plan/conditions/named-conditions.ts'
import { EXPERIMENT_FAULTS } from '../../../../plan/sweep/fault-catalogue.ts'
import { CALLS, type ClientRole, type ConsumerCall, ROLES } from '../verifiable-protocol.ts'
import { LEADER_MOVES, type LibraryExperiment } from './library-experiment.ts'
import { migratedFields } from '../../../../stored/migrations/token-c1.ts'

export interface LibraryToken {
  readonly anomaly: string
  /** It decides the random faults. */
  readonly seed: string
  readonly metadata: MetadataMode
  readonly experiments: readonly LibraryExperiment[]
  /** The programs without which a replay proves nothing. Early tokens lack this field. */
  readonly roles?: readonly ClientRole[] | undefined
  readonly conditions?: Conditions | undefined
  /** The calls that the consumers made. */
  readonly calls?: readonly ConsumerCall[] | undefined
}

const PREFIX = 'c2-'
const MAX_BYTES = 100_000

const aimedSchema = z.array(z.object({ fault: z.literal(EXPERIMENT_FAULTS), point: text }))
const tokenFieldsSchema = z.tuple(
  [
    text,
    text,
    z.enum(METADATA_MODES),
    z.array(z.union([z.literal(LEADER_MOVES), count, aimedSchema])),
    z.object({ conditions: z.optional(conditionsSchema), calls: z.optional(z.array(z.enum(CALLS))) }),
  ],
  z.unknown(),
)

export function libraryToken(token: LibraryToken): string {
  const { anomaly, seed, metadata, experiments, roles = [], conditions = {}, calls = [] } = token
  const bytes = deflateRawSync(JSON.stringify([anomaly, seed, metadata, experiments, { conditions, calls }, ...roles]))
  return PREFIX + bytes.toString('base64url')
}

/** @throws TrialError('token') */
export function readLibraryToken(token: string): LibraryToken {
  try {
    const bytes = inflateRawSync(Buffer.from(token.slice(PREFIX.length), 'base64url'), { maxOutputLength: MAX_BYTES })
    const fields = migratedFields(token, JSON.parse(bytes.toString()) as unknown[])
    if (isLibraryToken(token) && fits(tokenFieldsSchema, fields)) {
      const [anomaly, seed, metadata, experiments, added, ...rest] = fields as z.infer<typeof tokenFieldsSchema>
      const roles = rest.length === 0 ? undefined : ROLES.filter(role => rest.includes(role))
      return { ...added, anomaly, seed, metadata, experiments, roles }
    }
  } catch {
    // The error below says all that a user can act on.
  }
  throw new TrialError(
    'token',
    'this is no whole token of `trial client`',
    `copy it as one word; it begins with ${PREFIX}`,
  )
}
