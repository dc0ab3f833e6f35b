/** Tests how the answers of real brokers are compared with simulated ones. */
import { expect, it } from 'vitest'
import type { TopicAnswer } from '../../../../reports/cluster/cluster-report.ts'
import { compareAnswers } from '../../../../src/campaign/subjects/cluster-config/real-answers.ts'
import { unanswered } from '../../../../src/campaign/subjects/cluster-config/topic-answers.ts'

const KEPT: TopicAnswer = { records: { outcome: 'kept', acknowledged: 9 }, writes: { outcome: 'continue', waitMs: 30 } }
const LOST: TopicAnswer = { ...KEPT, records: { outcome: 'lost', acknowledged: 9, lost: 1, partition: 0 } }

it.each([
  [KEPT, KEPT, undefined, { answer: 'not seen', agrees: true }],
  [LOST, LOST, undefined, { answer: 'seen', agrees: true }],
  [LOST, KEPT, undefined, { answer: 'not seen', agrees: false, hasNewHarm: false }],
  [KEPT, LOST, undefined, { answer: 'seen', agrees: false, hasNewHarm: true }],
  [KEPT, KEPT, 'too busy', { answer: 'unknown', agrees: null }],
  [KEPT, unanswered('not-tried', 'down'), undefined, { answer: 'unknown', agrees: null }],
])('case %#', (simulated, real, doubt, expected) => {
  expect(compareAnswers(new Map([['a', simulated]]), new Map([['a', real]]), doubt)).toMatchObject(expected)
})
