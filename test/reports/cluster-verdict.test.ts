/** Tests how the answers about a user's cluster are summed up. */
import { expect, it } from 'vitest'
import type { ClusterRow, TopicAnswer } from '../../reports/cluster/cluster-report.ts'
import { verdictOf } from '../../reports/cluster/cluster-verdict.ts'
import type { FailureGroup } from '../../src/config/described-cluster.ts'
import { unanswered } from '../../src/campaign/subjects/cluster-config/topic-answers.ts'

const FINE: TopicAnswer = { records: { outcome: 'kept', acknowledged: 1 }, writes: { outcome: 'continue', waitMs: 0 } }
const LOSES: TopicAnswer = { ...FINE, records: { outcome: 'lost', acknowledged: 1, lost: 1, partition: 0 } }
const STOPS: TopicAnswer = { ...FINE, writes: { outcome: 'stop', reason: 'no leader', partition: 0 } }
const UNKNOWN = unanswered('unknown', 'a file was not read')
const UNTRIED = unanswered('not-tried', 'no racks')
const TOPICS = ['a', 'b']
const TRAITS = { partitions: 1, replicationFactor: 3, minIsr: 2, isUnclean: false, flushMessages: null, mostInRack: 1 }

const row = (group: FailureGroup, ...answers: TopicAnswer[]): ClusterRow => {
  const cells = answers.map((answer, at) => ({ topic: TOPICS[at]!, ...answer }))
  return { kind: group, group, label: group, servers: [], token: null, cells }
}

const summed = (rows: ClusterRow[], ...requirements: string[]): string[][] =>
  verdictOf({
    rows,
    classes: TOPICS.map(name => ({ name, topics: [name], ...TRAITS })),
    warnings: [],
    required: requirements.map(requirement => ({ requirement, verdict: 'invalid', reasons: [] })),
    reading: { files: [], settings: [], assumed: [], ignored: [] },
  }).map(({ tone, lines }) => [tone, ...lines.map(({ word, topics }) => `${word} ${topics.join()}`)])

it('names the topics that a single failure harms, with losses first', () => {
  const rows = [row('restart', FINE, STOPS), row('broker', FINE, LOSES)]
  expect(summed(rows)).toEqual([['bad', 'loss b', 'stop b', 'unharmed a']])
})

it('calls no topic unharmed that has an unknown answer, and lists what was not tried', () => {
  const rows = [row('restart', FINE, FINE), row('broker', UNKNOWN, FINE), row('rack', UNTRIED, UNTRIED)]
  expect(summed(rows)).toEqual([['warning', 'unknown a', 'not tried a,b', 'unharmed b']])
})

it('lists the losses of several failures apart, and their stops only for a requirement', () => {
  const rows = [row('broker', FINE, FINE), row('lag', LOSES, STOPS)]
  expect(summed(rows, 'lag:loss').flat()).toEqual(['good', 'unharmed a,b', 'neutral', 'loss a'])
  expect(summed(rows, 'lag')[1]).toEqual(['neutral', 'loss a', 'stop b'])
})
