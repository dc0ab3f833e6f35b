/**
 * Keeps the results of a running campaign in the folder of its reports, a line for each finished trial, so that
 * `--resume` can continue it after a kill. The file is removed when the campaign ends by itself.
 */
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { writeTo } from '../base/files/descriptors.ts'
import { isSystemError, reasonOf } from '../base/files/write-file.ts'
import { buildId } from '../stored/build-id.ts'
import type { MarkCounts } from '../trial/coverage/coverage.ts'
import type { FoldedTrials } from './folded-trials.ts'
import type { Recipe } from './subjects/simulation/search/knowledge.ts'
import { type CampaignName, readRecord, type TrialRecord, valueOf } from './trial-record.ts'
import { listingFilesOnce } from '../base/runtime/code-counts.ts'
import { migratedRequest } from '../stored/migrations/campaign-1.ts'
import { fits } from '../base/schema.ts'
import { orNone } from '../stored/run-folders/run-folder.ts'
import { CAMPAIGN_FORMAT, requestSchema, type StoredRequest } from './record-schemas.ts'

const NAME = /^campaign-[0-9a-f]{12}\.jsonl$/
export const KEEP_MS = 30 * 24 * 3_600_000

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

/**
 * The latest of the wanted campaigns that were killed or interrupted. Files without a request are ignored.
 * @throws TrialError('input') if one of its trials is damaged
 */
export function storedCampaign(out: string, isWanted: (request: StoredRequest) => boolean): StoredCampaign | undefined {
  for (const path of stateFiles(out)) {
    const [first = '', ...lines] = completeLines(path)
    const request = requestIn(first)
    if (request === undefined || !isWanted(request)) continue
    const stored = lines.map((line, index) => readTrial(line, `line ${index + 2} of '${path}'`))
    return { path, request, trials: stored.map(({ trial }) => trial), elapsedMs: stored.at(-1)?.elapsedMs ?? 0 }
  }
  return undefined
}

function readTrial(line: string, where: string) {
  const { trial } = readRecord(valueIn(line), where, 'without --resume the campaign begins again')
  const { elapsedMs, ...record }: TrialRecord & { readonly elapsedMs?: unknown } = trial
  return { trial: record, elapsedMs: Number(elapsedMs) || 0 }
}

const valueIn = (line: string): unknown => orNone(() => [JSON.parse(line)])[0]

/** Removes campaigns that were not resumed for 30 days. `now` in milliseconds. */
export function pruneCampaigns(out: string, now: number): void {
  for (const path of stateFiles(out)) {
    const isOld = now - statSync(path).mtimeMs > KEEP_MS
    if (isOld && requestIn(completeLines(path)[0] ?? '') !== undefined) rmSync(path, { force: true })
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

function requestIn(line: string): StoredRequest | undefined {
  const request = migratedRequest(valueIn(line))
  return fits(requestSchema, request) ? request : undefined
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
