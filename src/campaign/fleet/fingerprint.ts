/** What a starter and its workers must have in common to give the same answers, and how two of them differ. */
import { createHash } from 'node:crypto'
import * as z from 'zod/mini'
import { fits, text } from '../../base/schema.ts'
import { PREFIX } from './campaign-queues.ts'
import { parsed } from './packing.ts'
import type { RedisConnection } from './redis.ts'

export interface Fingerprint {
  readonly build: string
  /** A hash or version for each file, definition and package of the user, by its name, in the order of the names. */
  readonly parts: Readonly<Record<string, string>>
}

const MAX_LISTED = 5

const fingerprintSchema = z.object({
  build: text,
  parts: z.record(z.string(), text),
})

/** The hash in Redis with everything that is kept of a campaign. */
export const campaignKey = (id: string): string => `${PREFIX}:campaign:${id}`

export const shortHash = (content: string | Uint8Array): string =>
  createHash('sha256').update(content).digest('hex').slice(0, 16)

export const hashOf = ({ build, parts }: Fingerprint): string => shortHash(JSON.stringify([build, parts]))

export async function storedFingerprint({ client }: RedisConnection, id: string): Promise<Fingerprint | undefined> {
  const value = parsed(await client.hget(campaignKey(id), 'fingerprint'))
  return fits(fingerprintSchema, value) ? (value as unknown as Fingerprint) : undefined
}

/** How `own` differs from `wanted`, in a sentence about `owner`; undefined: they are equal. */
export function differenceOf(wanted: Fingerprint, own: Fingerprint, owner: string): string | undefined {
  if (wanted.build !== own.build) return `${owner} has build ${own.build} of kafka-trial, not ${wanted.build}`
  const differences = [...new Set([...Object.keys(wanted.parts), ...Object.keys(own.parts)])].flatMap(name => {
    if (wanted.parts[name] === own.parts[name]) return []
    return `${name} ${own.parts[name] === undefined ? 'is missing' : name in wanted.parts ? 'differs' : 'is extra'}`
  })
  if (differences.length === 0) return undefined
  const more = differences.length > MAX_LISTED ? ` and ${differences.length - MAX_LISTED} more` : ''
  return `${owner} has other code or config: ${differences.slice(0, MAX_LISTED).join(', ')}${more}`
}
