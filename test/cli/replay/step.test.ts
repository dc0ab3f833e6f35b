/** Tests `trial replay --until` and `--step`, and `trial why`. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Stepper } from '../../../src/cli/step/stepper.ts'
import { virtualTime } from '../../../src/cli/suggest.ts'
import type { Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { corpusFile, tracedPlan } from '../../reports/trace/traced-plan.ts'
import { LONG } from '../../long.ts'
import { emptyFolder, filesIn, inShell, removeFolders, trial, trials } from '../run-cli.ts'
import { trialError } from '../../trial-error.ts'

const PLAN = 'kip-101-truncation-to-high-watermark'

let timeline: Timeline
beforeAll(async () => {
  timeline = (await tracedPlan(PLAN)).timeline
})
afterAll(removeFolders)

/** The first line of the response to each command. */
function answers(from: number | undefined, ...commands: readonly string[]): (string | undefined)[] {
  const stepper = new Stepper(timeline, from)
  return commands.map(command => stepper.answer(command)?.[0])
}

describe('stepping through a run', () => {
  it('goes forwards and back through key events, or through all', () => {
    const [first, crash, next, back, all, routine] = answers(2_900_000, 'n', 'p', '', 'p', 'a', 'n')
    expect(first).toBe('2.922500s  broker-2  fault: broker-2 crashes and restarts after 3.6 s')
    expect(crash).toBe('there is no earlier event')
    expect(next).toMatch(/^3\.991500s {2}controller-101 {2}fences broker-2: /)
    expect(back).toBe(first)
    expect(all).toBe('all events')
    expect(Number.parseFloat(routine!)).toBeLessThan(3.99)
  })

  it('begins with the first event, and says when the run has ended', () => {
    expect(answers(undefined, 'a', 'n')[1]).toMatch(/^0\.000000s /)
    const end = `${(timeline.end / 1e6).toFixed(6)}s`
    expect(answers(timeline.end, 'n')).toEqual([`there is no later event: the run ended at ${end}`])
    expect(answers(0, 'g 1h', 'g 900s')).toEqual([
      "g takes a time such as 2.4s or 2400ms, not '1h'",
      `the run ended at ${end}`,
    ])
  })

  it('searches, goes to a time and shows a host there', () => {
    expect(answers(0, '/TRUNCATES', '/', '/', '/', 'g 3993ms', 'broker-2', 'orders-0', 'nobody', '/')).toEqual([
      '3.992100s  broker-1  truncates orders-0 from 2 to 1, which is its high watermark',
      '6.523900s  broker-2  truncates orders-0 from 2 to 1, which is its high watermark',
      '6.523900s  broker-3  truncates orders-0 from 2 to 1, which is its high watermark',
      "no later event has 'truncates'",
      '3.993000s',
      'broker-2  down since 2.922500s: killed',
      'orders-0  leader broker-3, epoch 1, ISR broker-3, broker-1',
      "there is no 'nobody' in this run; h lists the commands",
      '6.523900s  broker-2  truncates orders-0 from 2 to 1, which is its high watermark',
    ])
  })

  it('names the message that led to an event', () => {
    const stepper = new Stepper(timeline, 0)
    expect(stepper.answer('/truncates')![1]).toMatch(/^ +on receiving Fetch response from controller-101$/)
    expect(stepper.answer('q')).toBeUndefined()
  })
})

it('reads times as people write them', () => {
  expect(['2.4s', '2400ms', '2.4', '2400000us', ' 3.0449s '].map(text => virtualTime('--until', text))).toEqual([
    2_400_000, 2_400_000, 2_400_000, 2_400_000, 3_044_900,
  ])
  expect(() => virtualTime('--until', 'noon')).toThrow(trialError('usage', '--until', "'noon'"))
})

describe('trial replay', () => {
  it('shows the cluster at a time, reads commands from standard input, and writes nothing', LONG, async () => {
    const cwd = emptyFolder()
    const plan = `'${corpusFile(PLAN)}'`
    const [until, step, both] = await Promise.all([
      inShell(cwd, `trial replay ${plan} --until 3.9925s`),
      inShell(cwd, `printf '/truncates\\nbroker-3\\nq\\nn\\n' | trial replay ${plan} --step`),
      trial(cwd, 'replay', corpusFile(PLAN), '--step', '--write', 'plan.trial.json'),
    ])
    expect(until.code).toBe(0)
    expect(until.stdout).toContain('3.992100s  broker-1  truncates orders-0 from 2 to 1')
    expect(until.stdout).toContain('broker-2        down since 2.922500s: killed')
    expect(step.code).toBe(0)
    expect(step.stdout.trimEnd().split('\n').slice(-8)).toEqual([
      '3.992100s  broker-1  truncates orders-0 from 2 to 1, which is its high watermark',
      expect.stringContaining('on receiving Fetch response from controller-101'),
      'broker-3  up',
      'metadata quorum: observer, follower in epoch 1',
      'replicas',
      '  orders-0  leads, epoch 1  offsets 0-1 of epoch 0  high watermark 1',
      'messages on their way',
      '  to controller-101  Fetch  sent 3.992100s',
    ])
    expect(both).toMatchObject({ code: 64, stderr: expect.stringContaining('--until and --step write no files') })
    expect(filesIn(cwd)).toEqual([])
  })
})

describe('trial why', () => {
  it('prints the chain to what broke, or to an event, and names the next event where none is', LONG, async () => {
    const cwd = emptyFolder()
    const [broke, event, none] = await trials(
      [[], ['--event', '5.1021s'], ['--event', '3.1s']].map(args => ({
        cwd,
        args: ['why', corpusFile(PLAN), ...args],
      })),
    )
    expect(broke).toMatchObject({ code: 0, stderr: '' })
    expect(broke!.stdout).toMatch(
      /^Acknowledged record 1 on orders-0 was never seen\.\n10 {2}6\.968800s {2}The final read[^]+the faults in steps 4 and 7/,
    )
    expect(event!.stdout).toMatch(/^ 1 {2}2\.922500s {2}broker-2 +fault: [\s\S]+broker-1 +leads orders-0 in epoch 2/)
    expect(none).toMatchObject({ code: 64, stderr: expect.stringContaining('the next event is at 3.991500s') })
    expect(filesIn(cwd)).toEqual([])
  })
})
