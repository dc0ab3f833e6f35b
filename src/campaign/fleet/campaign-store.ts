/**
 * What Redis keeps of a campaign until it ends: its request, its fingerprint and its journal, in one hash. Only the
 * latest starter of a campaign can write it.
 */
import * as z from 'zod/mini'
import { count, fits } from '../../base/schema.ts'
import type { MarkCounts } from '../../trial/coverage/coverage.ts'
import { KEEP_MS } from '../campaign-state.ts'
import { requestSchema, type StoredRequest } from '../record-schemas.ts'
import type { Recipe } from '../subjects/simulation/search/knowledge.ts'
import { campaignKey, type Fingerprint } from './fingerprint.ts'
import { recipesSchema, type Journal, type JournalContent, readJournal } from './journal.ts'
import { checked, parsed } from './packing.ts'
import type { RedisConnection } from './redis.ts'
import { countsSchema } from './result-schemas.ts'

/** In place of the paths of files, their content. */
export interface FleetRequest extends StoredRequest {
  readonly corpus: readonly Recipe[]
  readonly thresholds: MarkCounts
}

const fleetRequestSchema = z.extend(requestSchema, { corpus: recipesSchema, thresholds: countsSchema })

/**
 * ARGV: incarnation, number of this write, expiry, first segment to keep, then fields and values. Returns the number of
 * the previous write, or -1 if a later starter has taken over.
 */
const WRITE = `
local key = KEYS[1]
if (tonumber(redis.call('HGET', key, 'incarnation')) or 0) > tonumber(ARGV[1]) then return -1 end
local previous = tonumber(redis.call('HGET', key, 'write')) or 0
if previous ~= tonumber(ARGV[2]) - 1 and ARGV[5] ~= 'request' then return previous end
redis.call('HSET', key, 'incarnation', ARGV[1], 'write', ARGV[2])
for at = 5, #ARGV, 2 do redis.call('HSET', key, ARGV[at], ARGV[at + 1]) end
for _, field in ipairs(redis.call('HKEYS', key)) do
  local segment = tonumber(string.match(field, '^trials:(%d+)$') or '')
  if segment and segment < tonumber(ARGV[4]) then redis.call('HDEL', key, field) end
end
redis.call('PEXPIRE', key, ARGV[3])
return tonumber(ARGV[2]) - 1`

export interface ListedCampaign {
  readonly id: string
  readonly request: FleetRequest
}

/** The campaigns that have not ended, the latest first. Others than those of this format are left out. */
export async function listCampaigns({ client }: RedisConnection): Promise<ListedCampaign[]> {
  const keys = new Set<string>()
  for await (const some of client.scanStream({ match: campaignKey('*'), count: 1_000, type: 'hash' }))
    for (const key of some as string[]) keys.add(key)
  const found = await Promise.all(
    [...keys].map(async key => {
      const [request, expiresInMs] = await Promise.all([client.hget(key, 'request').then(parsed), client.pttl(key)])
      return { id: key.slice(campaignKey('').length), request: request as FleetRequest, expiresInMs }
    }),
  )
  return found
    .filter(({ id, request }) => /^[0-9a-f]{12}$/.test(id) && fits(fleetRequestSchema, request))
    .sort((a, b) => b.expiresInMs - a.expiresInMs)
}

/** @throws Error with the first problem */
export async function readCampaign(
  { client }: RedisConnection,
  id: string,
): Promise<JournalContent & { readonly elapsedMs: number }> {
  const fields = await client.hgetallBuffer(campaignKey(id))
  const time = checked<{ elapsedMs: number }>(
    { elapsedMs: parsed(fields['elapsedMs']) },
    z.object({ elapsedMs: count }),
  )
  return { ...readJournal(fields), ...time }
}

/** Fences earlier starters. @returns the incarnation of this one */
export const takeOver = ({ client }: RedisConnection, id: string): Promise<number> =>
  client.hincrby(campaignKey(id), 'incarnation', 1)

export interface Owned extends ListedCampaign {
  readonly incarnation: number
  readonly fingerprint: Fingerprint
  /** Before this starter. */
  readonly elapsedMs: number
}

export class CampaignStore {
  private readonly redis: RedisConnection
  private readonly campaign: Owned
  private readonly journal: Journal
  private readonly startedAt = Date.now()
  private writes = 0

  constructor(redis: RedisConnection, campaign: Owned, journal: Journal) {
    this.redis = redis
    this.campaign = campaign
    this.journal = journal
  }

  /** Writes what has changed, or everything if Redis lacks an earlier write. @returns false if this starter is fenced */
  async save(isWhole = this.writes === 0): Promise<boolean> {
    const { id, incarnation, request, fingerprint, elapsedMs } = this.campaign
    const { fields, first } = this.journal.changes(isWhole)
    const whole = isWhole ? ['request', JSON.stringify(request), 'fingerprint', JSON.stringify(fingerprint)] : []
    const time = ['elapsedMs', Math.max(0, elapsedMs + Date.now() - this.startedAt)]
    const write = ++this.writes
    const values = [incarnation, write, KEEP_MS, first, ...whole, ...time, ...fields]
    const previous = await this.redis.client.eval(WRITE, 1, campaignKey(id), ...values)
    if (previous === -1) return false
    return previous === write - 1 || this.save(true)
  }

  async remove(): Promise<void> {
    await this.redis.client.del(campaignKey(this.campaign.id))
  }
}
