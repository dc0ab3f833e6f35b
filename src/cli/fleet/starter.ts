/** The part of `trial run --redis` that differs from `trial run`: where its trials run, and where its state is kept. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { withCommandName } from '../../replay/shell-command.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignOptions } from '../../campaign/subjects/simulation/options.ts'
import type { TrialKeeper } from '../../campaign/campaign-record.ts'
import { type CampaignRequest, earlierTrials, plannedTrials } from '../../campaign/campaign-request.ts'
import type { StoredCampaign } from '../../campaign/campaign-state.ts'
import { CAMPAIGN_FORMAT } from '../../campaign/record-schemas.ts'
import { announcements, campaignIdOf, CampaignQueues } from '../../campaign/fleet/campaign-queues.ts'
import {
  CampaignStore,
  type FleetRequest,
  listCampaigns,
  readCampaign,
  takeOver,
} from '../../campaign/fleet/campaign-store.ts'
import { differenceOf, type Fingerprint, hashOf, storedFingerprint } from '../../campaign/fleet/fingerprint.ts'
import { fleetExecutor } from '../../campaign/fleet/fleet-executor.ts'
import { Journal, MAX_EXAMPLES_OF_KIND } from '../../campaign/fleet/journal.ts'
import { parseRedisUrl, type RedisAddress, RedisConnection } from '../../campaign/fleet/redis.ts'
import { StarterQueue } from '../../campaign/fleet/starter-queue.ts'
import { isMeant } from '../../campaign/resume.ts'
import { WHOLE } from '../../campaign/subjects/core/shards.ts'
import type { LoadedConfig } from '../load-workloads.ts'
import type { CliOutput } from '../output.ts'
import { fingerprintOf } from './project-fingerprint.ts'
import { isShared, localFlags, removeLocalFlags, sharedFlags, writeLocalFlags } from './stored-flags.ts'

/** A starter that announces nothing for this long may be replaced. If it was only slow, it is fenced and stops. */
const SILENT_MS = 5_000
const END_WITHIN_MS = 10_000

export interface StartedCampaign {
  readonly keeper: TrialKeeper
  /**
   * After `signal` no trial is kept, so the next starter shrinks a failure that was cut short. `onWorkers` gets the
   * workers in words.
   */
  options(signal: AbortSignal, onWorkers: (text: string) => void): Pick<CampaignOptions, 'executor' | 'onBlockEnd'>
  /** Removes the queues. `isOver`: also the state, since nothing is left to resume. */
  end(isOver: boolean): Promise<void>
}

export class Starter {
  readonly shown: string
  private readonly address: RedisAddress
  private readonly fingerprint: Fingerprint
  private readonly output: CliOutput
  private connection: RedisConnection | undefined
  private id = randomBytes(6).toString('hex')

  /** Does not connect yet. @throws TrialError('usage') */
  constructor(url: string, { file, config }: LoadedConfig, output: CliOutput) {
    this.address = parseRedisUrl(url, process.env)
    this.shown = this.address.shown
    this.fingerprint = fingerprintOf(file, config.workloads ?? [])
    this.output = output
  }

  /** As `findCampaign`, among the campaigns of this Redis whose starter is dead. @throws TrialError */
  find(given: readonly string[], names: readonly string[], flags: Flags, out: string) {
    return this.using(async (redis): Promise<StoredCampaign | undefined> => {
      let running: string | undefined
      for (const { id, request } of await listCampaigns(redis)) {
        if (!isMeant(given.filter(isShared), names, flags, request)) continue
        const theirs = await storedFingerprint(redis, id)
        const difference = theirs ? differenceOf(theirs, this.fingerprint, 'this machine') : 'it has no fingerprint'
        if (difference !== undefined) this.output.warn(`campaign ${id} cannot be resumed here: ${difference}`)
        else if (await isAlive(redis, id)) running = id
        else return this.read(redis, id, request, out)
      }
      if (running === undefined) return undefined
      throw new TrialError('usage', `campaign ${running} still has its coordinator`, 'stop that one, or omit --resume')
    })
  }

  /** Takes the campaign that `find` has given, or stores a new one. @throws TrialError */
  start(request: CampaignRequest & Required<Pick<CampaignRequest, 'toResume'>>): Promise<StartedCampaign> {
    return this.using(async redis => {
      const { id, fingerprint, output } = this
      const { stored, toResume, corpus, thresholds, search, shard = WHOLE, out, writesReports } = request
      const incarnation = stored === undefined ? 1 : await takeOver(redis, id)
      for (const { name } of await announcements(redis))
        if (campaignIdOf(name) === id) await new CampaignQueues(redis, name).remove()
      const journal = new Journal(search, shard, stored?.folded && { folded: stored.folded, trials: stored.trials })
      const flags = sharedFlags(toResume.flags)
      const kept: FleetRequest = {
        campaignFormat: CAMPAIGN_FORMAT,
        build: fingerprint.build,
        ...toResume,
        flags,
        corpus,
        thresholds,
      }
      const owned = { id, incarnation, request: kept, fingerprint, elapsedMs: stored?.elapsedMs ?? 0 }
      const store = new CampaignStore(redis, owned, journal)
      await store.save()
      if (writesReports) output.attempt(() => writeLocalFlags(out, id, toResume.flags))
      let showWorkers = (_text: string): void => {}
      let interrupt: AbortSignal | undefined
      const fenced = new TrialError('usage', `another coordinator has resumed campaign ${id}`, 'it reports the results')
      const queue = new StarterQueue(
        redis,
        { name: `${id}-${incarnation}`, baseSeed: request.baseSeed, fingerprint: hashOf(fingerprint) },
        {
          save: async () => ((await store.save()) ? undefined : fenced),
          onWorkers: text => showWorkers(text),
          warn: sentence => output.warn(withCommandName(sentence)),
        },
      )
      return {
        keeper: { add: trial => void (interrupt?.aborted === true || journal.add(trial)), close: () => {} },
        options: (signal, onWorkers) => {
          interrupt = signal
          showWorkers = onWorkers
          const left = (plannedTrials(request) ?? Number.POSITIVE_INFINITY) - earlierTrials(request)
          return { executor: fleetExecutor(queue, left), onBlockEnd: (index, best) => journal.addBest(index, best) }
        },
        end: async isOver => {
          const ended = queue.remove().then(async () => void (await (isOver ? store.remove() : store.save())))
          if (!(await redis.within(END_WITHIN_MS, ended)))
            output.warn(
              `Redis at ${this.shown} has not confirmed the end of campaign ${id}, and may keep it for 30 days`,
            )
          if (isOver && writesReports) removeLocalFlags(out, id)
        },
      }
    })
  }

  close(): void {
    this.connection?.close()
  }

  private async read(redis: RedisConnection, id: string, request: FleetRequest, out: string): Promise<StoredCampaign> {
    try {
      const flags = { ...sharedFlags(request.flags), ...localFlags(out, id) }
      const content = await readCampaign(redis, id)
      const { corpus, thresholds } = request
      this.id = id
      if (content.folded.count > 0)
        this.output.warn(
          `of the first ${content.folded.count} trials Redis has kept the totals, every distinct failure, and up to ` +
            `${MAX_EXAMPLES_OF_KIND} seeds of each failure, known issue and unknown verdict: reports list only these`,
        )
      return { ...content, path: id, request: { ...request, flags }, files: { corpus, thresholds } }
    } catch (error) {
      const sentence = `campaign ${id} in Redis is invalid: ${redis.describe(error)}`
      throw new TrialError('input', sentence, 'run it again without --resume')
    }
  }

  /** Errors of the client may hold credentials, so only their sentence leaves. */
  private async using<T>(work: (redis: RedisConnection) => Promise<T>): Promise<T> {
    const redis = (this.connection ??= await RedisConnection.open(this.address, text => this.output.warn(text)))
    try {
      return await work(redis)
    } catch (error) {
      if ((error as Error).name !== 'ReplyError') throw error
      const sentence = `Redis at ${this.shown} refuses a command: ${redis.describe(error)}`
      throw new TrialError('usage', sentence, 'it needs free memory, scripts, and write access to kafka-trial:*')
    }
  }
}

type Flags = Readonly<Record<string, unknown>>

async function isAlive(redis: RedisConnection, id: string): Promise<boolean> {
  const beats = async (): Promise<string> =>
    JSON.stringify((await announcements(redis)).filter(({ name }) => campaignIdOf(name) === id))
  const first = await beats()
  for (let waited = 0; first !== '[]' && waited < SILENT_MS; waited += 500) {
    await sleep(500)
    const now = await beats()
    if (now !== first) return now !== '[]'
  }
  return false
}
