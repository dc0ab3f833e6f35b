/** Tries a draft with a `command`: real processes get their baseline records, without faults. */
import { dirname, resolve } from 'node:path'
import type { TrialError } from '../base/trial-error.ts'
import type { ServiceOptions } from '../service/definition/definition.ts'
import type { CommandSurvey } from '../subjects/process/command-survey.ts'
import { surveyCommand } from '../subjects/process/survey-command.ts'
import { noRequestedTopics } from '../service/traffic/requested-topics.ts'
import { newWatch } from '../service/watch.ts'
import { evaluateConfig } from '../trial/input/load-config.ts'
import { failedStatementsOf } from './command/failed-statements.ts'
import { definitionText } from './config-text.ts'
import type { Draft, DraftFeed, Observed, Run } from './draft.ts'
import { checked, type ConfigPlace, NO_WORK, refusalOf, workOf } from './try-draft.ts'

/** The first batch has at least so many records in each topic, and one for each partition. */
const FIRST_RECORDS = 6

export const commandTries =
  ({ file, root, here }: ConfigPlace, options: Parameters<typeof surveyCommand>[2]): Run =>
  async (draft, { isAlone = false } = {}) => {
    const feeds = draft.feeds.map(feed => withPartitions(checked(feed), feed.records?.kinds.length ?? 1, isAlone))
    const tried = { ...draft, feeds, fields: { ...draft.fields, ...(isAlone && { instances: '1' }) } }
    try {
      const definition = (await evaluateConfig(definitionText(tried, root, here), file)) as ServiceOptions
      return observedProcess(await surveyCommand(definition, resolve(dirname(file)), options), draft)
    } catch (error) {
      const refusal = refusalOf(error as TrialError)
      const nothing = { idle: [], reads: [], writes: [], places: [], instances: 2, output: [] }
      const survey = { ...nothing, verdict: 'unknown', reason: undefined, anomaly: undefined } as const
      return { ...observedProcess(survey, draft), refusal }
    }
  }

/** Each kind must get a record. A guess gets partitions of its own, so that it does not wait behind a wrong one. */
function withPartitions(feed: DraftFeed, kinds: number, areGuesses: boolean): DraftFeed {
  const partitions = areGuesses ? 2 * kinds : kinds
  const isNeeded = kinds > (areGuesses ? 1 : FIRST_RECORDS)
  return isNeeded ? { ...feed, fields: { ...feed.fields, partitions: String(partitions) } } : feed
}

export function observedProcess(survey: CommandSurvey, draft: Draft): Observed {
  const { run, reason, reads, rejectedIds } = survey
  const { failedStatements, output } = failedStatementsOf(survey)
  const work = run === undefined ? NO_WORK : workOf(run, draft)
  return {
    ...newWatch(),
    ...work,
    records: work.records.map(record => (rejectedIds?.has(record.id) ? { ...record, sideEffects: [] } : record)),
    failedStatements,
    process: { ...survey, output },
    refusal: undefined,
    log: [...(reason === undefined ? [] : [reason]), ...output],
    topics: run?.topics ?? { ...noRequestedTopics(), reads: new Set(reads) },
    isStuck: survey.isBlocked === true,
    tables: [],
    outside: run?.outside ?? new Map(),
  }
}
