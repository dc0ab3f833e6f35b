/** Tests which writes of a process count as barriers for its own consumer. */
import { expect, it } from 'vitest'
import { Barriers } from '../../../../src/service/hosting/traffic/barriers.ts'
import { TopicReading } from '../../../../src/service/hosting/traffic/topic-reading.ts'

const PARTITION = 'changelog-0'
const VALUES: Record<string, object> = { barrier: { token: 'a' }, total: { account: 'a', total: 1 }, id: { id: 1e6 } }

/** Each word is a write, or an action of the process. A consumer starts at the beginning, and gets all that is there. */
function isDoneAfter(story: string): boolean {
  const barriers = new Barriers(() => true)
  const shapes = { startOf: () => 0, nextRecord: (_: string, offset: number) => offset }
  const errors: { time: number }[] = []
  let reading: TopicReading | undefined
  let end = 0
  let position = 0
  for (const [time, word] of story.split(' ').entries()) {
    const value = VALUES[word] && Buffer.from(JSON.stringify(VALUES[word]))
    if (value) barriers.wrote(PARTITION, end++, () => [{ key: null, value, headers: [] }])
    if (word === 'commit') barriers.commitsOtherTopic()
    if (word === 'error') errors.push({ time })
    if (word === 'leave') reading!.endsConsumer(time)
    if (word === 'leave') position = 0
    if (word !== 'fetch') continue
    reading ??= new TopicReading(shapes, end > 0 ? [PARTITION] : [], time, barriers)
    reading.fetches(new Map([[PARTITION, position]]), time)
    reading.responds(time)
    if (position < end) reading.getsRecords(PARTITION, (position = end), end)
  }
  return reading!.hasReadBarrier && !reading!.hasWaitedForRecords && !reading!.hasEndedBy(errors)
}

it.each([
  'barrier fetch leave total commit total commit',
  'fetch barrier fetch leave total commit',
  'total commit fetch barrier fetch leave total commit',
  'barrier fetch leave barrier fetch leave total error',
])('has read up to a barrier: %s', story => expect(isDoneAfter(story)).toBe(true))

it.each([
  'total total fetch leave',
  'total fetch leave total',
  'total commit fetch leave',
  'fetch total fetch commit total fetch leave',
  'id fetch leave',
  'barrier fetch error leave',
  'fetch total fetch leave barrier fetch leave total',
])('has not: %s', story => expect(isDoneAfter(story)).toBe(false))
