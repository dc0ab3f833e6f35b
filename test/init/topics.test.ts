/** Tests which of the topics that a service reads get records. */
import { expect, it } from 'vitest'
import { surmiseService } from '../../src/init/learn-service.ts'
import { ChecksLearner } from '../../src/init/learners/checks-learner.ts'
import { TopicsLearner } from '../../src/init/learners/topics-learner.ts'
import { workingTopics } from '../../src/init/progress.ts'
import { noRequestedTopics } from '../../src/service/hosting/traffic/requested-topics.ts'
import { CONSUMER, observed, serviceOf } from './projects.ts'

function proposed(reads: readonly string[]) {
  const service = serviceOf({ 'index.js': CONSUMER })
  const topics = { ...noRequestedTopics(), reads: new Set(reads) }
  const learner = new TopicsLearner(service)
  const { draft } = learner.propose({ ...surmiseService(service).draft, feeds: [] }, observed({ topics }))!
  return { fed: draft.feeds.map(({ topic }) => topic), draft, next: learner.propose(draft, observed({ topics })) }
}

it('counts a table of dead letters as work only for a topic of dead letters', () => {
  const sideEffects = [{ sink: 'table dlq_entries', text: '' }]
  const records = ['tags', 'tags.dlq'].map((topic, id) => ({ id, topic, sideEffects }))
  expect(workingTopics(observed({ records }))).toEqual(['tags.dlq'])
})

it('first stops feeding the topics whose records were not learned, if the service is stuck', async () => {
  const feeds = [
    { topic: 'bills', fields: {} },
    { topic: 'fines', fields: { checked: 'false' } },
  ]
  const seen = observed({ records: feeds.map(({ topic }, id) => ({ id, topic, sideEffects: [] })) })
  const draft = { ...surmiseService(serviceOf({ 'index.js': CONSUMER })).draft, feeds }
  const next = await new ChecksLearner([]).propose(draft, seen, async () => seen)
  expect(next?.draft.feeds.map(({ topic }) => topic)).toEqual(['bills'])
})

it('feeds all of a few topics', () => {
  expect(proposed(['tags', 'tags.retry']).fed).toEqual(['tags', 'tags.retry'])
})

it('feeds some unlike ones of many topics, and lets the others exist', () => {
  const reads = ['tag', 'user', 'note', 'team', 'bill'].flatMap(thing =>
    ['made.retry', 'made', 'changed', 'deleted'].map(event => `${thing}.${event}`),
  )
  const { fed, draft, next } = proposed(reads)
  expect(fed).toHaveLength(4)
  expect(new Set(fed.flatMap(topic => topic.split('.'))).size).toBe(7)
  expect(fed.join()).not.toContain('retry')
  expect([...fed, ...draft.writes].sort()).toEqual(reads.toSorted())
  expect(next).toBe(undefined)
})

it.each([
  ['has looked up', { topics: { ...noRequestedTopics(), reads: new Set(['tags']), lookedUp: new Set(['bills']) } }],
  ['names in an error', { log: ['TopicsNotExistError: The topic(s) bills do not exist'] }],
])('creates a topic that the service %s while a feed stays unread', (_, seen) => {
  const service = serviceOf({
    'index.js': `${CONSUMER}; new Consumer(client, [{ topic: 'bills' }, { topic: 'do-not' }])`,
  })
  const next = new TopicsLearner(service).propose(surmiseService(service).draft, observed(seen))
  expect(next?.draft.writes).toEqual(['bills'])
})
