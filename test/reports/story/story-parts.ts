/** Provides a sample finding and a helper for the tests of stories. */
import type { Finding } from '../../../checkers/contract.ts'
import type { StoryStep } from '../../../reports/story/story.ts'
import { SMALL } from '../../plan/fixture.ts'

export const FINDING: Finding = {
  anomaly: 'handled-twice',
  checker: SMALL.workload,
  status: 'bad',
  title: 'Order 17 was handled twice.',
  guarantee: null,
  evidence: null,
  steps: [],
  contradiction: '',
}

export const textOf = (story: readonly StoryStep[]): string => story.map(({ text }) => text).join('\n')
