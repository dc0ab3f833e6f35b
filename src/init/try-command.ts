/**
 * Tries a draft config of `trial init` that has a `command`: it starts the real processes, and sends them records
 * without faults.
 */
import { dirname, resolve } from 'node:path'
import type { ServiceOptions } from '../service/definition/definition.ts'
import { serviceIn } from '../service/hosting/workload/define-service.ts'
import type { SurveyOptions } from '../campaign/subjects/process/run-survey.ts'
import { evaluateConfig } from '../trial/input/load-config.ts'
import { definitionText } from './config-text.ts'
import type { Draft, DraftFeed, Run } from './draft.ts'
import { observeCommand } from './observe.ts'
import { asTried, type ConfigPlace } from './try-draft.ts'
import { firstKinds } from './records/draft-entities.ts'
import type { CommandWorkload } from '../../workloads/kinds.ts'

/** The first batch has at least this many records in each topic, and at least one for each partition. */
const FIRST_RECORDS = 6

/** @throws TrialError if the draft is refused */
export const commandOf = async (
  draft: Draft,
  { file, root, here }: ConfigPlace,
  isDraft?: true,
): Promise<CommandWorkload> =>
  serviceIn(
    resolve(dirname(file)),
    (await evaluateConfig(definitionText(draft, root, here), file)) as ServiceOptions,
    undefined,
    isDraft && { isDraft },
  ) as CommandWorkload

export const commandTries =
  (place: ConfigPlace, options: SurveyOptions): Run =>
  async (draft, { isAlone = false } = {}) => {
    const feeds = draft.feeds.map(feed => withPartitions(asTried(feed), firstKinds(draft, feed).length, isAlone))
    const tried = { ...draft, feeds, fields: { ...draft.fields, ...(isAlone && { instances: '1' }) } }
    return observeCommand(() => commandOf(tried, place, true), options)
  }

/**
 * Adds partitions so that each kind of record is sent. Guessed kinds get separate partitions, so that a right guess
 * does not wait behind a wrong one that blocks the consumer.
 */
function withPartitions(feed: DraftFeed, kinds: number, areGuesses: boolean): DraftFeed {
  const partitions = areGuesses ? 2 * kinds : kinds
  const isNeeded = kinds > (areGuesses ? 1 : FIRST_RECORDS)
  return isNeeded ? { ...feed, fields: { ...feed.fields, partitions: String(partitions) } } : feed
}
