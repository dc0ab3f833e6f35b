/**
 * Reads the JSON Lines of several shards as one campaign, and reports which of its trials are missing: a shard that was
 * killed must not look as if all of its trials had passed.
 */
import { RequiredRuns } from './required-runs.ts'
import { partsOf } from '../base/files/descriptors.ts'
import { isSystemError, reasonOf } from '../base/files/write-file.ts'
import { decodeParts } from '../base/files/file-text.ts'
import { TrialError } from '../base/trial-error.ts'
import { CampaignLength } from './subjects/simulation/campaign-length.ts'
import { trialsOfShard } from './subjects/simulation/search/blocks.ts'
import {
  type CampaignName,
  type EndRecord,
  HINT,
  isEnd,
  readEnd,
  readRecord,
  type ParsedTrialRecord,
} from './trial-record.ts'
import { groupBy } from '../base/group-by.ts'
import { uncoveredBy } from '../plan/sweep/join-shards.ts'
import type { Sweep } from '../plan/sweep/sweep.ts'
import { count } from '../base/text/words.ts'

/** One shard, or a whole campaign. */
interface Shard {
  readonly campaign: CampaignName
  /** Indices of the trials that its files contain. */
  readonly finished: Set<string>
  /** Earlier failures that have recurred are trials beyond the plan. */
  readonly replayed: Set<string>
  /** The workloads of these trials. */
  readonly workloads: Set<string>
  /** The sweeps among these trials, by workload. */
  readonly sweeps: Map<string, Sweep>
  readonly required: RequiredRuns
  /**
   * The last line that a campaign writes if it ends before all of its trials have run. Undefined: all have run, or the
   * campaign was killed or is still running.
   */
  end: EndRecord | undefined
}

export class MergedFiles {
  private readonly shards = new Map<string, Shard>()
  /** By campaign, for those that end with their schedules. */
  private readonly lengths = new Map<string, CampaignLength>()
  private readonly empty: string[] = []
  private repeated = 0

  get campaigns(): readonly CampaignName[] {
    return [...this.shards.values()].map(({ campaign }) => campaign)
  }

  /** The trials of a file, except those that an earlier file contains. @throws TrialError('input') for other files */
  *trialsIn(path: string): Generator<ParsedTrialRecord> {
    let count = 0
    for (const { value, where } of valuesIn(path)) {
      count++
      if (isEnd(value)) {
        const end = readEnd(value, where)
        this.shardOf(end.campaign).end = end
        continue
      }
      const record = readRecord(value, where)
      this.lengthOf(record.campaign)?.learn(record.trial)
      if (this.isNew(record)) yield record
    }
    if (count === 0) this.empty.push(path)
  }

  /** Number of trials that were to run; null: a campaign had no limit, or its file does not contain the number. */
  get planned(): number | null {
    const all = this.groups.flatMap(group =>
      allShardsOf(group[0]!.campaign).map(one => plannedOf(one, this.lengthOf(one))),
    )
    return all.includes(null) ? null : all.reduce<number>((sum, one) => sum + one!, 0)
  }

  /** What is missing, a sentence each. */
  get missing(): string[] {
    const incomplete = [...this.shards.values()].flatMap(shard => {
      const { campaign, finished, end } = shard
      const planned = plannedOf(campaign, this.lengthOf(campaign))
      // A campaign that ended early by itself, such as at its time limit, lacks no trials.
      if (finished.size >= (planned ?? Infinity) || (end !== undefined && end.ended !== 'interrupted')) return []
      const count = `${finished.size}${planned === null ? '' : ` of ${planned}`} trials`
      return [
        `${titleOf(campaign)} ${end === undefined ? 'was killed or is still running' : 'was interrupted'}: its file ` +
          `has ${count}`,
      ]
    })
    return [
      ...this.empty.map(path => `'${path}' is empty: no trial of that run has finished`),
      ...incomplete,
      ...this.groups.flatMap(group => [...absentShards(group), ...untested(group)]),
    ]
  }

  /** A sentence about trials that several files hold. */
  get note(): string | undefined {
    return this.repeated === 0
      ? undefined
      : `${count(this.repeated, 'trial is', 'trials are')} in more than one of the files; each is counted once`
  }

  /** The shards of each campaign. */
  private get groups(): readonly (readonly Shard[])[] {
    return [...groupBy([...this.shards.values()], ({ campaign }) => nameOf({ ...campaign, shard: null })).values()]
  }

  private lengthOf(campaign: CampaignName): CampaignLength | undefined {
    if (campaign.schedules === undefined) return undefined
    const name = nameOf({ ...campaign, shard: null })
    if (!this.lengths.has(name)) this.lengths.set(name, new CampaignLength(campaign.schedules))
    return this.lengths.get(name)
  }

  private shardOf(campaign: CampaignName): Shard {
    const name = nameOf(campaign)
    let shard = this.shards.get(name)
    shard ??= {
      campaign,
      finished: new Set(),
      replayed: new Set(),
      workloads: new Set(),
      sweeps: new Map(),
      required: new RequiredRuns(),
      end: undefined,
    }
    this.shards.set(name, shard)
    return shard
  }

  private isNew({ trial, campaign }: ParsedTrialRecord): boolean {
    const { finished, replayed, workloads, sweeps, required } = this.shardOf(campaign)
    required.add(trial)
    const seen = trial.kind === 'replayed' ? replayed : finished
    const name = `${trial.kind ?? 'trial'} ${trial.index}`
    const isKnown = seen.has(name)
    if (isKnown) this.repeated++
    else if (trial.kind === 'sweep' && trial.pass) sweeps.set(trial.workload, trial.pass)
    seen.add(name)
    workloads.add(trial.workload)
    return !isKnown
  }
}

/** The name of one shard (`2/4`) shows how many there must be. */
function allShardsOf(campaign: CampaignName): readonly CampaignName[] {
  const of = Number(campaign.shard?.split('/')[1] ?? 1)
  return of === 1 ? [campaign] : Array.from({ length: of }, (_, at) => ({ ...campaign, shard: `${at + 1}/${of}` }))
}

const absentShards = (group: readonly Shard[]): readonly string[] =>
  allShardsOf(group[0]!.campaign)
    .filter(({ shard }) => !group.some(({ campaign }) => campaign.shard === shard || campaign.shard === null))
    .map(campaign => `${titleOf(campaign)} is missing: give its file, too`)

/** What a campaign has left out, even if each of its shards has ended by itself. */
function untested(group: readonly Shard[]): readonly string[] {
  const { sweeps: names = [], hasOnlySweeps = false, ownWorkloads = [], trials } = group[0]!.campaign
  const needsTrials = names.length > 0 && !hasOnlySweeps && trials !== 0
  const lacksTrials = needsTrials && group.every(({ finished, sweeps }) => finished.size === sweeps.size)
  const ofSweeps = names.flatMap(name => {
    const idle = group.find(({ sweeps }) => !sweeps.has(name))
    if (idle !== undefined) return `${name} was not tested in ${titleOf(idle.campaign)}`
    const parts = group.map(({ sweeps }) => sweeps.get(name)!)
    const uncovered = uncoveredBy(parts)
    if (uncovered.length === 0 || parts.some(({ cutShort }) => cutShort === 'failures')) return []
    return `no shard has tried ${count(uncovered.length, 'fault')} of the sweep of ${name}, such as '${uncovered[0]}'`
  })
  const isTimeUp = group.some(({ end }) => end?.ended === 'time')
  const ofTrials = ownWorkloads
    .filter(name => isTimeUp && !names.includes(name) && !group.some(({ workloads }) => workloads.has(name)))
    .map(name => `${name} was not tested: --time was used up`)
  const cutShort = new Set(group.flatMap(({ required, end }) => required.missing(end?.ended === 'time')))
  return [...ofSweeps, ...cutShort, ...(lacksTrials ? ['no simulated trial ran'] : ofTrials)]
}

const nameOf = ({ baseSeed, settings, trials, schedules, shard }: CampaignName): string =>
  JSON.stringify([baseSeed, settings, trials, schedules, shard])

const titleOf = ({ baseSeed, shard }: CampaignName): string =>
  shard === null
    ? `the campaign with base seed ${baseSeed}`
    : `shard ${shard} of the campaign with base seed ${baseSeed}`

function plannedOf(campaign: CampaignName, length: CampaignLength | undefined): number | null {
  const { trials, search = 'random', sweeps = [], hasOnlySweeps } = campaign
  const [number, of] = (campaign.shard ?? '1/1').split('/').map(Number) as [number, number]
  const shard = { index: number - 1, of }
  const simulated =
    trials === null ? (length?.trialsOf(shard) ?? null) : trialsOfShard(hasOnlySweeps ? 0 : trials, search, shard)
  return simulated === null ? null : sweeps.length + simulated
}

/**
 * The values of all lines. A kill may cut the last line short, and this line is then ignored. If it is the only line,
 * that is an error, because the file may contain something else than trials.
 */
function* valuesIn(path: string): Generator<{ readonly value: unknown; readonly where: string }> {
  let number = 0
  for (const { text, isWhole } of linesOf(path)) {
    const where = `line ${++number} of '${path}'`
    if (text.trim() === '') continue
    let value: unknown
    try {
      value = JSON.parse(text)
    } catch {
      if (!isWhole && number > 1) return
      throw new TrialError('input', `${where} is not JSON`, HINT)
    }
    yield { value, where }
  }
}

function* linesOf(path: string): Generator<{ readonly text: string; readonly isWhole: boolean }> {
  let rest = ''
  try {
    for (const part of decodeParts(partsOf(path), path)) {
      const lines = (rest + part).split('\n')
      rest = lines.pop()!
      for (const text of lines) yield { text, isWhole: true }
    }
  } catch (error) {
    if (!isSystemError(error)) throw error
    throw new TrialError('input', `cannot read '${path}': ${reasonOf(error)}`, HINT)
  }
  if (rest !== '') yield { text: rest, isWhole: false }
}
