/**
 * Keeps the results of a running campaign in the folder of its reports, a line for each finished trial, so that
 * `--resume` can continue it after a kill. The file is removed when the campaign ends by itself.
 */
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { writeTo } from '../replay/run-store/descriptors.ts'
import { isSystemError, reasonOf } from '../replay/run-store/write-file.ts'
import { buildId } from '../trial/build-id.ts'
import type { MarkCounts } from '../trial/coverage/coverage.ts'
import type { FoldedTrials } from './folded-trials.ts'
import type { Recipe } from './subjects/simulation/search/knowledge.ts'
import { type CampaignName, readRecord, type TrialRecord, valueOf } from './trial-record.ts'
import { listingFilesOnce } from '../base/code-counts.ts'
import { migratedRequest } from '../stored/migrations/campaign-1.ts'

const NAME = /^campaign-[0-9a-f]{12}\.jsonl$/
export const CAMPAIGN_FORMAT = 2
export const KEEP_MS = 30 * 24 * 3_600_000

/** The first line of the file: the request of the campaign. */
export interface StoredRequest {
  readonly campaignFormat: typeof CAMPAIGN_FORMAT
  readonly build: string
  /** Workloads that the command line named. */
  readonly names: readonly string[]
  /** Merged flags, with the base seed. */
  readonly flags: Readonly<Record<string, unknown>>
  /** True if `--seeds` was not given. With `--time` or `--until-failure`, trials then have no limit. */
  readonly hasDefaultSeeds: boolean
  /** As in `CampaignRequest`. It is absent in the files of releases whose default was always 100 trials. */
  readonly hasDefaultLength?: boolean
}

export interface StoredCampaign {
  readonly path: string
  readonly request: StoredRequest
  readonly trials: readonly TrialRecord[]
  /** Wall time of the campaign until its last finished trial. */
  readonly elapsedMs: number
  /** Only from Redis: further trials, and the content of the files that its flags named. */
  readonly folded?: FoldedTrials
  readonly files?: { readonly corpus: readonly Recipe[]; readonly thresholds: MarkCounts }
}

/** Campaigns that were killed or interrupted, the latest first. Other files are ignored. */
export function storedCampaigns(out: string): StoredCampaign[] {
  return stateFiles(out).flatMap(path => readCampaign(path) ?? [])
}

function readCampaign(path: string): StoredCampaign | undefined {
  const [first, ...lines] = completeLines(path)
  const request = requestIn(first)
  if (request === undefined) return undefined
  const stored = lines.map(line => JSON.parse(line) as { readonly elapsedMs: number })
  const trials = stored.map(({ elapsedMs: _elapsedMs, ...trial }) => readRecord(trial, path).trial)
  return { path, request, trials, elapsedMs: stored.at(-1)?.elapsedMs ?? 0 }
}

/** Removes campaigns that were not resumed for 30 days. `now` in milliseconds. */
export function pruneCampaigns(out: string, now: number): void {
  for (const path of stateFiles(out)) {
    const isOld = now - statSync(path).mtimeMs > KEEP_MS
    if (isOld && requestIn(completeLines(path)[0]) !== undefined) rmSync(path, { force: true })
  }
}

function stateFiles(out: string): string[] {
  try {
    return readdirSync(out)
      .filter(name => NAME.test(name))
      .map(name => join(out, name))
      .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)
  } catch {
    return []
  }
}

function requestIn(line: string | undefined): StoredRequest | undefined {
  try {
    const request = migratedRequest(JSON.parse(line ?? '') as StoredRequest | null)
    return request?.campaignFormat === CAMPAIGN_FORMAT ? request : undefined
  } catch {
    return undefined
  }
}

/** A kill may cut the last line short. */
function completeLines(path: string): string[] {
  return readFileSync(path, 'utf8').split('\n').slice(0, -1)
}

export class CampaignState {
  private readonly path: string
  private readonly warn: (sentence: string) => void
  private readonly startedAt: number
  private readonly shortened = listingFilesOnce()
  private descriptor: number | undefined

  /** `stored`: the interrupted campaign to continue; undefined: a new campaign. */
  constructor(
    out: string,
    request: Omit<StoredRequest, 'campaignFormat' | 'build'>,
    stored: StoredCampaign | undefined,
    warn: (sentence: string) => void,
  ) {
    this.warn = warn
    this.startedAt = Date.now() - (stored?.elapsedMs ?? 0)
    this.path = stored?.path ?? join(out, `campaign-${randomBytes(6).toString('hex')}.jsonl`)
    this.attempt(() => {
      if (stored !== undefined) {
        // Removes a last line that a kill has cut short.
        const lines = completeLines(stored.path)
        truncateSync(stored.path, Buffer.byteLength(lines.map(line => `${line}\n`).join('')))
      }
      this.descriptor = openSync(this.path, 'a')
      if (stored === undefined) this.append({ campaignFormat: CAMPAIGN_FORMAT, build: buildId(), ...request })
    })
  }

  add(trial: TrialRecord, campaign: CampaignName): void {
    const elapsedMs = Date.now() - this.startedAt
    this.attempt(() => this.append({ ...valueOf(this.shortened(trial), campaign), elapsedMs }))
  }

  /** `isOver`: nothing is left to resume. */
  close(isOver: boolean): void {
    if (this.descriptor === undefined) return
    closeSync(this.descriptor)
    this.descriptor = undefined
    if (isOver) rmSync(this.path, { force: true })
  }

  private append(value: object): void {
    if (this.descriptor !== undefined) writeTo(this.descriptor, Buffer.from(`${JSON.stringify(value)}\n`))
  }

  /** The campaign itself does not depend on this file, so an error only ends the file. */
  private attempt(write: () => void): void {
    try {
      write()
    } catch (error) {
      if (!isSystemError(error)) throw error
      this.warn(`this campaign cannot be resumed after a kill: ${reasonOf(error)}`)
      this.close(true)
    }
  }
}
