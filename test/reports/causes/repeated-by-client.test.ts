/** Tests whose fault it is if an idempotent producer of kafkajs stores a record twice. */
import { expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { run, service } from '../planted-mistakes.ts'

const billing = (MODE: string) =>
  service({
    entry: '../service/programs/batch-send.cjs',
    env: { MODE, IDEMPOTENT: 'true' },
    writes: [{ name: 'bills', partitions: 2 }],
  })

const sequencesIn = (story: string): number[] =>
  [...story.matchAll(/producer id \d+, epoch 0, sequence (\d+)/g)].map(([, sequence]) => Number(sequence))

it('shows both sequence numbers, and does not name kafkajs, if the service sends twice', LONG, async () => {
  const { anomaly, causes, story } = await run('a', [], billing('twice'))
  expect(anomaly).toBe('handled-twice')
  expect(causes.map(({ code }) => code)).not.toContain('client-repeats-records')
  expect(sequencesIn(story.replace(/^.*`tick`.*$/gm, '')).slice(0, 2)).toEqual([0, 1])
})
