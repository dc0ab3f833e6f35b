/** The token of a failure of `trial client`. It holds the experiments to run again, and no command. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { isLibraryToken } from '../../../../base/token-form.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import { findWrongValue, isCount, isListOf, isOneOf, isShaped, isText } from '../../../../base/value-checks.ts'
import { METADATA_MODES, type MetadataMode } from '../../../../config/cluster.ts'
import type { Conditions } from '../../../../config/conditions.ts'
import { isConditions } from '../../../../plan/conditions/named-conditions.ts'
import { EXPERIMENT_FAULTS } from '../../../../plan/sweep/fault-catalogue.ts'
import { CALLS, type ClientRole, type ConsumerCall, ROLES } from '../verifiable-protocol.ts'
import { LEADER_MOVES, type LibraryExperiment } from './library-experiment.ts'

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
  readonly calls?: readonly ConsumerCall[]
}

type Fields = [unknown, unknown, MetadataMode, [], ...unknown[]]

/** Format 1 lacks the conditions and calls before the roles. */
const PREFIX = 'c2-'
const MAX_BYTES = 100_000

const isAimed = isListOf(isShaped({ fault: isOneOf(...EXPERIMENT_FAULTS), point: isText }))
const isExperiment = (value: unknown): boolean =>
  value === LEADER_MOVES || isCount(value) || findWrongValue(value, isAimed) === undefined
const isOfFormat2 = isShaped({ conditions: isConditions, calls: isListOf(isOneOf(...CALLS)) })

export function libraryToken(token: LibraryToken): string {
  const { anomaly, seed, metadata, experiments, roles = [], conditions = {}, calls = [] } = token
  const bytes = deflateRawSync(JSON.stringify([anomaly, seed, metadata, experiments, { conditions, calls }, ...roles]))
  return PREFIX + bytes.toString('base64url')
}

/** @throws TrialError('token') */
export function readLibraryToken(token: string): LibraryToken {
  try {
    const bytes = inflateRawSync(Buffer.from(token.slice(PREFIX.length), 'base64url'), { maxOutputLength: MAX_BYTES })
    const [anomaly, seed, metadata, experiments, ...rest] = JSON.parse(bytes.toString()) as Fields
    const added = token.startsWith(PREFIX) ? (Object(rest.shift()) as object) : undefined
    const isWhole = added === undefined || findWrongValue(added, isOfFormat2) === undefined
    const roles = rest.length === 0 ? undefined : ROLES.filter(role => rest.includes(role))
    const hasFields = isText(anomaly) && isText(seed) && METADATA_MODES.includes(metadata)
    if (isLibraryToken(token) && hasFields && isWhole && experiments.every(isExperiment))
      return { ...added, anomaly, seed, metadata, experiments, roles }
  } catch {
    // The error below says all that a user can act on.
  }
  throw new TrialError(
    'token',
    'this is no whole token of `trial client`',
    `copy it as one word; it begins with ${PREFIX}`,
  )
}
