/**
 * Makes brokers respond to fetches in rare ways that the protocol allows, to test clients and followers. A plan selects
 * them by name (`buggify`). `short-fetch`: a response with only one batch, as if it were full; a limit of 1 byte still
 * lets the first batch through. `early-fetch-answer`: a response before there is enough data, as if the purgatory were
 * full.
 */
import type { Env } from '../../simulator/api/env.ts'
import type { RequestedPartition } from './fetch-context.ts'
import type { FetchParams } from './fetch-read.ts'

const IMPATIENT_MS = 2

export function forcedFetch(env: Env, params: FetchParams, requested: readonly RequestedPartition[]): FetchParams {
  const { buggify } = env
  if (buggify.size === 0) return params
  const offset = requested[0]?.fetch.fetchOffset ?? 0
  const isShort = buggify.has('short-fetch') && env.draw('short-fetch', params.replicaId, offset) % 4 === 0
  const isEarly =
    buggify.has('early-fetch-answer') && env.draw('early-fetch-answer', params.replicaId, env.now()) % 2 === 0
  if (!isShort && !isEarly) return params
  return {
    ...params,
    maxBytes: isShort ? 1 : params.maxBytes,
    maxWaitMs: isEarly ? Math.min(IMPATIENT_MS, params.maxWaitMs) : params.maxWaitMs,
  }
}
