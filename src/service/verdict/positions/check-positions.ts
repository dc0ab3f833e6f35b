/**
 * Checks the positions of a service's consumers. Each record that a consumer has skipped or got again needs a reason,
 * such as a crash or a failed commit. Without one, a skip fails, and a redelivery is a risk even if the results are
 * right or duplicates are allowed.
 *
 * For example, a process handles the offsets 0 to 4 of orders-0, and its successor gets them again.
 * 1. The process was killed before its next commit, or that commit failed. That is a reason.
 * 2. Its next commit named only orders-1. That is a risk (omitted-partitions.ts).
 * 3. The successor has a new group id. That is a risk if it repeats their writes (reread-records.ts).
 */
import { readingsOf } from '../../record/account.ts'
import { serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import type { AccountEvidence } from '../../../../checkers/evidence/of-services.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { groupBy } from '../../../base/group-by.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { msToUs } from '../../../base/time.ts'
import { count } from '../../../base/text/words.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { checkDamage, type Damage } from '../acceptance/allowed-damage.ts'
import type { Check } from '../check.ts'
import { SKIPPED_BY_NEW_GROUP } from '../ids/record-findings.ts'
import { type ConsumerRun, deliveredAt, idOf, type UnexplainedRecords } from './consumer-run.ts'
import { skippedRecords, whyStartedAtEnd } from './skipped-records.ts'
import { omittedRecords } from './omitted-partitions.ts'
import { repeatedRecords, whyRewound } from './reread-records.ts'
import { topicOf } from '../../record/offsets.ts'
import type { ServiceRecord } from '../../record/service-record.ts'

type Definition = Pick<ResolvedService, 'feeds' | 'allowed' | 'defaultCheck'>

export const checkPositions: Check = ({ definition, trial, run, baseline }) => {
  // A stuck service has a reason for whatever it has left undone.
  if (run.isStuck) return {}
  const consumers = consumerRunOf(definition, trial, {
    writes: run.writes,
    usuallyCommits: baseline.hasCommits === true,
  })
  const damage = [...unexplainedSkips(definition, consumers), ...unexplainedRereads(definition, consumers)]
  return checkDamage(damage, definition.limits)
}

/** Collects from a finished trial what the checks of this folder need. */
export function consumerRunOf(
  { feeds }: Definition,
  { history, facts: { conditions }, traffic, log, offsets }: ServiceRecord,
  { writes = [], usuallyCommits = true }: Partial<Pick<ConsumerRun, 'writes' | 'usuallyCommits'>> = {},
): ConsumerRun {
  return {
    account: traffic!.account,
    log,
    // After an operator has reset the group, all work is repeated with a reason.
    writes: writes.filter(({ time }) => [...offsets.rewoundAt.values()].every(at => time < at)),
    history,
    feeds: feeds.map(({ name }) => name),
    latencyUs: msToUs((conditions.latency ?? 0) + (conditions.jitter ?? 0)),
    usuallyCommits,
  }
}

/** Counts the records that a consumer has skipped by starting at the end of a partition. */
export function unexplainedSkips({ feeds, allowed, defaultCheck }: Definition, run: ConsumerRun): readonly Damage[] {
  if (allowed.includes(SKIPPED_BY_NEW_GROUP)) return []
  // The default check reports each record of these feeds that lacks its result.
  const checkedFeeds = feeds.flatMap(feed => (defaultCheck && feed.checked !== false ? feed.name : []))
  const readings = run.account.readings.filter(({ partition }) => !checkedFeeds.includes(topicOf(partition)))
  return damageOf(
    'skippedRecords',
    readings.flatMap(reading => skippedRecords(run, reading) ?? []),
  )
}

/** Counts the records that were left uncommitted or handled again, although no fault explains that. */
export function unexplainedRereads({ allowed }: Definition, run: ConsumerRun): readonly Damage[] {
  const all = run.account.readings.flatMap(reading =>
    [omittedRecords(run, reading) ?? [], repeatedRecords(run, reading) ?? []].flat(),
  )
  // With this entry, a definition says that each start reads the whole topic on purpose.
  const intended = allowed.includes('never-commits') ? ['never-commits', 'new-group-id'] : []
  return damageOf(
    'rereadRecords',
    all.filter(({ cause }) => !intended.includes(cause)),
  )
}

const CONSEQUENCES: Readonly<Record<AccountEvidence['cause'], string>> = {
  'begins-at-end': 'skipped',
  'commit-omits-partition': 'handled and not committed',
  'new-group-id': 'handled again',
  'never-commits': 'handled again',
  'seeks-back': 'handled again',
}

/** Returns one entry for each cause, with the first such record as its example. */
function damageOf(limit: Damage['limit'], all: readonly UnexplainedRecords[]): readonly Damage[] {
  return [...groupBy(all, ({ cause }) => cause)].map(([cause, ofCause]) => {
    const { partition, records, ...account } = ofCause[0]!
    const amount = new Set(ofCause.flatMap(one => one.records.map(({ offset }) => `${one.partition} ${offset}`))).size
    const why = account.text[0]!.toLowerCase() + account.text.slice(1)
    const where = account.source === null ? cause : `${cause}, ${account.source}`
    const text = `${count(amount, 'record')} ${amount === 1 ? 'was' : 'were'} ${CONSEQUENCES[cause]}: ${why} (${where})`
    const topic = topicOf(partition)
    const { offset, value = null } = records[0]!
    const id = idOf(records[0]!)
    const record = { topic, partition: Number(partition.slice(topic.length + 1)), offset, value }
    return { limit, cause, amount, text, account, step: id === undefined ? undefined : { id, record } }
  })
}

/**
 * Returns a function that adds to a finding why the consumer skipped or repeated its record, if the commits show it.
 */
export function findingExplainer(run: ConsumerRun): (finding: UserFinding) => UserFinding {
  const omitted = new Map<string, readonly UnexplainedRecords[]>()
  const whyRedelivered = (partition: string, offset: number): AccountEvidence | undefined => {
    const readings = readingsOf(run.account, partition)
    const [, ...redeliveries] = readings.filter(one => deliveredAt(one, offset) !== undefined)
    if (redeliveries.length === 0) return undefined
    if (!omitted.has(partition))
      omitted.set(
        partition,
        readings.flatMap(one => omittedRecords(run, one) ?? []),
      )
    const omission = omitted
      .get(partition)!
      .find(({ records, time }) => time < redeliveries.at(-1)!.beganAt && records.some(one => one.offset === offset))
    if (omission === undefined)
      return redeliveries.map(one => whyRewound(run, one)).find(one => one?.cause === 'new-group-id')
    const { partition: _name, records: _records, ...account } = omission
    return account
  }
  return finding => {
    const record = finding.records?.[0]
    const evidence = serviceEvidence(finding)
    if (record === undefined) return finding
    const partition = partitionName(record.topic, record.partition)
    if (finding.anomaly === 'handled-twice' || finding.anomaly === 'never-commits') {
      const account = whyRedelivered(partition, record.offset)
      return account === undefined ? finding : { ...finding, evidence: { ...evidence, account } }
    }
    const start = readingsOf(run.account, partition).find(({ reset, from }) => reset && from === evidence.beganAt)
    if (finding.anomaly !== SKIPPED_BY_NEW_GROUP || start === undefined) return finding
    const { summary, ...account } = whyStartedAtEnd(run, start)
    return {
      ...finding,
      title: `Record ${evidence.id} of topic ${record.topic} was skipped: ${summary}.`,
      evidence: { ...evidence, account },
    }
  }
}
